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
	return slices.DeleteFunc(slices.Clone(f.all), func(one *replicas.Replica) bool {
		return one.Process.Exited() || one.Process.Paused()
	})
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
	f.lease = fake.Object(`
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: leader}
spec: {holderIdentity: %q, leaseDurationSeconds: 15}`, holder)
	f.Observe(before, f.lease)
}

func (f *fixture) isPaused(replica int) bool { return f.all[replica].Process.Paused() }

func expect[T comparable](t *testing.T, subject string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", subject, got, want)
	}
}

func TestALongJumpPausesOnlyTheStandby(t *testing.T) {
	f := newFixture(false)
	f.Add()
	expect(t, "safe jump", f.PrepareJump(5*time.Second, time.Second), 5*time.Second)
	expect(t, "ResumeStandbys after a safe jump", f.ResumeStandbys(), false)

	expect(t, "long jump", f.PrepareJump(time.Minute, time.Second), time.Minute)
	expect(t, "leader is paused for a long jump", f.isPaused(0), false)
	expect(t, "standby is paused for a long jump", f.isPaused(1), true)

	expect(t, "first ResumeStandbys after a long jump", f.ResumeStandbys(), true)
	expect(t, "standby is paused after ResumeStandbys", f.isPaused(1), false)
	expect(t, "second ResumeStandbys after a long jump", f.ResumeStandbys(), false)
}

func TestAJumpStaysWithinTheLeaseIfTheLeaderCannotRenewFirst(t *testing.T) {
	unknown := newFixture(false)
	unknown.Add()
	unknown.write("one of two")
	for name, f := range map[string]*fixture{"cautious": newFixture(true), "unknown leader": unknown} {
		expect(t, name+": jump", f.PrepareJump(time.Minute, time.Second), 5*time.Second)
		expect(t, name+": jump to a later timer",
			f.PrepareJump(time.Minute, 20*time.Second), 20*time.Second)
	}
	unknown.Restarted()
	expect(t, "jump after a restart", unknown.PrepareJump(time.Minute, time.Second), time.Minute)
	expect(t, "IsElected after a restart", unknown.IsElected(), false)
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
			t.Errorf("failure on stepping down %s: got %v, want %v", name, f.failure, c.want)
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
			t.Errorf("failure after %v: got %v, want %v", f.clock.Elapsed, f.failure, want)
		}
	}
}

// pause returns a fault that has paused the leader.
func (f *fixture) pause(t *testing.T) *Pause {
	p := f.NewPause(f, func() {})
	f.phase = proxy.Interrupted
	if !p.Act() {
		t.Fatal("first Act: got false, want true")
	}
	if !f.isPaused(0) {
		t.Fatal("leader is paused after Act: got false, want true")
	}
	if first, second := p.IsSecond(f.all[0].Process), p.IsSecond(f.all[1].Process); first || !second {
		t.Fatalf("IsSecond of the two processes: got %v and %v, want false and true", first, second)
	}
	if p.Act() {
		t.Fatal("second Act: got true, want false")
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
	expect(t, "Act after the takeover", p.Act(), true)
	expect(t, "old leader is paused after the takeover", f.isPaused(0), false)
	expect(t, "fault has fired after the takeover", f.hasFired, true)
	if f.failure != nil {
		t.Errorf("failure after the takeover: got %v, want none", f.failure)
	}
	if t.Failed() {
		t.FailNow()
	}

	expect(t, "length of the grace period", f.lasts(p), 50*time.Second)
	expect(t, "phase after the grace period", f.phase, proxy.Probing)
	expect(t, "IsInProgress after the grace period", p.IsInProgress(), true)

	expect(t, "length of the probing", f.lasts(p), 100*time.Second)
	expect(t, "phase after the probing", f.phase, proxy.Deposed)
	expect(t, "IsInProgress after the probing", p.IsInProgress(), false)

	f.all[0].Process.Kill()
	expect(t, "Act after the exit", p.Act(), true)
	expect(t, "phase after the exit", f.phase, proxy.Over)
}

func TestAPauseWithoutATakeoverEndsAndDoesNotFire(t *testing.T) {
	f := newFixture(false)
	p := f.pause(t)
	f.write("") // a release is no takeover
	expect(t, "length of the pause", f.lasts(p), maxTakeover)
	expect(t, "phase after the pause", f.phase, proxy.Over)
	expect(t, "leader is still paused", f.isPaused(0), false)
	expect(t, "fault has fired", f.hasFired, false)
}
