package convergence

import (
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const horizon = 15 * time.Minute

var start = StartTime(time.Date(2030, 1, 1, 20, 0, 0, 0, time.UTC))

// writer returns the changes of its nth activation.
type writer func(n int, now time.Time) []Change

type outcome struct {
	*Tracker
	now    time.Time
	jumps  int
	writes []Write
}

// simulate runs a writer next to a 500 ms ticker, until convergence or for limit activations.
func simulate(t *testing.T, next func(time.Time) time.Time, limit int, write writer) outcome {
	t.Helper()
	o := outcome{Tracker: NewTracker(horizon, start), now: start}
	for due := start; o.jumps < 5000; o.jumps++ {
		if !o.now.Before(due) && len(o.writes) != limit {
			o.writes, due = append(o.writes, o.Observe(o.now, write(len(o.writes), o.now))), next(o.now)
		}
		left := o.Deadline(o.now).Sub(o.now)
		if left <= 0 {
			return o
		}
		o.now = o.now.Add(min(left, o.Jump(o.now, 500*time.Millisecond)))
		o.Jumped(0)
	}
	t.Fatalf("no convergence after %d jumps and %d writes", o.jumps, len(o.writes))
	return o
}

func every(d time.Duration) func(time.Time) time.Time {
	return func(now time.Time) time.Time { return now.Add(d) }
}

func set(path string, value any) []Change {
	return []Change{{Object: Object{Name: "a"}, Path: path, Value: fmt.Sprint(value)}}
}

func create(name ...any) []Change {
	o := Object{Name: fmt.Sprint(name...)}
	return []Change{{Object: o, Created: true}, {Object: o, Path: "status.phase", Value: "Done"}}
}

func counter(n int, _ time.Time) []Change  { return set("status.n", n) }
func numbered(n int, _ time.Time) []Change { return create("db-", n) }

func TestPeriodicWritersConverge(t *testing.T) {
	for want, write := range map[string]writer{
		"a[status.time]": func(_ int, now time.Time) []Change {
			return set("status.time", now.Format(time.RFC3339Nano))
		},
		"a[status.unix]": func(_ int, now time.Time) []Change { return set("status.unix", now.UnixMilli()) },
		"a[status.flag]": func(n int, _ time.Time) []Change { return set("status.flag", n%2) },
		"a[data]":        func(_ int, now time.Time) []Change { return set(fmt.Sprint("data.", now.Unix()), "ok") },
		"probe-0[]":      func(int, time.Time) []Change { return create("probe-0") },
		"a[status.n]":    counter,
		"db-*[]":         numbered,
	} {
		for _, period := range []time.Duration{time.Second, 10 * time.Minute} {
			o := simulate(t, every(period), -1, write)
			name := fmt.Sprint(want, " every ", period)
			got := o.Periodic(o.now)
			if len(got) != 1 || fmt.Sprint(got[0].Name, got[0].Paths) != want {
				t.Errorf("%s: Periodic: got %v, want only %s", name, got, want)
			}
			if len(o.writes) > 80 {
				t.Errorf("%s: writes until convergence: got %d, want at most 80", name, len(o.writes))
			}
			if got := o.LastChange(o.now); !got.IsZero() {
				t.Errorf("%s: LastChange: got %v, want the zero time", name, got)
			}
			second, third := o.writes[1].IsPeriodic(o.now), o.writes[2].IsPeriodic(o.now)
			if second || !third {
				t.Errorf("%s: IsPeriodic of the second and third write: got %v and %v, want false and true",
					name, second, third)
			}
		}
	}
}

func TestAGenerationIsNoProgress(t *testing.T) {
	tracker := NewTracker(horizon, start)
	var last Write
	for n := range 5 {
		tracker.Jumped(0)
		last = tracker.Observe(start.Add(time.Duration(n)*time.Minute), set("status.observedGeneration", n))
	}
	if last.Relevant {
		t.Error("Relevant for the fifth observedGeneration: got true, want false")
	}
}

func TestFiniteProgressIsNotPeriodic(t *testing.T) {
	stamped := func(n int, now time.Time) []Change { return append(counter(n, now), set("status.time", now)...) }
	for name, write := range map[string]writer{"counter": counter, "replicas": numbered, "stamped": stamped} {
		for _, period := range []time.Duration{time.Second, 3 * time.Minute, 12 * time.Minute} {
			o := simulate(t, every(period), 20, write)
			name := fmt.Sprint(name, " every ", period)
			if len(o.writes) != 20 {
				t.Errorf("%s: writes until convergence: got %d, want 20", name, len(o.writes))
				continue
			}
			if got := o.Periodic(o.now); len(got) > 0 {
				t.Errorf("%s: Periodic: got %v, want none", name, got)
			}
			if o.writes[19].IsPeriodic(o.now) {
				t.Errorf("%s: IsPeriodic of the last write: got true, want false", name)
			}
			if got, want := o.LastChange(o.now).Sub(start), 19*period; got < want {
				t.Errorf("%s: time until LastChange: got %v, want at least %v", name, got, want)
			}
		}
	}
	if o := simulate(t, every(time.Minute), 100, counter); !o.MayBeProgressing(o.now) {
		t.Error("MayBeProgressing during a long count: got false, want true")
	}
}

func TestALateReturnToAnEarlierValueIsNotPeriodic(t *testing.T) {
	tracker, now := NewTracker(horizon, start), start
	for n, gap := range []time.Duration{0, time.Second, time.Second, time.Second, 10 * time.Minute} {
		now = now.Add(gap)
		tracker.Jumped(0)
		tracker.Observe(now, set("status.ready", n%2))
	}
	end := tracker.Deadline(now)
	if got := tracker.Periodic(end); len(got) > 0 {
		t.Errorf("Periodic: got %v, want none", got)
	}
	if got := tracker.LastChange(end); !got.Equal(now) {
		t.Errorf("LastChange: got %v, want %v", got, now)
	}
}

func TestAQuietHorizonTakesFewJumps(t *testing.T) {
	if o := simulate(t, every(horizon), 1, counter); o.jumps > 45 || o.now.Sub(start) < horizon {
		t.Errorf("convergence: got %d jumps in %v, want at most 45 in at least %v",
			o.jumps, o.now.Sub(start), horizon)
	}
	if o := simulate(t, every(horizon), 2, counter); len(o.writes) != 2 {
		t.Errorf("writes with a timer as long as the horizon: got %d, want 2", len(o.writes))
	}
}

func TestCronTicksAreOnTime(t *testing.T) {
	for _, period := range []time.Duration{time.Minute, 5 * time.Minute} {
		next := func(now time.Time) time.Time { return now.Truncate(period).Add(period + 100*time.Millisecond) }
		o := simulate(t, next, -1, func(n int, now time.Time) []Change {
			if late := now.Sub(start.Truncate(period)) - time.Duration(n)*period; n > 0 && late > time.Second {
				t.Errorf("delay of tick %d every %v: got %v, want at most 1s", n, period, late)
			}
			return create("tick-", now.Unix()/60)
		})
		if len(o.writes) > 20 {
			t.Errorf("ticks every %v until convergence: got %d, want at most 20", period, len(o.writes))
		}
		if got := o.Periodic(o.now); len(got) != 1 {
			t.Errorf("Periodic with ticks every %v: got %v, want 1 entry", period, got)
		}
	}
}

func TestWritesWithoutJumpsAreNeverPeriodic(t *testing.T) {
	tracker := NewTracker(horizon, start)
	for n := range 200 {
		now := start.Add(time.Duration(n) * time.Second)
		if !tracker.Observe(now, set("status.time", now)).Relevant {
			t.Fatalf("Relevant for write %d: got false, want true", n)
		}
	}
}

func TestDiffNamesTheChangedFields(t *testing.T) {
	parse := func(n int) *unstructured.Unstructured {
		o := &unstructured.Unstructured{}
		o.UnmarshalJSON(fmt.Appendf(nil, `{
			"kind": "A",
			"metadata": {"resourceVersion": "%d"},
			"status": {
				"active": [{"name": "job-%[1]d"}],
				"conditions": [{"type": "Ready", "status": "True", "n": %[1]d}]
			}
		}`, n))
		return o
	}
	const first, second = "status.active", "status.conditions[Ready].n"
	got := Diff(parse(1), parse(2))
	if len(got) != 2 || got[0].Path != first || got[1].Path != second {
		t.Errorf("Diff: got %+v, want the paths %s and %s", got, first, second)
	}
}

func TestShortTimersEndForTickersAndPolls(t *testing.T) {
	count := func(s *ShortTimers, request func(n int)) (n int) {
		for request(0); n < 100 && s.Jump(100*time.Millisecond) > 0; n++ {
			request(n)
		}
		return n
	}
	var ticks, polls, works ShortTimers
	poll := func(int) { polls.Requested("same") }
	work := func(n int) { works.Requested(fmt.Sprint(n)) }
	for _, c := range []struct {
		name      string
		got, want int
	}{
		{name: "a ticker", got: count(&ticks, func(int) {}), want: 3},
		{name: "a poll", got: count(&polls, poll), want: 3 + pollsMax},
		{name: "the same poll again", got: count(&polls, poll), want: 0},
		{name: "new requests", got: count(&works, work), want: 100},
	} {
		if c.got != c.want {
			t.Errorf("short jumps for %s: got %d, want %d", c.name, c.got, c.want)
		}
	}
}

func TestOneRetryIsAwaitedAfterEachChange(t *testing.T) {
	r := Retries{}
	for i, step := range []func(){
		func() { r.Failed("a", start) },
		func() { r.Failed("a", start.Add(time.Minute)) },
		r.Changed,
		func() { r.Succeeded("a") },
	} {
		step()
		if got, want := r.Deadline().After(start.Add(1000*time.Second)), i%2 == 0; got != want {
			t.Errorf("step %d: the deadline %v is over 1000 s after the start: got %v, want %v",
				i, r.Deadline(), got, want)
		}
	}
}
