// Package convergence decides how far to advance the virtual clock and when a system has converged:
// when nothing has changed for a horizon, apart from changes that recur indefinitely. It has no
// clock of its own and is not safe for concurrent use. See docs/internals/try.md#the-run-loop.
package convergence

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"
)

// key identifies a series. For creations, the name is a pattern.
type key struct {
	Object
	path      string
	creations bool
}

// Tracker follows the changes of one run.
type Tracker struct {
	horizon  time.Duration
	series   map[key]*series
	earlier  map[key]*series // those that Forget has ended
	round    int
	relevant time.Time // the start of the horizon
	origin   time.Time // jumps grow with the time since this point

	lastJump, longestWait time.Duration
}

// NewTracker returns a tracker whose first horizon starts now.
func NewTracker(horizon time.Duration, now time.Time) *Tracker {
	return &Tracker{horizon: horizon, series: map[key]*series{}, round: 1, relevant: now, origin: now}
}

// Restart restarts the horizon after an event that the controller may react to.
func (t *Tracker) Restart(now time.Time) { t.relevant, t.origin = now, now }

// NextStep restarts the horizon for a workload step, and forgets all but the periodic changes.
func (t *Tracker) NextStep(now time.Time) {
	maps.DeleteFunc(t.series, func(_ key, s *series) bool { return !s.recurs(now) })
	t.Restart(now)
}

// Forget restarts the horizon for a new process, which must show again which of its changes recur. An earlier write
// is periodic if its changes were recurring by now, or if the new process makes them recur.
func (t *Tracker) Forget(now time.Time) {
	if t.earlier == nil {
		t.earlier = map[key]*series{}
	}
	for k, s := range t.series {
		s.wasRecurring, t.earlier[k] = s.recurs(now), s
	}
	clear(t.series)
	t.lastJump = 0
	t.Restart(now)
}

// Jumped records a clock jump. Changes repeat on a timer only if a jump separates them.
func (t *Tracker) Jumped(length time.Duration) {
	t.round++
	t.lastJump = length
}

// Write remembers the changes of one write, to classify it later.
type Write struct {
	series  []*series
	isEarly bool
	// Relevant reports whether the write restarted the horizon.
	Relevant bool
}

// IsPeriodic reports whether the write only repeated changes that are still recurring.
func (w Write) IsPeriodic(now time.Time) bool {
	isFinite := func(s *series) bool { return !s.isEndless(now) }
	return !w.isEarly && len(w.series) > 0 && !slices.ContainsFunc(w.series, isFinite)
}

// Observe records the changes that one write made.
func (t *Tracker) Observe(now time.Time, changes []Change) (w Write) {
	for _, c := range changes {
		s := t.add(now, c)
		w.series = append(w.series, s)
		if s.rounds <= roundsTested {
			w.isEarly = true
		}
		if !s.isPeriodic {
			w.Relevant = true
			t.relevant = now
			t.longestWait = max(t.longestWait, now.Sub(t.origin))
			t.origin = later(t.origin, now.Add(-s.minGap)) // keep jumps well below the period
		}
	}
	return w
}

// add returns the series that decides whether the change is periodic.
func (t *Tracker) add(now time.Time, c Change) *series {
	if c.Created {
		s := t.seriesOf(key{Object: c.family(), creations: true}, c)
		s.names[c.Name] = true
		s.add(t.round, now, c.creationValue(now), roundsIfCounting)
		return s
	}
	limit := roundsIfCounting
	if strings.HasPrefix(c.Path, "spec.") {
		limit = roundsIfUnfinished
	}
	k := key{Object: c.Object, path: c.field(now)}
	s := t.seriesOf(k, c)
	value := withoutTimes(c.Value, now)
	if strings.HasSuffix(c.Path, ".observedGeneration") { // it only counts changes that have their own series
		value = ""
	}
	s.add(t.round, now, value, limit)
	if family := t.familyOf(k, s); family != nil && !family.hasStopped(now) {
		return family
	}
	return s
}

func (t *Tracker) seriesOf(k key, c Change) *series {
	if t.series[k] == nil {
		t.series[k] = &series{family: c.family(), values: map[[32]byte]bool{}, names: map[string]bool{}}
		if earlier := t.earlier[k]; earlier != nil {
			earlier.successor = t.series[k]
			delete(t.earlier, k)
		}
	}
	return t.series[k]
}

// familyOf returns the repeated creations that a field's object belongs to, or nil.
func (t *Tracker) familyOf(k key, s *series) *series {
	if family := t.series[key{Object: s.family, creations: true}]; !k.creations && family.covers(k.Name) {
		return family
	}
	return nil
}

// independent yields all series except the fields of periodically created objects.
func (t *Tracker) independent(now time.Time) iter.Seq2[key, *series] {
	return func(yield func(key, *series) bool) {
		for k, s := range t.series {
			if family := t.familyOf(k, s); family != nil && family.recurs(now) {
				continue
			}
			if !yield(k, s) {
				return
			}
		}
	}
}

// LastChange returns the time of the last change that does not recur, or the zero time.
func (t *Tracker) LastChange(now time.Time) (last time.Time) {
	for _, s := range t.independent(now) {
		if !s.recurs(now) {
			last = later(last, s.last)
		}
	}
	return last
}

// Deadline returns the time at which the system converges unless something relevant changes. It
// adds 1% to the horizon, so that a timer of exactly that length fires and its work gets done.
func (t *Tracker) Deadline(now time.Time) time.Time { return t.deadlineFor(t.horizon, now) }

func (t *Tracker) deadlineFor(horizon time.Duration, now time.Time) time.Time {
	return later(t.relevant, t.LastChange(now)).Add(horizon + horizon/100)
}

// MayBeProgressing reports whether a counter was accepted as periodic but could still reach a limit.
// A caller with evidence of unfinished work should then call Restart.
func (t *Tracker) MayBeProgressing(now time.Time) bool {
	for _, s := range t.independent(now) {
		if s.recurs(now) && s.isCounting() && s.counted <= roundsIfUnfinished {
			return true
		}
	}
	return false
}

// Periodic describes the recurring changes to an object. In its name, "*" matches any text.
type Periodic struct {
	Object
	Paths []string // sorted; empty if such objects are created repeatedly
}

// Periodic returns the changes that are still recurring, sorted.
func (t *Tracker) Periodic(now time.Time) (all []Periodic) {
	paths := map[Object][]string{}
	finished := t.LastChange(now)
	for k, s := range t.independent(now) {
		switch {
		case !s.recurs(now), !s.last.After(finished): // the latter merely accompanied finite progress
		case !k.creations:
			paths[k.Object] = append(paths[k.Object], k.path)
		case len(s.names) == 1:
			k.Name = slices.Collect(maps.Keys(s.names))[0]
			fallthrough
		default:
			all = append(all, Periodic{Object: k.Object})
		}
	}
	for o, list := range paths {
		all = append(all, Periodic{o, slices.Sorted(slices.Values(list))})
	}
	slices.SortFunc(all, func(a, b Periodic) int {
		return cmp.Or(cmp.Compare(a.GroupKind, b.GroupKind), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return all
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
