package controllers

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// collectGarbage deletes objects without owners, and finalizes owners whose dependents are handled.
func collectGarbage(w *state) *Act {
	for _, o := range w.objects {
		var act *Act
		switch {
		case !o.deleting:
			act = collect(w, o)
		case contains(o.finalizers(), metav1.FinalizerOrphanDependents):
			act = orphanDependents(w, o)
		case waitsForDependents(o) && !blocked(w, o):
			act = w.removeFinalizer(o, metav1.FinalizerDeleteDependents)
		}
		if w.isDue(act) {
			return act
		}
	}
	return nil
}

func waitsForDependents(o *object) bool {
	return o.deleting && contains(o.finalizers(), metav1.FinalizerDeleteDependents)
}

// blocked reports whether a dependent that blocks the deletion of its owner still exists.
func blocked(w *state, owner *object) bool {
	for _, o := range w.children[owner.uid] {
		for _, reference := range o.owners() {
			if text(reference, "uid") == owner.uid && yes(reference, "blockOwnerDeletion") {
				return true
			}
		}
	}
	return false
}

// orphanDependents removes the owner's reference from each dependent before the owner is deleted.
func orphanDependents(w *state, owner *object) *Act {
	if len(w.children[owner.uid]) == 0 {
		return w.removeFinalizer(owner, metav1.FinalizerOrphanDependents)
	}
	return w.firstDue(w.children[owner.uid], func(o *object) *Act {
		rest := []any{}
		for _, reference := range o.owners() {
			if text(reference, "uid") != owner.uid {
				rest = append(rest, reference)
			}
		}
		return w.patch(o, fields{"metadata": fields{"ownerReferences": rest}})
	})
}

// collect deletes an object that has no live owner. Otherwise it removes the dangling owner
// references.
func collect(w *state, o *object) *Act {
	references := o.owners()
	if len(references) == 0 {
		return nil
	}
	living, awaited := []any{}, false
	for _, reference := range references {
		owner, known := findOwner(w, o, reference)
		switch {
		case !known:
			return nil
		case owner != nil && waitsForDependents(owner):
			awaited = true
		case owner != nil:
			living = append(living, reference)
		}
	}
	switch {
	case len(living) == len(references):
		return nil
	case len(living) > 0:
		return w.patch(o, fields{"metadata": fields{"ownerReferences": living}})
	case awaited && len(w.children[o.uid]) > 0:
		return collectBranch(w, o)
	}
	return w.remove(o, fields{"propagationPolicy": policyOf(o)})
}

// findOwner resolves an owner reference by kind, name and UID in the dependent's namespace, so an
// owner in another namespace counts as missing. The result is unknown if the kind is not served, or
// if a cluster-scoped object names a namespaced owner. The real garbage collector never deletes
// such dependents.
func findOwner(w *state, o *object, reference any) (owner *object, known bool) {
	group, _, found := strings.Cut(text(reference, "apiVersion"), "/")
	if !found {
		group = ""
	}
	kind := schema.GroupKind{Group: group, Kind: text(reference, "kind")}
	namespaced, served := w.served(kind)
	namespace := o.namespace
	if !namespaced {
		namespace = ""
	} else if namespace == "" {
		return nil, false
	}
	owner = w.findStored(kind, namespace, text(reference, "name"))
	if owner != nil && owner.uid != text(reference, "uid") {
		owner = nil
	}
	return owner, served
}

// collectBranch deletes, in the foreground, a dependent that has dependents itself. In an ownership
// cycle, it first makes the dependent's references non-blocking.
func collectBranch(w *state, o *object) *Act {
	for _, child := range w.children[o.uid] {
		if waitsForDependents(child) {
			free := []any{}
			for _, reference := range o.owners() {
				free = append(free, with(reference.(fields), "blockOwnerDeletion", false))
			}
			if act := w.patch(o, fields{"metadata": fields{"ownerReferences": free}}); act != nil {
				return act
			}
		}
	}
	return w.remove(o, fields{"propagationPolicy": string(metav1.DeletePropagationForeground)})
}

// policyOf returns the propagation policy implied by an object's finalizers, or Background.
func policyOf(o *object) string {
	switch {
	case contains(o.finalizers(), metav1.FinalizerOrphanDependents):
		return string(metav1.DeletePropagationOrphan)
	case contains(o.finalizers(), metav1.FinalizerDeleteDependents):
		return string(metav1.DeletePropagationForeground)
	}
	return string(metav1.DeletePropagationBackground)
}
