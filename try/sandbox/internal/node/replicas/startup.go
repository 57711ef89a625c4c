package replicas

import "time"

// StartupHorizons is the number of horizons after which a process that has made no request is stuck.
const StartupHorizons = 4

// headStart is the time that a new leader gets to start its workers.
const headStart = 2 * time.Second

// startup follows a new process until it can work. The built-in controllers wait for it, so that it
// finds the cluster as its predecessor left it. A downtime fault tests the other order.
type startup struct {
	phase      phase
	began      time.Time
	holdsUntil time.Time
	hasRequest bool
	hasBacklog bool // whether the built-in controllers had work left at the start
}

type phase int

const (
	beforeFirstRequest phase = iota
	beforeElection
	started
)

func (s *Set) beginStartup() {
	now := s.config.Clock.Now()
	s.startup = startup{began: now, holdsUntil: now.Add(s.config.Horizon), hasBacklog: s.config.HasBacklog()}
}

// Read records a read of a resource. The start-up proceeds when its state is next queried.
func (s *Set) Read() { s.startup.hasRequest = true }

// Wrote records a write. The start-up proceeds at once, because the write may acquire a lock.
func (s *Set) Wrote() {
	s.startup.hasRequest = true
	s.beginElection()
}

func (s *Set) beginElection() {
	if s.startup.phase == beforeFirstRequest && s.startup.hasRequest {
		s.startup.phase = beforeElection
		s.config.Locks.Restarted(s.config.Clock.Now())
		s.disturb()
	}
}

// AwaitsFirstRequest reports whether no request of the newest process has been noticed.
func (s *Set) AwaitsFirstRequest() bool { return s.startup.phase == beforeFirstRequest }

// AwaitsElection reports whether a new process is waiting for the locks of its predecessor.
func (s *Set) AwaitsElection() bool {
	s.beginElection()
	return s.startup.phase == beforeElection && s.config.Locks.IsAwaited(s.config.Clock.Now())
}

// FollowStartup advances the start-up in an idle system, and reports whether the process is stuck.
func (s *Set) FollowStartup() (isStuck bool) {
	if s.IsDown() || s.AwaitsElection() {
		return false
	}
	now := s.config.Clock.Now()
	switch s.startup.phase {
	case beforeFirstRequest:
		return min(now.Sub(s.startup.began), now.Sub(s.excusedUntil)-maxBackOff) >= StartupHorizons*s.config.Horizon
	case beforeElection:
		s.startup.phase = started
		s.startup.holdsUntil = time.Time{}
		if s.startup.hasBacklog {
			s.startup.holdsUntil = now.Add(min(headStart, s.config.Horizon/4))
		}
		s.disturb()
	case started:
	}
	return false
}

// HoldsCluster reports whether the built-in controllers must wait for a new process.
func (s *Set) HoldsCluster() bool {
	if s.IsDown() {
		return false
	}
	return s.AwaitsElection() || s.config.Clock.Now().Before(s.startup.holdsUntil)
}
