package actions

import (
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
)

// pendingPods keeps all new Pods from being scheduled. That lasts for Fault.seconds from the first of them.
type pendingPods struct {
	clusterFault
	began time.Time // zero unless a Pod is waiting
}

func (a *pendingPods) inject(*proxy.Write) {
	a.BuiltIn.SetFaults(controllers.Faults{PodWaits: a.waits})
}

func (a *pendingPods) waits(pod *unstructured.Unstructured) bool {
	if a.isSpared(pod) {
		return false
	}
	if a.impact == nil {
		a.began = a.World.Now()
	}
	a.hit(pod)
	return true
}

func (a *pendingPods) deadline() time.Time {
	if a.began.IsZero() {
		return a.recoveredAt
	}
	return a.began.Add(a.duration())
}

func (a *pendingPods) act() bool {
	if a.began.IsZero() || a.World.Now().Before(a.deadline()) {
		return false
	}
	a.noteEnd()
	a.BuiltIn.SetFaults(controllers.Faults{})
	a.awaitBackOffs(a.began)
	a.began = time.Time{}
	return true
}

func (a *pendingPods) obstacle() string { return "no new Pod could have been scheduled" }
