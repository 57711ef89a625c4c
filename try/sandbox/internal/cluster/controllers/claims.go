package controllers

import (
	"cmp"

	"k8s.io/apimachinery/pkg/api/resource"
)

const claimProtection = "kubernetes.io/pvc-protection"

// unprotectClaim completes the deletion of a claim that no Pod uses.
func unprotectClaim(w *state, claim *object) *Act {
	if !claim.deleting || used(w, claim, true) {
		return nil
	}
	return w.removeFinalizer(claim, claimProtection)
}

// used reports whether any Pod, even a terminated one, refers to the claim. If onNode is set, only
// scheduled Pods count.
func used(w *state, claim *object, onNode bool) bool {
	for _, pod := range w.kinds[podKind] {
		lacksNode := onNode && text(pod.spec, "nodeName") == ""
		if pod.namespace != claim.namespace || lacksNode {
			continue
		}
		for _, volume := range list(pod.spec, "volumes") {
			if holdsClaim(pod, volume, claim) {
				return true
			}
		}
	}
	return false
}

// bind binds a claim to a suitable volume, and expands the volume on request.
func bind(w *state, claim *object) *Act {
	volume := volumeFor(w, claim)
	switch {
	case claim.deleting:
		return nil
	case volume != nil:
	case text(claim.status, "phase") == "Bound":
		return w.patchStatus(claim, fields{"phase": "Lost"})
	case at(claim.spec, "storageClassName") == nil && text(claim.spec, "volumeName") == "":
		return w.patch(claim, fields{"spec": fields{"storageClassName": standardClass(w)}})
	default:
		return nil
	}
	size := larger(claim, volume)
	if settled(claim, volume, size) {
		return nil
	}
	annotations := fields{"pv.kubernetes.io/bind-completed": "yes", "pv.kubernetes.io/bound-by-controller": "yes"}
	finalizers := append(without(claim.finalizers(), claimProtection), claimProtection)
	binding := fields{"spec": fields{"claimRef": claimReference(claim), "capacity": fields{"storage": size}}}
	if part(volume.spec, "claimRef") == nil {
		binding["metadata"] = fields{"annotations": fields{"pv.kubernetes.io/bound-by-controller": "yes"}}
	}
	return first(
		w.patch(volume, binding),
		w.patch(claim, fields{"metadata": fields{"finalizers": finalizers, "annotations": annotations}, "spec": fields{"volumeName": volume.name}}),
		w.patchStatus(volume, fields{"phase": "Bound"}),
		w.patchStatus(claim, fields{"phase": "Bound", "accessModes": list(volume.spec, "accessModes"), "capacity": fields{"storage": size}}),
	)
}

// settled reports whether a claim and its volume are up to date, without a full comparison.
func settled(claim, volume *object, size string) bool {
	return text(claim.status, "phase") == "Bound" && text(volume.status, "phase") == "Bound" && contains(claim.finalizers(), claimProtection) &&
		text(claim.status, "capacity", "storage") == size && text(volume.spec, "capacity", "storage") == size
}

// volumeFor finds the volume that the claim names, one reserved for the claim, or a free one that
// is large enough.
func volumeFor(w *state, claim *object) *object {
	if name := text(claim.spec, "volumeName"); name != "" {
		volume := w.find(volumeKind, "", name)
		if volume != nil && (part(volume.spec, "claimRef") == nil || heldFor(volume, claim)) {
			return volume
		}
		return nil
	}
	var free *object
	for _, volume := range w.kinds[volumeKind] {
		switch {
		case volume.deleting:
		case heldFor(volume, claim):
			return volume
		case free == nil && part(volume.spec, "claimRef") == nil && suits(volume, claim):
			free = volume
		}
	}
	return free
}

// heldFor reports whether a volume's claimRef matches the claim, including its UID once bound.
func heldFor(volume, claim *object) bool {
	reference := part(volume.spec, "claimRef")
	uid := text(reference, "uid")
	return text(reference, "name") == claim.name && text(reference, "namespace") == claim.namespace && (uid == "" || uid == claim.uid)
}

func suits(volume, claim *object) bool {
	for _, mode := range list(claim.spec, "accessModes") {
		if !contains(list(volume.spec, "accessModes"), mode.(string)) {
			return false
		}
	}
	selector := part(claim.spec, "selector")
	return text(volume.spec, "storageClassName") == text(claim.spec, "storageClassName") &&
		larger(claim, volume) == cmp.Or(text(volume.spec, "capacity", "storage"), "0") &&
		(selector == nil || selects(selector, volume.labels()))
}

// larger returns the greater of the volume's capacity and the claim's request, to model volume
// expansion.
func larger(claim, volume *object) string {
	asked := cmp.Or(text(claim.spec, "resources", "requests", "storage"), "0") // required by a real API server
	has := cmp.Or(text(volume.spec, "capacity", "storage"), "0")
	if asked == has {
		return has
	}
	wanted, wantedErr := resource.ParseQuantity(asked)
	current, currentErr := resource.ParseQuantity(has)
	isEnough := currentErr == nil && wanted.Cmp(current) <= 0
	if wantedErr != nil || isEnough {
		return has
	}
	return asked
}

func claimReference(claim *object) fields {
	return fields{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "namespace": claim.namespace, "name": claim.name, "uid": claim.uid}
}
