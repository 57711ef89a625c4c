package controllers

import (
	"cmp"
	"slices"
)

// runReplicaSet creates or deletes Pods to match spec.replicas. Terminated and terminating Pods do
// not count.
func runReplicaSet(w *state, set *object) *Act {
	if set.deleting {
		return nil
	}
	pods := active(w.controlled(set, podKind))
	wanted := number(1, set.spec, "replicas")
	if len(pods) < wanted {
		pod := podFrom(set, w.freeName(podKind, set.namespace, set.name+"-"), part(set.spec, "template"))
		pod["metadata"].(fields)["generateName"] = set.name + "-"
		if act := w.createPod(pod); act != nil {
			return act
		}
	}
	if len(pods) > wanted {
		return w.firstDue(leastUseful(pods, len(pods)-wanted), func(pod *object) *Act { return w.remove(pod, nil) })
	}
	return nil
}

// active returns the Pods that are neither terminated nor terminating.
func active(pods []*object) []*object {
	result := []*object{}
	for _, pod := range pods {
		if !pod.deleting && !ended(pod) {
			result = append(result, pod)
		}
	}
	return result
}

// leastUseful returns the count Pods to delete on scale-down: unscheduled, then not ready, then
// newest.
func leastUseful(pods []*object, count int) []*object {
	use := func(pod *object) int {
		switch {
		case text(pod.spec, "nodeName") == "":
			return 0
		case !ready(pod):
			return 1
		}
		return 2
	}
	return slices.SortedFunc(slices.Values(pods), func(a, b *object) int {
		return cmp.Or(cmp.Compare(use(a), use(b)),
			-cmp.Compare(text(a.metadata, "creationTimestamp"), text(b.metadata, "creationTimestamp")),
			-cmp.Compare(a.name, b.name))
	})[:count]
}

func countReady(pods []*object) int {
	count := 0
	for _, pod := range pods {
		if ready(pod) {
			count++
		}
	}
	return count
}

// isAvailable reports whether a Pod has been ready for its workload's minReadySeconds.
func (w *state) isAvailable(workload, pod *object) bool {
	seconds := number(0, workload.spec, "minReadySeconds")
	return ready(pod) && (seconds == 0 || w.passed(text(conditionOf(pod, "Ready"), "lastTransitionTime"), seconds))
}

// countAvailable counts the available Pods of a workload that are not terminating.
func (w *state) countAvailable(workloads ...*object) (count int) {
	for _, workload := range workloads {
		for _, pod := range active(w.controlled(workload, podKind)) {
			if w.isAvailable(workload, pod) {
				count++
			}
		}
	}
	return count
}

func countReplicaSet(w *state, set *object) *Act {
	pods := active(w.controlled(set, podKind))
	running := countReady(pods)
	return w.patchStatus(set, fields{
		"replicas": len(pods), "fullyLabeledReplicas": len(pods), "readyReplicas": running, "availableReplicas": w.countAvailable(set),
		"observedGeneration": set.generation(),
	})
}
