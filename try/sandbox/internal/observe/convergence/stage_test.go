package convergence

import (
	"testing"
	"time"
)

func TestTheDelayExcludesWaitsAndTheOvershootBeforeAChange(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	s := NewStage(at(0))
	s.Waited(at(0), 10*time.Second)
	s.Jumped(at(20), 3*time.Second) // no change follows
	s.Jumped(at(40), 5*time.Second)
	s.Changed()
	s.Changed()
	s.Waited(at(100), time.Hour) // after the last change
	for released, want := range map[int64]time.Duration{-1: 85 * time.Second, 30: 65 * time.Second, 200: 0} {
		if got := s.Delay(at(released), at(100)); got != want {
			t.Errorf("Delay with events released at %d: got %v, want %v", released, got, want)
		}
	}
}

func TestALoggedErrorAwaitsARetryUntilARelevantWriteSucceeds(t *testing.T) {
	now, a := time.Unix(0, 0), NewActivity()
	for i, c := range []struct {
		act       func()
		isAwaited bool
	}{
		{func() { a.Logged(now, false) }, false},
		{func() { a.Logged(now, true) }, true},
		{func() { a.Wrote(now, "a", Outcome{}) }, true},
		{func() { a.Wrote(now, "a", Outcome{IsRelevant: true}) }, false},
		{func() { a.Wrote(now, "b", Outcome{NeedsRetry: true}) }, true},
		{func() { a.Wrote(now, "a", Outcome{IsRelevant: true}) }, true},
		{func() { a.Wrote(now, "b", Outcome{}) }, false},
	} {
		c.act()
		if got := !a.Retries.Deadline().IsZero(); got != c.isAwaited {
			t.Errorf("a retry is awaited after action %d: got %v, want %v; the retries are %v",
				i, got, c.isAwaited, a.Retries)
		}
	}
}
