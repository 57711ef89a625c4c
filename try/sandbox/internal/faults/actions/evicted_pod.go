package actions

import (
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
)

// evictedPod evicts the Pod that Fault.pod and Fault.pod_index name. At the START and AT_RESTART, the controller
// then stays down for Fault.seconds. BEFORE_STEP, it waits until a one-off Pod of that name runs, or the init
// container Fault.container of any such Pod.
type evictedPod struct{ clusterFault }

func (a *evictedPod) inject(*proxy.Write) {
	if a.awaitsOneOffPod() {
		return
	}
	if _, pod := a.target(); pod != nil {
		a.lose(pod)
		a.perform(controllers.Eviction(pod))
	}
	if a.isAtStart() {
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
