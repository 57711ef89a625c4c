package convergence

import (
	"crypto/sha256"
	"time"
)

// Finite progress and an endless repetition can only be distinguished by waiting. These limits say
// how many rounds a series delays convergence for.
const (
	// roundsIfRepeating applies to values that are timestamps or have occurred before.
	roundsIfRepeating = 3
	// roundsIfCounting applies to new values, such as a counter, a phase or a numbered replica.
	roundsIfCounting = 32
	// roundsIfUnfinished replaces it if there is evidence that the controller is still working.
	roundsIfUnfinished = 128
	// roundsTested is the number of initial rounds whose writes are never marked as periodic.
	roundsTested = 2
)

// series is the history of one field, or of the creations in one family of objects. A round is the
// activity between two clock jumps.
type series struct {
	family     Object // of the object that has the field
	rounds     int    // rounds with a change
	lastRound  int
	regular    int // rounds since a gap that was much longer than all before it
	counted    int // rounds with a new value
	lastCount  int // the latest of those
	values     map[[sha256.Size]byte]bool
	names      map[string]bool // for a family: the objects created
	last       time.Time
	minGap     time.Duration
	maxGap     time.Duration
	isPeriodic bool // whether the last change was accepted as a repetition

	// See Tracker.Forget.
	wasRecurring bool
	successor    *series
}

func (s *series) add(round int, now time.Time, value string, countLimit int) {
	if round != s.lastRound {
		s.beginRound(round, now.Sub(s.last))
	}
	if sum := sha256.Sum256([]byte(value)); !s.values[sum] {
		s.values[sum] = true
		if s.lastCount != round {
			s.counted++
			s.lastCount = round
		}
	}
	s.last = now
	mayBeProgress := s.isCounting() && s.counted <= countLimit
	s.isPeriodic = s.regular > roundsIfRepeating && !mayBeProgress
}

// beginRound counts a round with a change. gap is the time since the previous change, if there was one.
func (s *series) beginRound(round int, gap time.Duration) {
	switch s.rounds {
	case 0:
	case 1:
		s.minGap, s.maxGap = gap, gap
	default:
		if gap > 3*s.maxGap {
			s.regular = 0
		}
		s.minGap = min(s.minGap, gap)
		s.maxGap = max(s.maxGap, gap)
	}
	s.rounds++
	s.regular++
	s.lastRound = round
}

func (s *series) isCounting() bool { return s.lastCount == s.lastRound }

// recurs reports whether the series is periodic and has not stopped.
func (s *series) recurs(now time.Time) bool { return s.isPeriodic && !s.hasStopped(now) }

// isEndless is like recurs, but looks beyond a restart of the controller.
func (s *series) isEndless(now time.Time) bool {
	return s.wasRecurring || s.recurs(now) || s.successor != nil && s.successor.isEndless(now)
}

func (s *series) hasStopped(now time.Time) bool { return now.Sub(s.last) > 2*s.maxGap }

// covers reports whether a family has been created repeatedly and includes the named object.
func (s *series) covers(name string) bool {
	return s != nil && s.rounds > 1 && (len(s.names) > 1 || s.names[name])
}
