package actions

import (
	"cmp"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/run/workload"
)

// lostJob deletes the Job of the first Pending Pod that matches Fault.pod.
type lostJob struct{ clusterFault }

func (a *lostJob) inject(*proxy.Write) {}

// afterWrite serves a controller that is never idle while the Pod is Pending.
func (a *lostJob) afterWrite(*proxy.Write) { a.act() }

func (a *lostJob) act() bool {
	if a.impact != nil {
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
			if refusal := a.send(workload.Deletion(a.Kinds, job), true); refusal != "" {
				a.skip("the API server refused it: %s", refusal)
			}
			return true
		}
	}
	return false
}

func (a *lostJob) obstacle() string {
	return cmp.Or(a.whySkipped, fmt.Sprintf("no Job had a Pending Pod %s", a.fault.Pod))
}
