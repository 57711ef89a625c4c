package proxy

import (
	"time"

	"stopgap.dev/sandbox/internal/protocol"
)

// A controller with an outdated cache may retry without ever becoming idle. Held events are
// released early once it has repeated one request this often.
const (
	maxWriteRepeats = 10
	maxReadRepeats  = 200
)

// hold is a period in which a fault withholds watch events.
type hold struct {
	until    time.Time      // zero if nothing is withheld
	repeats  map[string]int // requests during this period
	released time.Time      // the end of the previous period
}

func (s *Session) faultDuration() time.Duration {
	return time.Duration(s.fault.GetSeconds()) * time.Second
}

// holdFor starts a hold or moves its end. Session.mu must be held.
func (s *Session) holdFor(d time.Duration) { s.hold.until = s.host.Now().Add(min(d, s.maxHold)) }

// holds reports whether to withhold an event that has just arrived.
func (s *Session) holds(one *watch) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.injects(protocol.Fault_DELAYED_WATCH) && s.fault.GroupKind == one.kind {
		s.fired.Store(true)
		if s.hold.until.IsZero() {
			s.holdFor(s.faultDuration())
		}
		return true
	}
	return one.isDisconnected || s.disconnection.affects(one.kind) || one.isStale && s.stale.affects(one.kind)
}

// Deadline returns the virtual time at which Advance will next release events, if any are held.
func (s *Session) Deadline() (time.Time, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hold.until, !s.hold.until.IsZero()
}

// LastRelease returns the virtual time at which events were last released, or the zero time.
func (s *Session) LastRelease() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hold.released
}

// Advance releases held events if they are due, and reports whether they were. Call it, without
// the host's lock, whenever the controller and the built-in controllers are idle.
func (s *Session) Advance() bool {
	s.host.Lock()
	defer s.host.Unlock()
	if s.host.AwaitsElection() {
		s.extendStaleness()
	}
	if until, ok := s.Deadline(); !ok || s.host.Now().Before(until) {
		return false
	}
	s.release()
	return true
}

// limitRetries counts a request during a hold, and ends the hold at the limit.
func (s *Session) limitRetries(request string, limit int) {
	s.mu.Lock()
	if !s.hold.until.IsZero() {
		s.hold.repeats[request]++
	}
	isStuck := s.hold.repeats[request] == limit
	s.mu.Unlock()
	if isStuck {
		s.release()
	}
}

// release ends the current hold.
func (s *Session) release() {
	var actions []func() // they lock a stream, which must not happen under Session.mu
	s.mu.Lock()
	s.hold = hold{repeats: map[string]int{}, released: s.host.Now()}
	s.endDisconnection()
	s.endStaleStage()
	for one := range s.watches {
		if one.isDisconnected {
			actions = append(actions, one.close, one.cancel)
		} else if !one.isStale || !s.stale.affects(one.kind) {
			actions = append(actions, one.deliver)
		}
	}
	s.mu.Unlock()
	for _, action := range actions {
		action()
	}
}
