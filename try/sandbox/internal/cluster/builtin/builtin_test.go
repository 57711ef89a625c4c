package builtin

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/testing/fake"
)

// fixture has a server that performs only deletions, and responds to all else with a fixed status. It
// implements Session and External.
type fixture struct {
	*Run
	store    *fake.Store
	clock    fake.Clock
	code     int
	message  string
	retained string // the name of an object whose deletion gets the fixed status too
	requests []string
	events   []string
	blocked  []*protocol.BlockedWrite
	kubelet  fakeKubelet
}

// fakeKubelet has programs that end as soon as they start.
type fakeKubelet struct {
	Kubelet
	runtime controllers.Runtime
	onStart func()
	report  *controllers.Report
	starts  uint64
}

func (k *fakeKubelet) RuntimeOf(*unstructured.Unstructured) controllers.Runtime { return k.runtime }
func (k *fakeKubelet) Report(types.UID) *controllers.Report                     { return k.report }
func (k *fakeKubelet) Version() uint64                                          { return k.starts }
func (k *fakeKubelet) Sync()                                                    {}

func (k *fakeKubelet) Start(*unstructured.Unstructured, string) error {
	k.starts++
	k.report = &controllers.Report{Phase: core.PodSucceeded, HasStopped: true}
	k.onStart()
	return nil
}

func (f *fixture) IsWatched(groupKind string) bool { return groupKind == "batch/Job" }
func (f *fixture) RecordChange()                   { f.events = append(f.events, "record external") }

func (f *fixture) BeforeProgram() {}

func (f *fixture) Observe() bool {
	f.events = append(f.events, "observe external")
	return false
}

func (f *fixture) send(_, _, method, uri, _ string, body []byte) (int, []byte, error) {
	f.requests = append(f.requests, method+" "+uri+" "+string(body))
	if name := uri[strings.LastIndex(uri, "/")+1:]; method == http.MethodDelete && name != f.retained {
		f.store.Delete("Job/" + name)
		f.store.Delete("Pod/" + name)
		return http.StatusOK, nil, nil
	}
	return f.code, []byte(`{"apiVersion":"v1","kind":"Status","message":"` + f.message + `"}`), nil
}

func newFixture(t *testing.T, controller string, objects ...*unstructured.Unstructured) *fixture {
	f := &fixture{store: fake.NewStore(objects...), code: http.StatusOK}
	disabled, err := controllers.SelectOthers(controller)
	fake.Check(t, err)
	delete(disabled, "") // the cleanup tool
	cluster := New(Config{
		Options: controllers.Options{Disabled: disabled},
		Now:     f.clock.Now,
		Store:   f.store,
		Kinds:   fake.Kinds{},
		Send:    f.send,
		Kubelet: &f.kubelet,
	})
	f.Run = cluster.NewRun(RunConfig{
		Session: f, External: f,
		Record: func(w *protocol.WriteRecord) {
			w.Changed = w.Verb == "delete" && w.Code == http.StatusOK
			f.events = append(f.events, w.Verb+" "+w.Kind)
		},
		SetBlockedWrites: func(writes []*protocol.BlockedWrite) { f.blocked = writes },
		Fail:             func(err error) { t.Error(err) },
		IsOver:           func() bool { return len(f.requests) > 100 },
		IsHeld:           func() bool { return len(f.requests) > 100 },
		AfterWrite:       func(*protocol.WriteRecord) {},
	})
	return f
}

func replicaSet() *unstructured.Unstructured {
	return fake.Object(`
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: a, namespace: shop, uid: set}
spec:
  replicas: 1
  selector: {matchLabels: {a: b}}
  template: {metadata: {labels: {a: b}}}`)
}

// finishedJob has finished at the start of fake.Clock.
func finishedJob(name, spec string) *unstructured.Unstructured {
	return fake.Object(`
apiVersion: batch/v1
kind: Job
metadata: {name: %s, namespace: shop, uid: %[1]s}
spec: {%s}
status:
  conditions:
  - {type: Complete, status: "True", lastTransitionTime: "2027-01-15T08:00:00Z"}`, name, spec)
}

func readyNode() *unstructured.Unstructured {
	return fake.Object(`{kind: Node, metadata: {name: node}, status: {conditions: [{type: Ready}]}}`)
}

func TestWorkBecomesPendingAtItsDeadlineAndStopsAtAWatchedKind(t *testing.T) {
	const ttl = "ttlSecondsAfterFinished: 60"
	f := newFixture(t, "ttl-after-finished", finishedJob("a", ttl), finishedJob("b", ttl))
	if f.IsPending() {
		t.Error("IsPending before the deadline: got true, want false")
	}
	if got, want := f.Deadline().Sub(f.clock.Now()), time.Minute; got != want {
		t.Errorf("time until the deadline: got %v, want %v", got, want)
	}
	f.clock.Elapsed = time.Minute
	if !f.StepUntilWatched() {
		t.Error("StepUntilWatched at the deadline: got false, want true")
	}
	if got := len(f.store.Objects()); got != 1 {
		t.Errorf("Jobs after the requests %q: got %d, want 1", f.requests, got)
	}
	if !f.IsPending() {
		t.Error("IsPending with a second expired Job: got false, want true")
	}
}

