package actions

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
)

// failedJob lets the first Pod that matches Fault.pod and should run to completion exit with 1, before the Pod has
// done anything. A second attempt succeeds.
type failedJob struct{ clusterFault }

func (a *failedJob) inject(*proxy.Write) { a.BuiltIn.SetFaults(controllers.Faults{PodFails: a.fails}) }

func (a *failedJob) fails(pod *unstructured.Unstructured) bool {
	if a.impact == nil && !controllers.RunsForever(pod) && a.matches(pod) {
		a.hit(pod)
	}
	return a.hasHit(pod) && !controllers.HasRestarted(pod)
}

func (a *failedJob) obstacle() string { return fmt.Sprintf("Pod %s did not start", a.fault.Pod) }
