package proxy

import (
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/idle"
)

func TestCustomKindsAreReleasedLast(t *testing.T) {
	r := &Session{requests: idle.NewRequests()}
	r.watches.prepare()
	released := make(chan stage, stages)
	for at := range stages {
		r.stale[at].Store(7)
		go func() {
			r.awaitRelease(t.Context(), at)
			released <- at
		}()
	}
	for r.watches.waiting() < int(stages) {
		time.Sleep(time.Millisecond)
	}
	for _, next := range []stage{builtInKinds, customKinds} {
		if !r.ReleaseHeld() || <-released != next || r.stale[next].Load() != 0 {
			t.Errorf("stage %d did not go on in its turn", next)
		}
	}
	if r.ReleaseHeld() {
		t.Error("something is still held")
	}
}

// waiting is how much is held.
func (w *watches) waiting() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.held[builtInKinds] + w.held[customKinds]
}
