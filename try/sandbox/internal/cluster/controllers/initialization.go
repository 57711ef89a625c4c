package controllers

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// The simulated init containers of a Pod run one after another, each for Options.PodPeriod. A sidecar takes no time.
// See: https://kubernetes.io/docs/concepts/workloads/pods/init-containers/#detailed-behavior

// isInitializing reports whether a Pod's init containers have begun, and its other containers have not.
func isInitializing(pod *object) bool {
	return phase(pod) == "Pending" && text(pod.status, "podIP") != ""
}

// runningInit returns the index of the init container that a Pod waits for, or -1.
func runningInit(pod *object) int {
	return slices.IndexFunc(list(pod.spec, "initContainers"), func(container any) bool {
		return !isSidecar(container) && part(statusOf(pod, container), "state", "running") != nil
	})
}

// RunsInitContainer reports whether a Pod waits for the named init container, and has not been deleted.
func RunsInitContainer(stored *unstructured.Unstructured, name string) bool {
	pod := newObject(stored)
	index := runningInit(pod)
	return !pod.deleting && index >= 0 && text(list(pod.spec, "initContainers")[index], "name") == name
}

// HasInitialized reports whether the main containers of a Pod for which IsRunning holds have started.
func HasInitialized(stored *unstructured.Unstructured) bool {
	return !isInitializing(newObject(stored))
}

// mayStartNext reports whether a Pending Pod has had the time to start, or its running init container the time to end.
func mayStartNext(w *state, pod *object) bool {
	index := runningInit(pod)
	if index < 0 {
		return !w.mustWait(pod) && hasStarted(w, pod)
	}
	status := statusOf(pod, list(pod.spec, "initContainers")[index])
	return w.podHasWaited(text(status, "state", "running", "startedAt"), 0, w.podSeconds())
}

// nextStatus returns the status of a Pending Pod once its next init container has started, or else its main ones.
func nextStatus(w *state, pod *object) fields {
	all := list(pod.spec, "initContainers")
	next := runningInit(pod) + 1
	for next < len(all) && isSidecar(all[next]) {
		next++
	}
	if next == len(all) || w.podSeconds() == 0 {
		return startedStatus(w, pod)
	}
	waiting := fields{"waiting": fields{"reason": "PodInitializing"}}
	running := containerStatus(pod, all[next], fields{"running": fields{"startedAt": w.now()}}, nil, false, 0)
	conditions := w.conditions(list(pod.status, "conditions"), "PodReadyToStartContainers", "True", "", "")
	conditions = w.conditions(conditions, "Initialized", "False", "ContainersNotInitialized", "containers with incomplete status")
	conditions = w.conditions(conditions, "PodScheduled", "True", "", "")
	return merged(placement(w, pod, address(pod)), fields{
		"initContainerStatuses": slices.Concat(initContainers(w, pod, false)[:next], []any{running}, uncreated(all[next+1:], waiting)),
		"containerStatuses":     uncreated(list(pod.spec, "containers"), waiting),
		"conditions":            readiness(w, conditions, false, admitted(pod)),
	})
}

// interruptedStatus returns the status of a Pod whose running init containers have been stopped.
func interruptedStatus(w *state, pod *object, code int) fields {
	statuses := slices.Clone(list(pod.status, "initContainerStatuses"))
	for i, status := range statuses {
		if started := text(status, "state", "running", "startedAt"); started != "" {
			state := fields{"terminated": with(terminated(w, pod, code), "startedAt", started)}
			statuses[i] = with(with(with(part(status), "state", state), "started", false), "ready", false)
		}
	}
	return fields{"phase": "Failed", "conditions": endedConditions(w, list(pod.status, "conditions"), false), "initContainerStatuses": statuses}
}
