package convergence

import "time"

const (
	// A timer due within ShortTimer is pending work. Client libraries poll for cache sync every
	// 100 ms and limit themselves to five requests per second.
	ShortTimer = 210 * time.Millisecond
	// Short timers that cause nothing new for tickWindow are tickers.
	tickWindow = 300 * time.Millisecond
	// This many short timers in a row that cause only repeated requests are a polling loop.
	pollsMax = 25
	// cronMargin is how long after a full minute a cron schedule is certain to be due.
	cronMargin = 500 * time.Millisecond
)

// StartTime returns 13:01:05 UTC on a day. A fixed time makes cron schedules repeat, and this one is
// far from the next hourly or nightly tick.
func StartTime(day time.Time) time.Time {
	return day.UTC().Truncate(24 * time.Hour).Add(13*time.Hour + 65*time.Second)
}

// Jump returns how far to advance an idle system whose next timer is due in nextTimer. Timers fire
// late by up to a quarter of the time since the last relevant change, which bounds the cost of
// tickers. Timers that are due on a full minute fire on time, as cron schedules require.
func (t *Tracker) Jump(now time.Time, nextTimer time.Duration) time.Duration {
	quiet := now.Sub(t.origin)
	grid := time.Minute
	if quiet > time.Hour && !t.createsPeriodically(now) {
		grid = 15 * time.Minute
	}
	nextTick := now.Add(-cronMargin).Truncate(grid).Add(grid + cronMargin)
	lateness := max(quiet/4, ShortTimer)
	return max(nextTimer, min(lateness, nextTick.Sub(now)))
}

// LongJump returns a longer jump than Jump once nothing relevant has changed for longestWait, and
// otherwise 0. Each is less than three times as long as any before it, so that a series stays regular.
func (t *Tracker) LongJump(now time.Time, longestWait time.Duration) time.Duration {
	hasWaited := longestWait > 0 && now.After(t.origin.Add(longestWait))
	if !hasWaited || t.createsPeriodically(now) {
		return 0
	}
	return t.GrowingJump(now)
}

// GrowingJump returns the next of those jumps, whatever the system does.
func (t *Tracker) GrowingJump(now time.Time) time.Duration {
	return min(2*now.Sub(t.origin), t.lastJump*5/2)
}

// IsSilent reports whether a controller was last active within longestWait of the last relevant change.
func (t *Tracker) IsSilent(lastActive time.Time, longestWait time.Duration) bool {
	return !lastActive.After(t.origin.Add(longestWait))
}

// LongestWait returns the longest time without a relevant change that was followed by one.
func (t *Tracker) LongestWait() time.Duration { return t.longestWait }

func (t *Tracker) createsPeriodically(now time.Time) bool {
	for k, s := range t.series {
		if k.creations && s.recurs(now) {
			return true
		}
	}
	return false
}

// ShortTimers decides whether a short timer continues the controller's current work, and so must
// fire before anything else happens. The zero value follows a process that has just started.
type ShortTimers struct {
	spent     time.Duration   // on short timers since the last activity
	known     map[string]bool // requests since the last change
	requested bool            // since the last timer
	polls     int
}

// Changed records a change that the controller may react to.
func (s *ShortTimers) Changed() { s.spent, s.known = 0, nil }

// Requested records a request that changed nothing. Equal requests must have equal descriptions.
func (s *ShortTimers) Requested(description string) {
	if s.known == nil {
		s.known = map[string]bool{}
	}
	s.requested = true
	if !s.known[description] {
		s.known[description] = true
		s.spent = 0
	}
}

// Jump returns how far to advance for a timer due in nextTimer, or 0 if it is not pending work.
func (s *ShortTimers) Jump(nextTimer time.Duration) time.Duration {
	requested := s.requested
	s.requested = false
	isShort := nextTimer <= ShortTimer
	switch {
	case isShort && s.spent < tickWindow:
		jump := max(nextTimer, s.spent/2, time.Millisecond)
		s.spent += jump
		return jump
	case !isShort || !requested:
		s.spent, s.polls = tickWindow, 0
	case s.polls < pollsMax: // possibly a rate limiter
		s.polls++
		return max(nextTimer, time.Millisecond)
	}
	return 0
}
