package journal

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/observe/convergence"
	"stopgap.dev/sandbox/internal/observe/election"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/testing/fake"
)

type locks struct{ *election.Locks }

func (l locks) Observe(before, after *unstructured.Unstructured) election.Event {
	return l.Locks.Observe(before, after, fake.NewStore().Objects)
}

type fixture struct {
	*Journal
	store *fake.Store
	clock *fake.Clock
}

func newFixture() *fixture {
	f := &fixture{store: fake.NewStore(), clock: &fake.Clock{}}
	tracker := convergence.NewTracker(time.Hour, f.clock.Now())
	f.Journal = New(Config{
		Locks:   locks{election.NewLocks("host", nil)},
		Tracker: tracker,
		Horizon: time.Hour,
		Now:     f.clock.Now(),
	})
	return f
}

// observe stores an object, unless it is nil, as the effect of w.
func (f *fixture) observe(w *protocol.WriteRecord, o *unstructured.Unstructured) *protocol.WriteRecord {
	if o != nil {
		f.store.Put(o)
	}
	f.Observe(w, f.store.ByKey())
	return w
}

func (f *fixture) jump() {
	f.clock.Elapsed += time.Minute
	f.tracker.Jumped(time.Minute)
	f.Jumped(time.Minute)
}

func update() *protocol.WriteRecord {
	return &protocol.WriteRecord{Verb: "update", Kind: "ConfigMap", Name: "a", Code: http.StatusOK}
}

func configMap(value any) *unstructured.Unstructured {
	return fake.Object(`{kind: ConfigMap, metadata: {name: a}, data: {key: "%v"}}`, value)
}

func expect[T comparable](t *testing.T, subject string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", subject, got, want)
	}
}

func TestAWriteGetsItsGeneratedNameAndOnlyItsOwnChanges(t *testing.T) {
	f := newFixture()
	w := f.observe(&protocol.WriteRecord{Verb: "create", Kind: "Pod"},
		fake.Object(`{kind: Pod, metadata: {name: p-x7b2c, generateName: p-}}`))
	expect(t, "Changed of a creation", w.Changed, true)
	expect(t, "Name of a creation", w.Name, "p-x7b2c")
	expect(t, "OperationOf a creation", OperationOf(w), "create Pod p-")
	expect(t, "a creation is relevant", f.Commit(w, f.clock.Now()), true)

	f.store.Put(configMap(1))
	expect(t, "Matches with a new object", f.Matches(f.store.ByKey()), false)
	f.Skip(f.store.ByKey())
	w = f.observe(update(), nil)
	expect(t, "Changed of a no-op", w.Changed, false)
	expect(t, "versions of a no-op", len(f.Versions()), 0)
	expect(t, "a no-op is relevant", f.Commit(w, f.clock.Now()), false)

	f.store.Delete("ConfigMap/a")
	w = f.observe(update(), nil)
	expect(t, "Changed of a removal", w.Changed, true)
	if got := f.Versions(); len(got) != 1 || got[0].After != nil {
		t.Errorf("versions of a removal: got %+v, want one whose After is nil", got)
	}
}

func TestAnExternalChangeBelongsToTheNextWrite(t *testing.T) {
	f := newFixture()
	f.AddChange(convergence.Change{Path: "dump", Value: "rows"})
	w := f.observe(update(), nil)
	expect(t, "Changed of the next write", w.Changed, true)
	expect(t, "the next write is relevant", f.Commit(w, f.clock.Now()), true)
	expect(t, "HasChanges after the write", f.HasChanges(), false)
}

func TestOnlyTransfersAndInjectedFailuresOfALockAreRecorded(t *testing.T) {
	f := newFixture()
	lease := func(holder string, renewal int) *unstructured.Unstructured {
		return fake.Object(`
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: leader}
spec: {holderIdentity: %s, renewTime: "%d"}`, holder, renewal)
	}
	for _, c := range []struct {
		name      string
		stored    *unstructured.Unstructured
		code      int32
		isFaulted bool
		isRenewal bool
	}{
		{name: "acquisition", stored: lease("a", 1), code: http.StatusOK},
		{name: "renewal", stored: lease("a", 2), code: http.StatusOK, isRenewal: true},
		{name: "lost race", code: http.StatusConflict, isRenewal: true},
		{name: "denial", code: http.StatusForbidden},
		{name: "fault", isFaulted: true},
		{name: "takeover", stored: lease("b", 3), code: http.StatusOK},
	} {
		w := f.observe(&protocol.WriteRecord{
			Group: "coordination.k8s.io", Kind: "Lease", Name: "leader",
			Code: c.code, Faulted: c.isFaulted,
		}, c.stored)
		expect(t, c.name+": IsRenewal", f.IsRenewal(), c.isRenewal)
		expect(t, c.name+": Election", w.Election, !c.isRenewal)
		expect(t, c.name+": HasChanges", f.HasChanges(), false)
	}
	f.observe(update(), configMap(1))
	if got, want := f.LockKeys(), []string{"Lease/leader"}; !slices.Equal(got, want) {
		t.Errorf("LockKeys: got %q, want %q", got, want)
	}
}

