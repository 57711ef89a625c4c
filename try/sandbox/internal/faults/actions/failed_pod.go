package actions

import (
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
)

// failedPod ends the Pod that Fault.pod and Fault.pod_index name in the phase Failed. Its object remains.
// Without Fault.pod, it ends all running Pods.
type failedPod struct{ clusterFault }

func (a *failedPod) inject(*proxy.Write) {
	if a.fault.Pod == "" {
		for _, pod := range a.loseAll() {
			a.perform(controllers.Failure(pod, a.BuiltIn.Options()))
		}
	} else if _, pod := a.target(); pod != nil {
		a.lose(pod)
		a.perform(controllers.Failure(pod, a.BuiltIn.Options()))
	}
}
