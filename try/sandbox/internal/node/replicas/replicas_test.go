package replicas

import (
	"slices"
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/testing/fake"
)

const horizon = 15 * time.Minute

// fixture is a set with one running replica.
type fixture struct {
	*Set
	t        *testing.T
	clock    *fake.Clock
	launches []Launch

	lastChange                      time.Time
	isSilent, hasBacklog, isAwaited bool
	disturbances, restarted         int
}

func (f *fixture) Restarted(time.Time)      { f.restarted++ }
func (f *fixture) IsAwaited(time.Time) bool { return f.isAwaited }

func newFixture(t *testing.T, hasBacklog bool) *fixture {
	f := &fixture{t: t, clock: &fake.Clock{}, hasBacklog: hasBacklog}
	f.Set = New(Config{
		Clock:   f.clock,
		Horizon: horizon,
		Locks:   f,
		Launch: func(l Launch) (Process, error) {
			f.launches = append(f.launches, l)
			return &fake.Process{}, nil
		},
		Disturb:     func() { f.disturbances++ },
		LastChange:  func(time.Time) time.Time { return f.lastChange },
		HasRequests: func() bool { return !f.isSilent },
		HasBacklog:  func() bool { return f.hasBacklog },
	})
	fake.Check(t, f.Add())
	return f
}

func (f *fixture) process(replica int) *fake.Process { return f.All()[replica].Process.(*fake.Process) }

func (f *fixture) expect(want Event) {
	f.t.Helper()
	if got, err := f.Supervise(); got != want || err != nil {
		f.t.Fatalf("Supervise: got the event %v and the error %v, want %v and no error", got, err, want)
	}
}

// crash lets the first replica exit. Unless that is a crash loop, it waits for the restart.
func (f *fixture) crash() (backOff time.Duration, isLoop bool) {
	f.t.Helper()
	f.process(0).HasExited = true
	if event, _ := f.Supervise(); event == CrashLoop {
		return 0, true
	}
	backOff = f.All()[0].restartAt.Sub(f.clock.Now())
	f.clock.Elapsed += backOff - time.Nanosecond
	f.expect(Nothing)
	f.clock.Elapsed += time.Nanosecond
	f.expect(Restarted)
	return backOff, false
}

func (f *fixture) makeProgress() {
	f.clock.Elapsed += time.Second
	f.lastChange = f.clock.Now()
}

func TestTheBackOffDoublesUpToALimitAndResetsAfterUptime(t *testing.T) {
	f := newFixture(t, false)
	var seconds []float64
	for i := range 8 {
		f.makeProgress()
		if i == 7 {
			f.clock.Elapsed += backOffReset
		}
		backOff, _ := f.crash()
		seconds = append(seconds, backOff.Seconds())
	}
	if want := []float64{10, 20, 40, 80, 160, 300, 300, 10}; !slices.Equal(seconds, want) {
		t.Errorf("back-offs in seconds: got %v, want %v", seconds, want)
	}
	if got := f.Restarts(); got != 8 {
		t.Errorf("restarts: got %d, want 8", got)
	}
	f.clock.IsReal = true
	if backOff, _ := f.crash(); backOff != 200*time.Millisecond {
		t.Errorf("back-off in real time: got %v, want 200ms", backOff)
	}
}

func TestACrashLoopTakesLongerWithRequestsAndProgress(t *testing.T) {
	for want, between := range map[int]func(*fixture){
		2:  func(f *fixture) { f.isSilent = true },
		5:  func(*fixture) {},
		12: (*fixture).makeProgress,
	} {
		f, exits := newFixture(t, false), 0
		for isLoop := false; !isLoop && exits < 100; exits++ {
			between(f)
			_, isLoop = f.crash()
		}
		if exits != want {
			t.Errorf("exits until a crash loop: got %d, want %d", exits, want)
		}
	}
}

func TestRareExitsStopRestartingTheHorizonUntilTheNextStep(t *testing.T) {
	f := newFixture(t, false)
	for range 20 {
		f.clock.Elapsed += backOffReset
		f.crash()
	}
	f.NextStep()
	f.crash()
	if f.disturbances != exitsDespiteProgress+1 {
		t.Errorf("disturbances: got %d, want %d", f.disturbances, exitsDespiteProgress+1)
	}
}

