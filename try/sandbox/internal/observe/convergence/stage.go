package convergence

import "time"

// Stage measures how long the controller takes from the start of a run, or from a workload step, to its
// last relevant change.
type Stage struct {
	began time.Time
	waits []period // these do not count
	// overshoot is the part of the last jump by which a long one exceeded the usual one. If a change
	// follows, it may have been due that much earlier.
	overshoot period
}

type period struct {
	began  time.Time
	length time.Duration
}

// NewStage returns a stage that begins now.
func NewStage(now time.Time) Stage { return Stage{began: now} }

// Waited records a jump during which the controller was down, or waiting for a lock or a Pod.
func (s *Stage) Waited(began time.Time, length time.Duration) {
	s.waits = append(s.waits, period{began: began, length: length})
}

// Jumped records by how much a jump has exceeded the result of Tracker.Jump. excess may be negative.
func (s *Stage) Jumped(began time.Time, excess time.Duration) {
	s.overshoot = period{began: began, length: max(0, excess)}
}

// Changed records a relevant change.
func (s *Stage) Changed() {
	if s.overshoot.length > 0 {
		s.waits = append(s.waits, s.overshoot)
		s.overshoot = period{}
	}
}

// Delay returns the time until lastChange, without the waits. It counts from the start of the stage or,
// if that is later, from when withheld watch events were released.
func (s *Stage) Delay(released, lastChange time.Time) time.Duration {
	from := later(released, s.began)
	delay := lastChange.Sub(from)
	for _, wait := range s.waits {
		if !wait.began.Before(from) && wait.began.Before(lastChange) {
			delay -= wait.length
		}
	}
	return max(0, delay)
}
