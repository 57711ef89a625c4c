package actions

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
)

// lostPods removes all running Pods at once, without a grace period. It spares the Pods that the user has created.
type lostPods struct{ clusterFault }

func (a *lostPods) inject(*proxy.Write) {
	var pods []*unstructured.Unstructured
	for _, running := range a.RunningPods() {
		if !running.IsGiven {
			pods = append(pods, a.podNamed(running.Name))
		}
	}
	if len(pods) == 0 {
		a.skip("no Pod was running")
	}
	a.lose(pods...)
	for _, pod := range pods {
		a.perform(controllers.ForcedDeletion(pod))
	}
}
