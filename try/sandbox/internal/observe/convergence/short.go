package convergence

import "time"

// shortestHorizon leaves room for the usual periods of probes and of a failure detector.
const shortestHorizon = time.Minute

// ShortHorizon lets a run with real containers converge early, because their timers cannot be skipped. It is
// twice the longest period of the controller. The caller accepts it only if nothing looks unfinished, and
// otherwise waits for the whole horizon. The zero value never offers it.
type ShortHorizon struct {
	length, whole time.Duration
	isGiven       bool
	declined      time.Time // the last deadline that was not accepted

	lastActive time.Time
	period     time.Duration // the longest time between two actions that no relevant change has separated
}

// NewShortHorizon returns one that is at most whole. If isGiven, the user has chosen that, and it is kept.
// Otherwise it has no length before Derive.
func NewShortHorizon(whole time.Duration, isGiven bool) ShortHorizon {
	h := ShortHorizon{whole: whole, isGiven: isGiven}
	if isGiven {
		h.length = whole
	}
	return h
}

// Derive makes it at least twice as long as a period or a wait.
func (h *ShortHorizon) Derive(period time.Duration) {
	if h.whole > 0 && !h.isGiven {
		h.length = min(h.whole, max(h.length, shortestHorizon, (2*period).Round(time.Second)))
	}
}

// Length returns 0 unless it is shorter than the whole horizon.
func (h *ShortHorizon) Length() time.Duration {
	if h.length == h.whole {
		return 0
	}
	return h.length
}

// Active records a write of the controller, or a command to a Pod.
func (h *ShortHorizon) Active(now time.Time) {
	if h.whole > 0 && !h.lastActive.IsZero() {
		h.period = max(h.period, now.Sub(h.lastActive))
	}
	h.lastActive = now
}

// Changed records a relevant change, which may have caused the next action.
func (h *ShortHorizon) Changed() { h.lastActive = time.Time{} }

// Period returns the longest period of the controller so far.
func (h *ShortHorizon) Period() time.Duration { return h.period }

// Deadline returns when the system may converge early, or the zero time.
func (h *ShortHorizon) Deadline(t *Tracker, now time.Time) time.Time {
	deadline := t.deadlineFor(h.length, now)
	if h.length == 0 || deadline.Equal(h.declined) {
		return time.Time{}
	}
	return deadline
}

// Decline withdraws the current Deadline, until the next relevant change.
func (h *ShortHorizon) Decline(t *Tracker, now time.Time) { h.declined = t.deadlineFor(h.length, now) }