func TestDowntimeStopsAtDeadlinesAndPrunesJobs(t *testing.T) {
	f := newFixture(t, "ttl-after-finished", finishedJob("a", "ttlSecondsAfterFinished: 60"))
	var jumps []time.Duration
	advance := func(d time.Duration) {
		jumps = append(jumps, d)
		f.clock.Elapsed += d
	}
	f.PassDowntime(time.Hour, advance)
	if want := []time.Duration{time.Minute, 59 * time.Minute}; !slices.Equal(jumps, want) {
		t.Errorf("jumps: got %v, want %v", jumps, want)
	}
	if got := len(f.store.Objects()); got != 0 {
		t.Errorf("Jobs after the downtime: got %d, want 0", got)
	}
	f.store.Put(finishedJob("b", ""))
	if f.Step() {
		t.Error("Step with a finished Job and no fault: got true, want false")
	}
	f.SetPruning(true)
	f.PassDowntime(time.Second, advance)
	if got := len(f.store.Objects()); got != 0 {
		t.Errorf("Jobs after a downtime with PruneJobs: got %d, want 0", got)
	}
}

func TestAnActionThatWaitsForAWebhookDoesNotStopTheOthersInADowntime(t *testing.T) {
	f := newFixture(t, "replicaset", replicaSet(), finishedJob("a", ""))
	f.code, f.message = http.StatusInternalServerError, "failed calling webhook a"
	f.SetPruning(true)
	f.PassDowntime(time.Minute, func(d time.Duration) { f.clock.Elapsed += d })
	if want := []string{"delete Job"}; !slices.Equal(f.events, want) {
		t.Errorf("the writes are %q, want %q", f.events, want)
	}
	if !f.IsPending() {
		t.Error("IsPending for the ReplicaSet's Pod after the downtime: got false, want true")
	}
}

func TestTimersAreLateInALongDowntime(t *testing.T) {
	f := newFixture(t, "ttl-after-finished",
		finishedJob("a", "ttlSecondsAfterFinished: 7200"), finishedJob("b", "ttlSecondsAfterFinished: 7260"))
	var jumps []time.Duration
	f.PassDowntime(4*time.Hour, func(d time.Duration) {
		jumps = append(jumps, d)
		f.clock.Elapsed += d
	})
	if want := []time.Duration{2 * time.Hour, time.Hour, time.Hour}; !slices.Equal(jumps, want) {
		t.Errorf("jumps: got %v, want %v", jumps, want)
	}
	if got := len(f.store.Objects()); got != 0 {
		t.Errorf("Jobs after the downtime: got %d, want 0", got)
	}
}

func TestThePodStubStartsOnceAndItsEffectsBelongToTheNextWrite(t *testing.T) {
	f := newFixture(t, "kubelet", readyNode(), fake.Object(`
kind: Pod
metadata: {name: p, namespace: shop, uid: pod}
spec: {nodeName: node, restartPolicy: Never, containers: [{name: c}]}
status: {phase: Running}`))
	f.kubelet = fakeKubelet{
		runtime: controllers.Stub,
		onStart: func() { f.events = append(f.events, "the stub") },
	}
	f.IsPending()
	f.Step()
	want := []string{"record external", "the stub", "observe external", "patch Pod"}
	if !slices.Equal(f.events, want) {
		t.Errorf("events: got %q, want %q; the requests are %q", f.events, want, f.requests)
	}
	if len(f.blocked) != 1 || !f.blocked[0].IsDiscarded {
		t.Errorf("blocked write: got %v, want a discarded one", f.blocked)
	}
}

// terminatingPod has a kubelet, and a Pod that was deleted at the start of fake.Clock.
func terminatingPod(t *testing.T) *fixture {
	f := newFixture(t, "kubelet", readyNode(), fake.Object(`
kind: Pod
metadata:
  name: p
  namespace: shop
  uid: pod
  deletionTimestamp: "2027-01-15T08:00:30Z"
  deletionGracePeriodSeconds: 30
spec: {nodeName: node}
status: {phase: Running}`))
	f.config.PodPeriod = PodPeriod(time.Hour)
	if f.Step() {
		t.Fatal("Step just after the Pod's deletion: got true, want false")
	}
	if !f.AwaitsPod() {
		t.Fatal("AwaitsPod just after the Pod's deletion: got false, want true")
	}
	return f
}

func TestOnlyARunWithAnIdleControllerWaitsForAPod(t *testing.T) {
	for name, proceed := range map[string]func(*fixture){
		"the period": func(f *fixture) {
			f.clock.Elapsed = 10 * time.Second
			f.Step()
		},
		"a short downtime": func(f *fixture) {
			f.PassDowntime(time.Second, func(d time.Duration) { f.clock.Elapsed += d })
		},
		"a busy loop": func(f *fixture) { f.StepWithoutWaiting() },
		"set-up":      func(f *fixture) { f.cluster.Converge(func() error { return nil }) },
		"a ControlRequest": func(f *fixture) {
			f.cluster.Control(&protocol.ControlRequest_Cluster{Controllers: []string{"kubelet"}})
		},
	} {
		f := terminatingPod(t)
		proceed(f)
		if got := len(f.store.Objects()); got != 1 {
			t.Errorf("objects after %s: got %d, want only the Node; the requests are %q",
				name, got, f.requests)
		}
		if f.AwaitsPod() {
			t.Errorf("AwaitsPod after %s: got true, want false", name)
		}
		if got, want := f.config.PodPeriod, 10*time.Second; got != want {
			t.Errorf("PodPeriod after %s: got %v, want %v", name, got, want)
		}
	}
}

func TestAPodsPeriodEndsWithinAShortHorizon(t *testing.T) {
	if got, want := PodPeriod(8*time.Second), 2*time.Second; got != want {
		t.Errorf("PodPeriod(8s): got %v, want %v", got, want)
	}
}
