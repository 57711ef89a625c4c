package actions

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/workload"
)

// lostJob deletes the Job of the first Pending Pod that matches Fault.pod. AT_RESTART, it deletes the newest Job,
// which must have no Pod yet.
type lostJob struct{ clusterFault }

func (a *lostJob) inject(*proxy.Write) {
	if a.fault.Trigger.GetMoment() != protocol.Trigger_AT_RESTART {
		return
	}
	jobs := slices.DeleteFunc(a.Objects(), func(o *unstructured.Unstructured) bool {
		isItsPod := func(pod *unstructured.Unstructured) bool { return metav1.IsControlledBy(pod, o) }
		return o.GetKind() != "Job" || slices.ContainsFunc(a.pods(), isItsPod)
	})
	if len(jobs) == 0 {
		a.skip("each Job had a Pod")
		return
	}
	a.hit()
	a.remove(slices.MaxFunc(jobs, func(one, other *unstructured.Unstructured) int {
		return one.GetCreationTimestamp().Compare(other.GetCreationTimestamp().Time)
	}))
}

func (a *lostJob) remove(job *unstructured.Unstructured) {
	if refusal := a.send(workload.Deletion(a.Kinds, job), true); refusal != "" {
		a.skip("the API server refused it: %s", refusal)
	}
}

// afterWrite serves a controller that is never idle while the Pod is Pending.
func (a *lostJob) afterWrite(*proxy.Write) { a.act() }

func (a *lostJob) act() bool {
	if a.impact != nil || a.whySkipped != "" {
		return false
	}
	for _, pod := range a.pods() {
		phase, _, _ := unstructured.NestedString(pod.Object, "status", "phase")
		if phase != "Pending" || !a.matches(pod) {
			continue
		}
		for _, job := range a.Objects() {
			if job.GetKind() != "Job" || !metav1.IsControlledBy(pod, job) {
				continue
			}
			a.hit(pod)
			a.remove(job)
			return true
		}
	}
	return false
}

func (a *lostJob) obstacle() string {
	return cmp.Or(a.whySkipped, fmt.Sprintf("no Job had a Pending Pod %s", a.fault.Pod))
}