func TestWritesArePeriodicOnlyIfTheyStillRecurAtTheFlush(t *testing.T) {
	for name, c := range map[string]struct {
		by       protocol.WriteRecord_Writer
		silence  time.Duration
		periodic int
	}{
		"recurring": {by: protocol.WriteRecord_CONTROLLER, periodic: 7},
		"stopped":   {by: protocol.WriteRecord_CONTROLLER, silence: time.Hour, periodic: 0},
		"user":      {by: protocol.WriteRecord_USER, periodic: 0},
	} {
		f := newFixture()
		for i := range 10 { // a creation, two changes that are tested, and their repetitions
			w := update()
			w.By = c.by
			f.Commit(f.observe(w, configMap(i%2)), f.clock.Now())
			f.jump()
		}
		writes := f.Flush(f.clock.Now().Add(c.silence))
		periodic := slices.DeleteFunc(writes, func(w *protocol.WriteRecord) bool { return !w.Periodic })
		expect(t, name+": periodic writes", len(periodic), c.periodic)
		expect(t, name+": Flushed", f.Flushed(), 10)
		if got := f.Flush(f.clock.Now()); got != nil {
			t.Errorf("%s: second Flush: got %v, want nil", name, got)
		}
	}
}

func TestTheShapeIgnoresNumbersButNotOtherValues(t *testing.T) {
	shape := func(value string) string {
		return shapeOf(update(), []convergence.Change{{Path: "data.key", Value: value}})
	}
	if a, b := shape("member-1"), shape("member-2"); a != b {
		t.Errorf("shapes of member-1 and member-2: got %q and %q, want them equal", a, b)
	}
	if a, b := shape("ready"), shape("failed"); a == b {
		t.Errorf("shapes of ready and failed: got %q twice, want them to differ", a)
	}
}

func TestAHotLoopNeedsRepeatsDuringWhichNothingElseHappens(t *testing.T) {
	// writesUntilHot returns 0 if there is no hot loop.
	writesUntilHot := func(verb string, clusterActs, idleAt int) int {
		f := newFixture()
		stepCluster := func() bool {
			clusterActs--
			return clusterActs >= 0
		}
		for n := 1; n <= 1000; n++ {
			if f.CountOwn(&protocol.WriteRecord{Verb: verb}, stepCluster) {
				return n
			}
			if n == idleAt {
				f.Idle()
			}
		}
		return 0
	}
	expect(t, "updates until a hot loop", writesUntilHot("update", 0, 0), 300)
	expect(t, "updates if the cluster acts 11 times", writesUntilHot("update", 11, 0), 310)
	expect(t, "updates if the controller idles after 100", writesUntilHot("update", 0, 100), 400)
	expect(t, "execs until a hot loop", writesUntilHot("exec", 0, 0), 0)
}

func TestAHotLoopHasTheFieldsThatKeepChanging(t *testing.T) {
	f := newFixture()
	for n := range repeatsAtTimeout {
		if got := f.HotLoop(); got != nil {
			t.Fatalf("HotLoop after %d writes: got %v, want nil", n, got)
		}
		f.AddChange(convergence.Change{Path: "status.seen"})
		if n == 0 {
			f.AddChange(convergence.Change{Path: "status.phase"})
		}
		f.Commit(update(), f.clock.Now())
	}
	hot := f.HotLoop()
	expect(t, "writes in the hot loop", hot.GetCount(), repeatsAtTimeout)
	if got, want := hot.GetPaths(), []string{"status.seen"}; !slices.Equal(got, want) {
		t.Errorf("paths of the hot loop: got %q, want %q", got, want)
	}
	f.Jumped(time.Minute)
	if got := f.HotLoop(); got != nil {
		t.Errorf("HotLoop after a jump: got %v, want nil", got)
	}
}

func TestTheSummaryNamesTheLastThreeWrites(t *testing.T) {
	f := newFixture()
	expect(t, "Summary without writes", f.Summary(), "made no writes")
	for _, name := range []string{"a", "b", "c", "d"} {
		f.CountOwn(&protocol.WriteRecord{Verb: "create", Kind: "Job", Name: name}, nil)
	}
	expect(t, "Summary", f.Summary(),
		"made 4 writes, most recently create Job b, create Job c, create Job d")
}
