package actions

import (
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// evictedPod evicts the Pod that Fault.pod and Fault.pod_index name. At the START, the controller then stays down
// for Fault.seconds.
type evictedPod struct{ clusterFault }

func (a *evictedPod) inject(*proxy.Write) {
	if _, pod := a.target(); pod != nil {
		a.lose(pod)
		a.perform(controllers.Eviction(pod))
	}
	if a.fault.Trigger.GetMoment() == protocol.Trigger_START {
		a.passDowntime()
	}
}
