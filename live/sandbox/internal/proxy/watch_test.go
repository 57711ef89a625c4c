package main

import (
	"testing"
	"time"
)

func TestWhatIsBehindLearnsOfItsOwnKindsLast(t *testing.T) {
	r := &run{calls: newCalls()}
	r.watches.prepare()
	told := make(chan stage, stages)
	for at := range stages {
		r.behind[at].Store(7)
		go func() {
			r.awaitRelease(t.Context(), at)
			told <- at
		}()
	}
	for r.watches.waiting() < int(stages) {
		time.Sleep(time.Millisecond)
	}
	for _, next := range []stage{othersFirst, ownLast} {
		if !r.releaseHeld() || <-told != next || r.behind[next].Load() != 0 {
			t.Errorf("stage %d did not go on in its turn", next)
		}
	}
	if r.releaseHeld() {
		t.Error("something is still held")
	}
}

// waiting is how much is held.
func (w *watches) waiting() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.held[othersFirst] + w.held[ownLast]
}
