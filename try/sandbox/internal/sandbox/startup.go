package sandbox

import (
	"time"

	"stopgap.dev/sandbox/internal/protocol"
)

const (
	// A process that makes no request within this many horizons is stuck.
	startupHorizons = 4
	// headStart is the time that a new leader gets to start its workers.
	headStart = 2 * time.Second
)

// startup follows a new process until it can work. The built-in controllers wait for it, so that it
// finds the cluster as its predecessor left it. A DOWNTIME fault tests the other order.
type startup struct {
	phase      startupPhase
	began      time.Time
	holdsUntil time.Time
	hasBacklog bool // whether the built-in controllers had work left at the start
}

type startupPhase int

const (
	beforeFirstRequest startupPhase = iota
	beforeElection
	started
)

func (r *run) beginStartup() {
	now := r.Now()
	r.startup = startup{began: now, holdsUntil: now.Add(r.sandbox.horizon), hasBacklog: r.isClusterPending()}
	r.leadership = leadership{}
	r.activity.restarted()
}

func (r *run) noteFirstRequest() {
	if r.startup.phase == beforeFirstRequest && r.activity.hasRequests {
		r.startup.phase = beforeElection
		r.locks.Restarted(r.Now())
		r.disturbByRestart()
	}
}

// AwaitsElection implements proxy.Host.
func (r *run) AwaitsElection() bool {
	r.noteFirstRequest()
	return r.startup.phase == beforeElection && r.locks.IsAwaited(r.Now())
}

func (r *run) followStartup() {
	switch now := r.Now(); {
	case len(r.running()) == 0 || r.AwaitsElection():
	case r.startup.phase == beforeElection:
		r.startup.phase, r.startup.holdsUntil = started, time.Time{}
		if r.startup.hasBacklog {
			r.startup.holdsUntil = now.Add(min(headStart, r.sandbox.horizon/4))
		}
		r.disturbByRestart()
	case r.startup.phase == beforeFirstRequest && now.Sub(r.startup.began) >= startupHorizons*r.sandbox.horizon:
		r.stop(ending(protocol.Ended_TIMEOUT))
	}
}

// holdsCluster reports whether the built-in controllers must wait for a new process.
func (r *run) holdsCluster() bool {
	return len(r.running()) > 0 && (r.AwaitsElection() || r.Now().Before(r.startup.holdsUntil))
}
