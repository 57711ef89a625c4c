package proxy

import (
	"slices"
	"time"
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
	revision int64          // at that time
}

// delay holds each batch of one kind's events, or one list.
type delay struct {
	kind     string // empty if there is no delay
	length   time.Duration
	onEffect func()
}

// MayHoldEvents reports whether a fault withholds watch events, or may yet do so. There is one hold at a time.
func (s *Session) MayHoldEvents() bool {
	d := s.disconnection
	return s.DelaysWatch() || d.kind != "" || d.awaited != "" && d.awaited != allKinds || s.stale.stage != nothingStale
}

// DelayWatch holds each later batch of the events of a GROUP/KIND for length. It requires that MayHoldEvents is false.
func (s *Session) DelayWatch(kind string, length time.Duration, onEffect func()) {
	s.delay = delay{kind, length, onEffect}
}

// DelayList makes the next list of a GROUP/KIND wait for length before the API server sees it. A second delay of that
// kind is for the list after it.
func (s *Session) DelayList(kind string, length time.Duration, onEffect func()) {
	s.listDelays = append(s.listDelays, delay{kind, min(length, s.maxHold), onEffect})
}

func (s *Session) awaitListDelay(q *request) {
	i := slices.IndexFunc(s.listDelays, func(one delay) bool { return one.kind == q.kind })
	if i < 0 || q.info.Verb != "list" && (q.info.Verb != "watch" || !q.hasInitialEvents()) {
		return
	}
	due := s.listDelays[i]
	s.listDelays = slices.Delete(s.listDelays, i, i+1)
	due.onEffect()
	s.World.WaitFor(due.length, q.Conn.Ended)
}

// holdFor starts a hold or moves its end.
func (s *Session) holdFor(d time.Duration) { s.hold.until = s.World.Now().Add(min(d, s.maxHold)) }

// DelaysWatch reports whether the fault holds each batch of a kind's events.
func (s *Session) DelaysWatch() bool { return s.delay.kind != "" }

func (s *Session) isDelayed(kind string, revision int64) bool {
	return s.DelaysWatch() && s.delay.kind == kind && revision > s.hold.revision
}

// arrived notes an event that is about to be held or sent.
func (s *Session) arrived(kind string, revision int64) {
	s.stubs.BeforeEvent(kind)
	s.usage.notified[kind] = true
	if !s.isDelayed(kind, revision) {
		return
	}
	s.delay.onEffect()
	if s.hold.until.IsZero() {
		s.holdFor(s.delay.length)
	}
}

// holds reports whether to withhold the event of a revision.
func (s *Session) holds(w *watch, revision int64) bool {
	staysStale := w.isStale && s.stale.affects(w.GroupKind)
	return s.isDelayed(w.GroupKind, revision) || s.disconnection.affects(w.GroupKind) || staysStale
}

// Deadline returns the virtual time at which Advance will next release events, if any are held.
func (s *Session) Deadline() (time.Time, bool) { return s.hold.until, !s.hold.until.IsZero() }

// LastRelease returns the virtual time at which events were last released, or the zero time.
func (s *Session) LastRelease() time.Time { return s.hold.released }

// Advance releases held events if they are due, and reports whether they were. Call it whenever the
// controller and the built-in controllers are idle.
func (s *Session) Advance() bool {
	if s.host.AwaitsElection() {
		s.extendStaleness()
	}
	if until, ok := s.Deadline(); !ok || s.World.Now().Before(until) {
		return false
	}
	s.release()
	return true
}

// limitRetries counts a request during a hold, and ends the hold at the limit.
func (s *Session) limitRetries(request string, limit int) {
	if s.hold.until.IsZero() {
		return
	}
	s.hold.repeats[request]++
	if s.hold.repeats[request] == limit {
		s.release()
	}
}

// release ends the current hold.
func (s *Session) release() {
	s.hold = hold{repeats: map[string]int{}, released: s.World.Now(), revision: s.Upstream.Server.Storage.Revision()}
	s.endDisconnection()
	s.endStaleStage()
}
