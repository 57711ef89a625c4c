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
	t.Fatal("no convergence")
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
		"a[status.time]": func(_ int, now time.Time) []Change { return set("status.time", now.Format(time.RFC3339Nano)) },
		"a[status.unix]": func(_ int, now time.Time) []Change { return set("status.unix", now.UnixMilli()) },
		"a[status.flag]": func(n int, _ time.Time) []Change { return set("status.flag", n%2) },
		"a[data]":        func(_ int, now time.Time) []Change { return set(fmt.Sprint("data.", now.Unix()), "ok") },
		"probe-0[]":      func(int, time.Time) []Change { return create("probe-0") },
		"a[status.n]":    counter,
		"db-*[]":         numbered,
	} {
		for _, period := range []time.Duration{time.Second, 10 * time.Minute} {
			o := simulate(t, every(period), -1, write)
			got := o.Periodic(o.now)
			if len(got) != 1 || fmt.Sprint(got[0].Name, got[0].Paths) != want || len(o.writes) > 80 || !o.LastChange(o.now).IsZero() {
				t.Errorf("%s every %v: %v after %d writes", want, period, got, len(o.writes))
			}
			if o.writes[1].IsPeriodic(o.now) || !o.writes[2].IsPeriodic(o.now) {
				t.Errorf("%s every %v: exactly the first two writes must be tested", want, period)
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
		t.Error("it still restarts the horizon")
	}
}

func TestFiniteProgressIsNotPeriodic(t *testing.T) {
	stamped := func(n int, now time.Time) []Change { return append(counter(n, now), set("status.time", now)...) }
	for name, write := range map[string]writer{"counter": counter, "replicas": numbered, "stamped": stamped} {
		for _, period := range []time.Duration{time.Second, 3 * time.Minute, 12 * time.Minute} {
			o := simulate(t, every(period), 20, write)
			if len(o.writes) != 20 || len(o.Periodic(o.now)) > 0 || o.writes[19].IsPeriodic(o.now) || o.LastChange(o.now).Sub(start) < 19*period {
				t.Errorf("%s every %v: %v after %d writes", name, period, o.Periodic(o.now), len(o.writes))
			}
		}
	}
	if o := simulate(t, every(time.Minute), 100, counter); !o.MayBeProgressing(o.now) {
		t.Error("a long count cannot be extended")
	}
}

func TestALateReturnToAnEarlierValueIsNotPeriodic(t *testing.T) {
	tracker, now := NewTracker(horizon, start), start
	for n, gap := range []time.Duration{0, time.Second, time.Second, time.Second, 10 * time.Minute} {
		now = now.Add(gap)
		tracker.Jumped(0)
		tracker.Observe(now, set("status.ready", n%2))
	}
	if end := tracker.Deadline(now); len(tracker.Periodic(end)) > 0 || !tracker.LastChange(end).Equal(now) {
		t.Error(tracker.Periodic(end), tracker.LastChange(end))
	}
}

func TestAQuietHorizonTakesFewJumps(t *testing.T) {
	if o := simulate(t, every(horizon), 1, counter); o.jumps > 45 || o.now.Sub(start) < horizon {
		t.Errorf("%d jumps in %v", o.jumps, o.now.Sub(start))
	}
	if o := simulate(t, every(horizon), 2, counter); len(o.writes) != 2 {
		t.Error("a timer as long as the horizon did not fire")
	}
}

func TestCronTicksAreOnTime(t *testing.T) {
	for _, period := range []time.Duration{time.Minute, 5 * time.Minute} {
		next := func(now time.Time) time.Time { return now.Truncate(period).Add(period + 100*time.Millisecond) }
		o := simulate(t, next, -1, func(n int, now time.Time) []Change {
			if late := now.Sub(start.Truncate(period)) - time.Duration(n)*period; n > 0 && late > time.Second {
				t.Errorf("tick %d is %v late", n, late)
			}
			return create("tick-", now.Unix()/60)
		})
		if len(o.writes) > 20 || len(o.Periodic(o.now)) != 1 {
			t.Errorf("%v after %d ticks", o.Periodic(o.now), len(o.writes))
		}
	}
}

func TestWritesWithoutJumpsAreNeverPeriodic(t *testing.T) {
	tracker := NewTracker(horizon, start)
	for n := range 200 {
		if now := start.Add(time.Duration(n) * time.Second); !tracker.Observe(now, set("status.time", now)).Relevant {
			t.Fatalf("write %d is not relevant", n)
		}
	}
}

func TestDiffNamesTheChangedFields(t *testing.T) {
	parse := func(n int) *unstructured.Unstructured {
		o := &unstructured.Unstructured{}
		o.UnmarshalJSON(fmt.Appendf(nil, `{"kind": "A", "metadata": {"resourceVersion": "%d"}, "status": {
			"active": [{"name": "job-%[1]d"}], "conditions": [{"type": "Ready", "status": "True", "n": %[1]d}]}}`, n))
		return o
	}
	if got := Diff(parse(1), parse(2)); len(got) != 2 || got[0].Path != "status.active" || got[1].Path != "status.conditions[Ready].n" {
		t.Errorf("%+v", got)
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
	got := [...]int{count(&ticks, func(int) {}), count(&polls, poll), count(&polls, poll), count(&works, func(n int) { works.Requested(fmt.Sprint(n)) })}
	if got != [...]int{3, 3 + pollsMax, 0, 100} {
		t.Error(got)
	}
}

func TestOneRetryIsAwaitedAfterEachChange(t *testing.T) {
	r := Retries{}
	for i, step := range []func(){
		func() { r.Failed("a", start) }, func() { r.Failed("a", start.Add(time.Minute)) }, r.Changed, func() { r.Succeeded("a") },
	} {
		if step(); r.Deadline().After(start.Add(1000*time.Second)) != (i%2 == 0) {
			t.Errorf("step %d: %v", i, r.Deadline())
		}
	}
}
