package controllers

const (
	volumeProtection = "kubernetes.io/pv-protection"
	provisionedBy    = "pv.kubernetes.io/provisioned-by"
	provisionerName  = "stopgap.dev/provisioner"
	defaultClass     = "storageclass.kubernetes.io/is-default-class"
)

// createStorageClass gives a cluster without any StorageClass a default one, as most distributions
// do. Without it, admission rejects the expansion of a claim.
func createStorageClass(w *state) *Act {
	if len(w.kinds[storageClassKind]) > 0 {
		return nil
	}
	return w.create(storageClassKind, fields{
		"metadata":    fields{"name": "standard", "annotations": fields{defaultClass: "true"}},
		"provisioner": provisionerName, "allowVolumeExpansion": true,
	})
}

// provision creates a volume named after the claim's UID, and honors WaitForFirstConsumer. It also
// accepts the name of a class that does not exist.
func provision(w *state, claim *object) *Act {
	if claim.deleting || text(claim.spec, "volumeName") != "" || at(claim.spec, "storageClassName") == "" || volumeFor(w, claim) != nil {
		return nil
	}
	if !empty(at(claim.spec, "selector")) { // such a claim waits for an existing volume
		return nil
	}
	class := text(claim.spec, "storageClassName")
	policy, maker := "Delete", provisionerName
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

// isClaimed reports whether the claim that a volume refers to exists.
func isClaimed(w *state, volume *object) bool {
	claim := w.find(claimKind, text(volume.spec, "claimRef", "namespace"), text(volume.spec, "claimRef", "name"))
	return claim != nil && heldFor(volume, claim)
}

// deleteVolume deletes a provisioned volume with the Delete policy once its claim is gone.
func deleteVolume(w *state, volume *object) *Act {
	if volume.deleting || text(volume.spec, "claimRef", "uid") == "" || isClaimed(w, volume) ||
		text(volume.spec, "persistentVolumeReclaimPolicy") != "Delete" || text(volume.metadata, "annotations", provisionedBy) == "" {
		return nil
	}
	return w.remove(volume, nil)
}

// unprotectVolume completes the deletion of a volume without a claim.
func unprotectVolume(w *state, volume *object) *Act {
	if !volume.deleting || isClaimed(w, volume) {
		return nil
	}
	return w.removeFinalizer(volume, volumeProtection)
}

// releaseVolume sets the phase of a volume without a claim.
func releaseVolume(w *state, volume *object) *Act {
	switch {
	case isClaimed(w, volume):
		return nil
	case text(volume.spec, "claimRef", "uid") == "":
		return w.patchStatus(volume, fields{"phase": "Available"})
	}
	return w.patchStatus(volume, fields{"phase": "Released"})
}
