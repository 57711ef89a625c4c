package actions

import (
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// evictedPod evicts the Pod that Fault.pod and Fault.pod_index name. At the START, the controller then stays down
// for Fault.seconds. BEFORE_STEP, it waits until a one-off Pod of that name runs, or the init container
// Fault.container of any such Pod.
type evictedPod struct{ clusterFault }

func (a *evictedPod) inject(*proxy.Write) {
	if a.awaitsOneOffPod() {
		return
	}
	if _, pod := a.target(); pod != nil {
		a.lose(pod)
		a.perform(controllers.Eviction(pod))
	}
	if a.fault.Trigger.GetMoment() == protocol.Trigger_START {
		a.passDowntime()
	}
}

func (a *evictedPod) act() bool {
	pod := a.oneOffTarget()
	if pod != nil {
		a.lose(pod)
		a.perform(controllers.Eviction(pod))
	}
	return pod != nil
}
