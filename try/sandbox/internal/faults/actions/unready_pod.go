package actions

import (
	"slices"
	"time"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
)

// unreadyPod fails the readiness probe of the Pod that Fault.pod and Fault.pod_index name, or without Fault.pod those
// of all running Pods. Their successors are healthy.
//
// The Pods recover after Fault.seconds. Without that field, they stay unready until nothing changes any more, and
// that state becomes Impact.idle_view.
type unreadyPod struct {
	clusterFault
	began time.Time // zero unless the Pods are unready now
}

func (a *unreadyPod) inject(*proxy.Write) {
	if a.fault.Pod == "" {
		a.hit(a.allTargets()...)
	} else if _, pod := a.target(); pod != nil {
		a.hit(pod)
	}
	if !a.hasFired() {
		return
	}
	a.began = a.World.Now()
	a.BuiltIn.SetFaults(controllers.Faults{PodIsUnready: a.hasHit})
	a.BuiltIn.Drain() // the controller can know of the fault when it sees the step, or when it starts
}

func (a *unreadyPod) deadline() time.Time {
	if a.began.IsZero() {
		return a.recoveredAt
	}
	return a.began.Add(a.duration())
}

func (a *unreadyPod) act() bool {
	isDue := !a.began.IsZero() && a.duration() > 0 && !a.World.Now().Before(a.deadline())
	if isDue {
		a.heal()
	}
	return isDue
}

func (a *unreadyPod) beforeConvergence() bool {
	if a.began.IsZero() || !slices.ContainsFunc(a.pods(), a.hasHit) {
		return false
	}
	a.impact.IdleView = a.View()
	a.heal()
	return true
}

func (a *unreadyPod) heal() {
	a.noteEnd()
	a.BuiltIn.SetFaults(controllers.Faults{})
	a.awaitBackOffs(a.began)
	a.began = time.Time{}
}