func TestALoopingReplicaIsNoCrashLoopWhileAnotherRuns(t *testing.T) {
	f := newFixture(t, false)
	f.isSilent = true
	fake.Check(t, f.Add())
	f.crash()
	f.process(0).HasExited = true
	f.expect(Exited)
	f.clock.Elapsed += time.Hour
	f.expect(Nothing)
	if active := f.Active(); len(active) != 1 || active[0].Index != 1 {
		t.Errorf("active replicas: got %v, want only %p, the second", active, f.All()[1])
	}
	if !f.process(0).WasKilled {
		t.Error("WasKilled of the looping replica: got false, want true")
	}
	if l := f.launches; !l[0].IsAlone || l[1].IsAlone || l[2].IsAlone || l[1].Replica != 1 || l[2].Replica != 0 {
		t.Errorf("launches: got %+v, want one alone, and then the replicas 1 and 0, neither alone", l)
	}
}

func TestTerminationEndsWithTheProcessOrTheGracePeriod(t *testing.T) {
	for name, end := range map[string]func(*fixture){
		"exit":  func(f *fixture) { f.process(0).HasExited = true },
		"grace": func(f *fixture) { f.clock.Elapsed += time.Second },
	} {
		f := newFixture(t, false)
		f.Terminate()
		f.clock.Elapsed += GracePeriod - time.Second
		if !f.process(0).GotTerm {
			t.Errorf("%s: GotTerm: got false, want true", name)
		}
		if f.HasTerminated() {
			t.Errorf("%s: HasTerminated during the grace period: got true, want false", name)
		}
		if got, want := f.Deadlines(), f.clock.Now().Add(time.Second); !slices.Contains(got, want) {
			t.Errorf("%s: deadlines: got %v, want %v among them", name, got, want)
		}
		end(f)
		if !f.HasTerminated() {
			t.Errorf("%s: HasTerminated at the end: got false, want true", name)
		}
	}
}

func TestTheClusterWaitsForTheFirstRequestTheElectionAndAHeadStart(t *testing.T) {
	f := newFixture(t, true)
	f.isAwaited = true
	expect := func(when string, holds, works bool) {
		t.Helper()
		if f.FollowStartup() {
			t.Errorf("stuck %s: got true, want false", when)
		}
		if got := f.HoldsCluster(); got != holds {
			t.Errorf("HoldsCluster %s: got %t, want %t", when, got, holds)
		}
		if got := f.IsWorking(); got != works {
			t.Errorf("IsWorking %s: got %t, want %t", when, got, works)
		}
	}
	expect("at the start", true, false)
	f.Read()
	f.clock.Elapsed += 2 * horizon
	expect("during the election", true, false)
	f.isAwaited = false
	expect("after the election", true, true)
	f.clock.Elapsed += headStart
	expect("after the head start", false, true)
	if f.restarted != 1 {
		t.Errorf("restarts that the locks saw: got %d, want 1", f.restarted)
	}
}

func TestWithoutABacklogThereIsNoHeadStart(t *testing.T) {
	f := newFixture(t, false)
	f.Wrote()
	if f.restarted != 1 {
		t.Errorf("restarts that the locks saw before the write: got %d, want 1", f.restarted)
	}
	if f.FollowStartup() {
		t.Error("stuck after the write: got true, want false")
	}
	if f.HoldsCluster() {
		t.Error("HoldsCluster after the write: got true, want false")
	}
}

func TestAProcessWithoutRequestsIsStuckAfterFourHorizons(t *testing.T) {
	f := newFixture(t, false)
	f.clock.Elapsed = 4*horizon - 1
	if f.FollowStartup() {
		t.Error("stuck just before four horizons: got true, want false")
	}
	f.clock.Elapsed++
	if !f.FollowStartup() {
		t.Error("stuck after four horizons: got false, want true")
	}
	if !f.AwaitsFirstRequest() {
		t.Error("AwaitsFirstRequest after four horizons: got false, want true")
	}
}
