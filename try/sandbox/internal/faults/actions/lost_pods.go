package actions

import (
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
)

// lostPods removes all running Pods at once, without a grace period.
type lostPods struct{ clusterFault }

func (a *lostPods) inject(*proxy.Write) {
	for _, pod := range a.loseAll() {
		a.perform(controllers.ForcedDeletion(pod))
	}
}
