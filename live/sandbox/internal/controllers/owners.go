package controllers

import (
	"strings"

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

// controlled returns the objects of a kind that an owner controls, sorted by name.
func (w *state) controlled(owner *object, kind schema.GroupKind) []*object {
	result := []*object{}
	for _, o := range w.children[owner.uid] {
		if o.kind == kind && text(o.controller, "uid") == owner.uid {
			result = append(result, o)
		}
	}
	return result
}

// adoptOrphans assigns objects without a controller to the workload that selects them. Operators
// rely on this when they recreate a StatefulSet with orphan deletion to change immutable fields.
func adoptOrphans(w *state) *Act {
	for _, family := range []struct{ parent, child schema.GroupKind }{
		{deploymentKind, replicaSetKind}, {replicaSetKind, podKind}, {statefulSetKind, podKind}, {statefulSetKind, revisionKind},
		{daemonSetKind, podKind}, {daemonSetKind, revisionKind}, {jobKind, podKind},
	} {
		for _, child := range w.kinds[family.child] {
			if child.deleting || child.controller != nil {
				continue
			}
			for _, parent := range w.kinds[family.parent] {
				if parent.namespace == child.namespace && !parent.deleting && wants(parent, child) {
					owners := append([]any{}, child.owners()...)
					act := w.patch(child, fields{"metadata": fields{"ownerReferences": append(owners, reference(parent))}})
					act.Actor = strings.ToLower(parent.kind.Kind) + " controller"
					return act
				}
			}
		}
	}
	return nil
}

func wants(parent, child *object) bool {
	if parent.kind == statefulSetKind && child.kind == podKind && ordinal(parent, child) < 0 {
		return false
	}
	return selects(part(parent.spec, "selector"), child.labels())
}

// selects reports whether a LabelSelector matches; an empty one, which is never valid here, matches nothing.
func selects(selector, of fields) bool {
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
