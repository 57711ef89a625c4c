package actions

import (
	"time"

	"stopgap.dev/sandbox/internal/faults/proxy"
)

// lostLease fails all requests for the leader's lock for some time, during which the next step is applied.
type lostLease struct {
	processFault
	until time.Time // zero without a lock
}

// The outage lasts for this many lease durations, and the next step follows after fewer.
const (
	leasesInOutage   = 3
	leasesBeforeStep = 2
)

func (a *lostLease) whyImpossible(*proxy.Write) string {
	if a.Session.FailsLocks() {
		return "an earlier fault was failing the requests for the lock"
	}
	return ""
}

func (a *lostLease) inject(*proxy.Write) {
	if lease, isHeld := a.Leadership.LeaseDuration(); isHeld {
		a.until = a.World.Now().Add(leasesInOutage * lease)
		a.Session.FailLocks(a.until, a.fire)
		a.Steps.Wait(leasesBeforeStep * lease)
	}
}

func (a *lostLease) isOutage() bool { return a.World.Now().Before(a.until) }

func (a *lostLease) beforeJump() bool {
	if a.isOutage() {
		a.Disturb()
	}
	return a.isOutage()
}

func (a *lostLease) excusesDelay() bool { return a.isOutage() }

func (a *lostLease) obstacle() string {
	if a.until.IsZero() {
		return "no leader election lock was held at convergence"
	}
	return ""
}
