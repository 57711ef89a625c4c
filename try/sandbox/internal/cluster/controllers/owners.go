package controllers

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// reference builds the controller owner reference to an object.
func reference(owner *object) fields {
	return fields{
		"apiVersion": text(owner.all, "apiVersion"), "kind": owner.kind.Kind, "name": owner.name, "uid": owner.uid,
		"controller": true, "blockOwnerDeletion": true,
	}
}

func controls(owner, o *object) bool { return text(o.controller, "uid") == owner.uid }

// controlled returns the objects of a kind that an owner controls, sorted by name.
func (w *state) controlled(owner *object, kind schema.GroupKind) []*object {
	result := []*object{}
	for _, o := range w.children[owner.uid] {
		if o.kind == kind && controls(owner, o) {
			result = append(result, o)
		}
	}
	return result
}

// claimChildren makes workloads adopt the orphans that they select, and release the objects that
// they no longer select. Operators rely on adoption when they recreate a StatefulSet with orphan
// deletion to change immutable fields.
func claimChildren(parents schema.GroupKind, children ...schema.GroupKind) func(*state) *Act {
	return forEach(parents, func(w *state, parent *object) *Act {
		isForeignJob := parents == jobKind && !isManaged(parent)
		if parent.deleting || isForeignJob {
			return nil
		}
		for _, kind := range children {
			for _, child := range w.kinds[kind] {
				act := claimChild(w, parent, child)
				if w.isDue(act) {
					return act
				}
				if act != nil {
					parent.awaitsClaim = true
				}
			}
		}
		return nil
	})
}

func claimChild(w *state, parent, child *object) *Act {
	isParent := func(owner any) bool { return text(owner, "uid") == parent.uid }
	isOwned := isParent(child.controller)
	hasOtherController := child.controller != nil && !isOwned
	if child.deleting || child.namespace != parent.namespace || hasOtherController || isOwned == wants(parent, child) {
		return nil
	}
	owners := slices.DeleteFunc(slices.Clone(child.owners()), isParent)
	if !isOwned {
		owners = append(owners, reference(parent))
	}
	return w.patch(child, fields{"metadata": fields{"ownerReferences": owners}})
}

func wants(parent, child *object) bool {
	if parent.kind == statefulSetKind && child.kind == podKind && ordinal(parent, child) < 0 {
		return false
	}
	return selects(part(parent.spec, "selector"), child.labels())
}

// selects reports whether a LabelSelector matches; an empty one, which is never valid here, matches nothing.
func selects(selector, of fields) bool {
	if wanted := part(selector, "matchLabels"); len(wanted) > 0 && len(selector) == 1 { // avoids a slow conversion
		return has(of, wanted)
	}
	var typed metav1.LabelSelector
	if len(selector) == 0 || runtime.DefaultUnstructuredConverter.FromUnstructured(selector, &typed) != nil {
		return false
	}
	matcher, err := metav1.LabelSelectorAsSelector(&typed)
	return err == nil && !matcher.Empty() && matcher.Matches(labelSet(of))
}

func labelSet(of fields) labels.Set {
	result := labels.Set{}
	for name := range of {
		result[name] = text(of, name)
	}
	return result
}
