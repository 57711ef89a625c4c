package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// lostLease fails all requests for the leader's lock for some time, during which the next step is applied.
type lostLease struct{ base }

// The outage lasts for this many lease durations, and the next step follows after fewer.
const (
	leasesInOutage   = 3
	leasesBeforeStep = 2
)

func (a *lostLease) inject(*proxy.Write) {
	if lease, isHeld := a.Leadership.LeaseDuration(); isHeld {
		a.Session.LocksFailUntil = a.World.Now().Add(leasesInOutage * lease)
		a.Steps.Wait(leasesBeforeStep * lease)
	}
}

func (a *lostLease) isOutage() bool { return a.World.Now().Before(a.Session.LocksFailUntil) }

func (a *lostLease) beforeJump() bool {
	if a.isOutage() {
		a.Disturb()
	}
	return a.isOutage()
}

func (a *lostLease) excusesDelay() bool { return a.isOutage() }

func (a *lostLease) obstacle() string {
	if a.Session.LocksFailUntil.IsZero() {
		return "no leader election lock was held at convergence"
	}
	return ""
}

func (a *lostLease) hasFired() bool { return a.Session.Fired() }
