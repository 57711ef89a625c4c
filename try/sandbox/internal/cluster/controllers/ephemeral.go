package controllers

// See: https://kubernetes.io/docs/concepts/storage/ephemeral-volumes/#generic-ephemeral-volumes

// createEphemeralClaim creates the claim for an ephemeral volume of a Pod. The Pod owns the claim, so the
// garbage collector deletes the claim after the Pod.
func createEphemeralClaim(w *state, pod *object) *Act {
	if pod.deleting {
		return nil
	}
	for _, volume := range list(pod.spec, "volumes") {
		name := claimNameOf(pod, volume)
		if !isEphemeral(volume) || w.findStored(claimKind, pod.namespace, name) != nil {
			continue
		}
		template := part(volume, "ephemeral", "volumeClaimTemplate")
		return w.create(claimKind, childFrom(pod, name, template))
	}
	return nil
}

func isEphemeral(volume any) bool { return at(volume, "ephemeral") != nil }

// claimNameOf returns the name of the claim that a Pod's volume needs, or "" if it needs no claim.
func claimNameOf(pod *object, volume any) string {
	if isEphemeral(volume) {
		return pod.name + "-" + text(volume, "name")
	}
	return text(volume, "persistentVolumeClaim", "claimName")
}

// holdsClaim reports whether a Pod's volume keeps a claim in use. An ephemeral volume releases its claim once
// the Pod has stopped. In a foreground deletion, the Pod and the claim would otherwise wait for each other.
func holdsClaim(pod *object, volume any, claim *object) bool {
	if claimNameOf(pod, volume) != claim.name {
		return false
	}
	isStopped := number(-1, pod.metadata, "deletionGracePeriodSeconds") == 0
	return !isEphemeral(volume) || (controls(pod, claim) && !isStopped)
}
