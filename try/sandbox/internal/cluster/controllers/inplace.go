package controllers

import (
	"cmp"
	"slices"
)

// A running Pod may get another image, and other resources through its subresource `resize`. Each container's status
// has those that it runs with.
// See: https://kubernetes.io/docs/tasks/configure-pod-container/resize-container-resources/

// statusOf returns the stored status of one of a Pod's containers, or nil.
func statusOf(pod *object, container any) any {
	for _, status := range slices.Concat(list(pod.status, "initContainerStatuses"), list(pod.status, "containerStatuses")) {
		if text(status, "name") == text(container, "name") {
			return status
		}
	}
	return nil
}

func isSidecar(container any) bool { return text(container, "restartPolicy") == "Always" }

// isResized reports whether a container that has started lacks its amount of a resource, such as "cpu".
func isResized(w *state, pod *object, container any, resource string) bool {
	status := statusOf(pod, container)
	return w.since(resizeMinor) && text(status, "containerID") != "" &&
		slices.ContainsFunc([]string{"requests", "limits"}, func(bound string) bool {
			return !same(at(container, "resources", bound, resource), at(status, "resources", bound, resource))
		})
}

// resizeNeedsRestart reports whether a container gets its new resources only by a restart.
func resizeNeedsRestart(w *state, pod *object, container any) bool {
	return slices.ContainsFunc(list(container, "resizePolicy"), func(policy any) bool {
		return text(policy, "restartPolicy") == "RestartContainer" && isResized(w, pod, container, text(policy, "resourceName"))
	})
}

// mustRestart reports whether a container that has started is to be replaced. No restartPolicy prevents that.
func mustRestart(w *state, pod *object, container any) bool {
	status := statusOf(pod, container)
	image, _ := ResolveImage(text(container, "image"))
	return text(status, "containerID") != "" && text(status, "image") != image || resizeNeedsRestart(w, pod, container)
}

// isChangedInPlace reports whether a container of a running Pod differs from the Pod's spec.
func isChangedInPlace(w *state, pod *object) bool {
	differs := func(container any) bool {
		return mustRestart(w, pod, container) || isResized(w, pod, container, "cpu") || isResized(w, pod, container, "memory")
	}
	return slices.ContainsFunc(list(pod.spec, "containers"), differs) ||
		slices.ContainsFunc(list(pod.spec, "initContainers"), func(one any) bool { return isSidecar(one) && differs(one) })
}

// runningStatus returns the status of a container that starts, runs on, or restarts because it has changed.
func runningStatus(w *state, pod *object, container any, isReady bool) fields {
	earlier := statusOf(pod, container)
	started := cmp.Or(text(earlier, "state", "running", "startedAt"), w.now())
	last, restarts := part(earlier, "lastState"), number(0, earlier, "restartCount")
	if mustRestart(w, pod, container) {
		last = fields{"terminated": with(terminated(w, pod, 0), "startedAt", started)}
		started, restarts = w.now(), restarts+1
	}
	return containerStatus(pod, container, fields{"running": fields{"startedAt": started}}, last, isReady, restarts)
}

// withResources adds to a container's status the resources that it runs with.
func withResources(status, resources fields) fields {
	if empty(resources) {
		return status
	}
	return merged(status, fields{"resources": resources, "allocatedResources": resources["requests"]})
}

// programStatuses adds the resources to the statuses of programs. Those are not restarted for a resize.
func programStatuses(w *state, pod *object, which string, statuses []any) []any {
	for _, container := range list(pod.spec, which) {
		resources := part(container, "resources")
		if resizeNeedsRestart(w, pod, container) {
			resources = part(statusOf(pod, container), "resources")
		}
		for i, status := range statuses {
			if text(status, "name") == text(container, "name") {
				statuses[i] = withResources(part(status), resources)
			}
		}
	}
	return statuses
}
