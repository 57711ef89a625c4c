package leadership

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/node/replicas"
	"stopgap.dev/sandbox/internal/observe/election"
	"stopgap.dev/sandbox/internal/testing/fake"
)

// fixture has one replica, which holds a lease of 15 s. It implements Replicas and Takeover.
type fixture struct {
	*Leadership
	clock         *fake.Clock
	all           []*replicas.Replica
	lease         *unstructured.Unstructured
	isTerminating bool
	failure       error

	phase    proxy.Phase
	hasFired bool
}

func (f *fixture) All() []*replicas.Replica { return f.all }
func (f *fixture) IsTerminating() bool      { return f.isTerminating }
func (f *fixture) Phase() proxy.Phase       { return f.phase }
func (f *fixture) Enter(phase proxy.Phase)  { f.phase = phase }
func (f *fixture) Wake() bool               { return false }
func (f *fixture) MarkFired()               { f.hasFired = true }

func (f *fixture) Add() error {
	f.all = append(f.all, &replicas.Replica{Process: &fake.Process{}})
	return nil
}

func (f *fixture) Active() []*replicas.Replica {
	return slices.DeleteFunc(slices.Clone(f.all), func(one *replicas.Replica) bool { return one.Process.Exited() || one.Process.Paused() })
}

func newFixture(isCautious bool) *fixture {
	f := &fixture{clock: &fake.Clock{}}
	f.Leadership = New(Config{
		Clock: f.clock, Locks: election.NewLocks("host", nil), Replicas: f, Objects: fake.NewStore().Objects,
		IsCautious: isCautious, Fail: func(err error) { f.failure = err },
	})
	f.Add()
	f.write("first")
	return f
}

func (f *fixture) write(holder string) {
	before := f.lease
	f.lease = fake.Object(`{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: leader},
		spec: {holderIdentity: %q, leaseDurationSeconds: 15}}`, holder)
	f.Observe(before, f.lease)
}

func (f *fixture) isPaused(replica int) bool { return f.all[replica].Process.Paused() }

func TestALongJumpPausesOnlyTheStandby(t *testing.T) {
	f := newFixture(false)
	f.Add()
	if jump := f.PrepareJump(5*time.Second, time.Second); jump != 5*time.Second || f.ResumeStandbys() {
		t.Errorf("a safe jump: %v", jump)
	}
	if jump := f.PrepareJump(time.Minute, time.Second); jump != time.Minute || f.isPaused(0) || !f.isPaused(1) {
		t.Errorf("a long jump: %v", jump)
	}
	if !f.ResumeStandbys() || f.isPaused(1) || f.ResumeStandbys() {
		t.Error("the standby must resume once")
	}
}

func TestAJumpStaysWithinTheLeaseIfTheLeaderCannotRenewFirst(t *testing.T) {
	unknown := newFixture(false)
	unknown.Add()
	unknown.write("one of two")
	for name, f := range map[string]*fixture{"cautious": newFixture(true), "unknown leader": unknown} {
		if jump := f.PrepareJump(time.Minute, time.Second); jump != 5*time.Second {
			t.Errorf("%s: %v", name, jump)
		}
		if jump := f.PrepareJump(time.Minute, 20*time.Second); jump != 20*time.Second {
			t.Errorf("%s: %v does not reach the next timer", name, jump)
		}
	}
	unknown.Restarted()
	if jump := unknown.PrepareJump(time.Minute, time.Second); jump != time.Minute || unknown.IsElected() {
		t.Errorf("the lock of a dead process limits a jump to %v", jump)
	}
}

func TestSteppingDownIsAnOverrunOnlyIfAJumpMayBeTheReason(t *testing.T) {
	overrun := func(f *fixture) { f.PrepareJump(time.Minute, time.Second) }
	for name, c := range map[string]struct {
		before func(*fixture)
		want   error
	}{
		"after a long jump": {overrun, ErrLeaseOverrun},
		"without one":       {func(*fixture) {}, nil},
		"after convergence": {func(f *fixture) { overrun(f); f.Converged() }, nil},
		"after SIGTERM":     {func(f *fixture) { overrun(f); f.isTerminating = true }, nil},
	} {
		f := newFixture(false)
		c.before(f)
		f.write("")
		if f.failure != c.want {
			t.Errorf("%s: %v", name, f.failure)
		}
	}
}

func TestALeaderThatStopsRenewingHasSteppedDown(t *testing.T) {
	f := newFixture(false)
	f.PrepareJump(time.Minute, time.Second)
	f.write("first")
	for _, want := range []error{nil, ErrLeaseOverrun} {
		f.clock.Elapsed += 15 * time.Second
		f.CheckRenewals()
		if f.failure != want {
			t.Errorf("after %v: %v", f.clock.Elapsed, f.failure)
		}
	}
}

// pause returns a fault that has paused the leader.
func (f *fixture) pause(t *testing.T) *Pause {
	p := f.NewPause(f, func() {})
	f.phase = proxy.Interrupted
	if !p.Act() || !f.isPaused(0) || !p.IsSecond(f.all[1].Process) || p.IsSecond(f.all[0].Process) || p.Act() {
		t.Fatal("the leader must be paused, and a second process started")
	}
	return p
}

// lasts returns the time until the phase changes.
func (f *fixture) lasts(p *Pause) time.Duration {
	began, phase := f.clock.Elapsed, f.phase
	for f.phase == phase && f.clock.Elapsed < time.Hour {
		f.clock.Elapsed += time.Second
		p.Act()
	}
	return f.clock.Elapsed - began
}

func TestAResumedLeaderGetsItsPauseAndAGracePeriodBeforeItIsProbed(t *testing.T) {
	f := newFixture(false)
	f.PrepareJump(time.Minute, time.Second)
	p := f.pause(t)
	f.clock.Elapsed += 20 * time.Second
	f.write("second")
	if !p.Act() || f.isPaused(0) || !f.hasFired || f.failure != nil {
		t.Fatalf("after the takeover: %+v", f)
	}
	if d := f.lasts(p); d != 50*time.Second || f.phase != proxy.Probing || !p.IsInProgress() {
		t.Errorf("phase %v after %v", f.phase, d)
	}
	if d := f.lasts(p); d != 100*time.Second || f.phase != proxy.Deposed || p.IsInProgress() {
		t.Errorf("phase %v after %v", f.phase, d)
	}
	f.all[0].Process.Kill()
	if !p.Act() || f.phase != proxy.Over {
		t.Errorf("phase %v after the exit", f.phase)
	}
}

func TestAPauseWithoutATakeoverEndsAndDoesNotFire(t *testing.T) {
	f := newFixture(false)
	p := f.pause(t)
	f.write("") // a release is no takeover
	if d := f.lasts(p); d != maxTakeover || f.phase != proxy.Over || f.isPaused(0) || f.hasFired {
		t.Errorf("after %v: %+v", d, f)
	}
}
