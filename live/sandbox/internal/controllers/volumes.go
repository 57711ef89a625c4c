package controllers

const (
	volumeProtection = "kubernetes.io/pv-protection"
	provisionedBy    = "pv.kubernetes.io/provisioned-by"
	defaultClass     = "storageclass.kubernetes.io/is-default-class"
)

// provision creates a volume named after the claim's UID, and honors WaitForFirstConsumer. If the
// cluster has no StorageClass, it accepts every class name.
func provision(w *state, claim *object) *Act {
	class := text(claim.spec, "storageClassName")
	if class == "" {
		if class = standardClass(w); class != "" {
			return w.patch(claim, fields{"spec": fields{"storageClassName": class}})
		}
	}
	policy, maker := "Delete", "stopgap.dev/provisioner"
	if found := w.find(storageClassKind, "", class); found != nil {
		if text(found.all, "volumeBindingMode") == "WaitForFirstConsumer" && !used(w, claim, false) {
			return nil
		}
		maker = text(found.all, "provisioner")
		if asked := text(found.all, "reclaimPolicy"); asked != "" {
			policy = asked
		}
	}
	return w.create(volumeKind, fields{
		"metadata": fields{"name": "pvc-" + claim.uid, "annotations": fields{provisionedBy: maker}, "finalizers": []any{volumeProtection}},
		"spec": fields{
			"accessModes": list(claim.spec, "accessModes"), "capacity": part(claim.spec, "resources", "requests"),
			"claimRef": claimReference(claim), "persistentVolumeReclaimPolicy": policy, "storageClassName": class,
			"volumeMode": at(claim.spec, "volumeMode"),
			"hostPath":   fields{"path": "/var/lib/volumes/" + claim.namespace + "/" + claim.name, "type": "DirectoryOrCreate"},
		},
	})
}

// standardClass returns the name of the default StorageClass, or "".
func standardClass(w *state) string {
	for _, class := range w.kinds[storageClassKind] {
		if text(class.metadata, "annotations", defaultClass) == "true" {
			return class.name
		}
	}
	return ""
}

// releaseVolume reclaims the volumes of deleted claims. It deletes dynamically provisioned ones
// with the Delete policy and marks the others Released.
func releaseVolume(w *state) *Act {
	for _, volume := range w.kinds[volumeKind] {
		reference := part(volume.spec, "claimRef")
		claim := w.find(claimKind, text(reference, "namespace"), text(reference, "name"))
		var act *Act
		switch {
		case claim != nil && heldFor(volume, claim):
		case volume.deleting:
			act = w.removeFinalizer(volume, volumeProtection)
		case text(reference, "uid") == "":
			act = w.patchStatus(volume, fields{"phase": "Available"})
		case text(volume.spec, "persistentVolumeReclaimPolicy") == "Delete" && text(volume.metadata, "annotations", provisionedBy) != "":
			act = w.remove(volume, nil)
		default:
			act = w.patchStatus(volume, fields{"phase": "Released"})
		}
		if act != nil {
			return act
		}
	}
	return nil
}
