package actions

import (
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/observe/journal"
	"stopgap.dev/sandbox/internal/protocol"
)

// A controller that keeps restarting Pods prevents convergence, so the run calls only act.
func TestABrokenRolloutIsTakenBackAtItsDeadlineWithoutConvergence(t *testing.T) {
	for age, want := range map[time.Duration]bool{time.Minute: false, 12 * time.Minute: true} {
		run := &Run{
			World: lockstep.Real(), Journal: &journal.Journal{}, Disturb: func() {}, ResetTimeout: func() {},
			impact: &protocol.Impact{PodUids: []string{"broken"}},
		}
		a := &brokenRollout{began: run.World.Now().Add(-age)}
		a.attach(run, &protocol.Fault{Seconds: 720})
		if got := a.act(); got != want {
			t.Errorf("act after %v: got %v, want %v", age, got, want)
		}
		if a.isRolledBack != want {
			t.Errorf("isRolledBack after %v: got %v, want %v", age, a.isRolledBack, want)
		}
	}
}
