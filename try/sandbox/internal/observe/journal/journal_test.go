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
	f.Journal = New(Config{Locks: locks{election.NewLocks("host", nil)}, Tracker: tracker, Horizon: time.Hour, Now: f.clock.Now()})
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

func TestAWriteGetsItsGeneratedNameAndOnlyItsOwnChanges(t *testing.T) {
	f := newFixture()
	w := f.observe(&protocol.WriteRecord{Verb: "create", Kind: "Pod"}, fake.Object(`{kind: Pod, metadata: {name: p-x7b2c, generateName: p-}}`))
	if !w.Changed || w.Name != "p-x7b2c" || OperationOf(w) != "create Pod p-" || !f.Commit(w, f.clock.Now()) {
		t.Error(w)
	}
	f.store.Put(configMap(1))
	if f.Matches(f.store.ByKey()) {
		t.Error("a new object goes unnoticed")
	}
	f.Skip(f.store.ByKey())
	if w := f.observe(update(), nil); w.Changed || len(f.Versions()) > 0 || f.Commit(w, f.clock.Now()) {
		t.Errorf("a no-op: %v", w)
	}
	f.store.Delete("ConfigMap/a")
	if w := f.observe(update(), nil); !w.Changed || len(f.Versions()) != 1 || f.Versions()[0].After != nil {
		t.Errorf("a removal: %v", w)
	}
}

func TestAnExternalChangeBelongsToTheNextWrite(t *testing.T) {
	f := newFixture()
	f.AddChange(convergence.Change{Path: "dump", Value: "rows"})
	if w := f.observe(update(), nil); !w.Changed || !f.Commit(w, f.clock.Now()) || f.HasChanges() {
		t.Error(w)
	}
}

func TestOnlyTransfersAndInjectedFailuresOfALockAreRecorded(t *testing.T) {
	f := newFixture()
	lease := func(holder string, renewal int) *unstructured.Unstructured {
		return fake.Object(`{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: leader}, spec: {holderIdentity: %s, renewTime: "%d"}}`, holder, renewal)
	}
	for _, c := range []struct {
		name      string
		stored    *unstructured.Unstructured
		code      int32
		isFaulted bool
		isRenewal bool
	}{
		{"acquisition", lease("a", 1), http.StatusOK, false, false},
		{"renewal", lease("a", 2), http.StatusOK, false, true},
		{"lost race", nil, http.StatusConflict, false, true},
		{"denial", nil, http.StatusForbidden, false, false},
		{"fault", nil, 0, true, false},
		{"takeover", lease("b", 3), http.StatusOK, false, false},
	} {
		w := f.observe(&protocol.WriteRecord{Group: "coordination.k8s.io", Kind: "Lease", Name: "leader", Code: c.code, Faulted: c.isFaulted}, c.stored)
		if f.IsRenewal() != c.isRenewal || w.Election == c.isRenewal || f.HasChanges() {
			t.Errorf("%s: %v", c.name, w)
		}
	}
	f.observe(update(), configMap(1))
	if keys := f.LockKeys(); !slices.Equal(keys, []string{"Lease/leader"}) {
		t.Error(keys)
	}
}

func TestWritesArePeriodicOnlyIfTheyStillRecurAtTheFlush(t *testing.T) {
	for name, c := range map[string]struct {
		by       protocol.WriteRecord_Writer
		silence  time.Duration
		periodic int
	}{
		"recurring": {protocol.WriteRecord_CONTROLLER, 0, 7},
		"stopped":   {protocol.WriteRecord_CONTROLLER, time.Hour, 0},
		"user":      {protocol.WriteRecord_USER, 0, 0},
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
		if len(periodic) != c.periodic || f.Flushed() != 10 || f.Flush(f.clock.Now()) != nil {
			t.Errorf("%s: %d of %d are periodic", name, len(periodic), f.Flushed())
		}
	}
}

func TestTheShapeIgnoresNumbersButNotOtherValues(t *testing.T) {
	shape := func(value string) string {
		return shapeOf(update(), []convergence.Change{{Path: "data.key", Value: value}})
	}
	if shape("member-1") != shape("member-2") || shape("ready") == shape("failed") {
		t.Error("the shapes are wrong")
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
	got := []int{writesUntilHot("update", 0, 0), writesUntilHot("update", 11, 0), writesUntilHot("update", 0, 100), writesUntilHot("exec", 0, 0)}
	if !slices.Equal(got, []int{300, 310, 400, 0}) {
		t.Error(got)
	}
}

func TestAHotLoopHasTheFieldsThatKeepChanging(t *testing.T) {
	f := newFixture()
	for n := range repeatsAtTimeout {
		if f.HotLoop() != nil {
			t.Fatalf("a hot loop after %d writes", n)
		}
		f.AddChange(convergence.Change{Path: "status.seen"})
		if n == 0 {
			f.AddChange(convergence.Change{Path: "status.phase"})
		}
		f.Commit(update(), f.clock.Now())
	}
	if hot := f.HotLoop(); hot.GetCount() != repeatsAtTimeout || !slices.Equal(hot.GetPaths(), []string{"status.seen"}) {
		t.Error(hot)
	}
	if f.Jumped(time.Minute); f.HotLoop() != nil {
		t.Error("a loop continues across a jump")
	}
}

func TestTheSummaryNamesTheLastThreeWrites(t *testing.T) {
	f := newFixture()
	if got := f.Summary(); got != "made no writes" {
		t.Error(got)
	}
	for _, name := range []string{"a", "b", "c", "d"} {
		f.CountOwn(&protocol.WriteRecord{Verb: "create", Kind: "Job", Name: name}, nil)
	}
	if got := f.Summary(); got != "made 4 writes, most recently create Job b, create Job c, create Job d" {
		t.Error(got)
	}
}
