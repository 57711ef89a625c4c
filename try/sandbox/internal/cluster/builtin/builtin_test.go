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
	requests []string
	events   []string
	blocked  *protocol.BlockedWrite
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
func (f *fixture) FailedReads() int                { return 0 }
func (f *fixture) RecordChange()                   { f.events = append(f.events, "record external") }

func (f *fixture) BeforeProgram() {}

func (f *fixture) Observe() bool {
	f.events = append(f.events, "observe external")
	return false
}

func (f *fixture) send(_, _, method, uri, _ string, body []byte) (int, []byte, error) {
	f.requests = append(f.requests, method+" "+uri+" "+string(body))
	if method == http.MethodDelete {
		name := uri[strings.LastIndex(uri, "/")+1:]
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
		Options: controllers.Options{Disabled: disabled}, Now: f.clock.Now, Store: f.store, Kinds: fake.Kinds{}, Send: f.send,
		Kubelet: &f.kubelet,
	})
	f.Run = cluster.NewRun(RunConfig{
		Session: f, External: f,
		Record: func(w *protocol.WriteRecord) {
			w.Changed = w.Verb == "delete"
			f.events = append(f.events, w.Verb+" "+w.Kind)
		},
		SetBlockedWrite: func(write *protocol.BlockedWrite) { f.blocked = write },
		Fail:            func(err error) { t.Error(err) },
		IsOver:          func() bool { return len(f.requests) > 100 },
	})
	return f
}

func replicaSet() *unstructured.Unstructured {
	return fake.Object(`{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: a, namespace: shop, uid: set},
		spec: {replicas: 1, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}}}}`)
}

// finishedJob has finished at the start of fake.Clock.
func finishedJob(name, spec string) *unstructured.Unstructured {
	return fake.Object(`{apiVersion: batch/v1, kind: Job, metadata: {name: %s, namespace: shop, uid: %[1]s}, spec: {%s},
		status: {conditions: [{type: Complete, status: "True", lastTransitionTime: "2027-01-15T08:00:00Z"}]}}`, name, spec)
}

func TestARejectedActionIsRetriedThreeTimesAndThenOnceForEachChange(t *testing.T) {
	f := newFixture(t, "replicaset", replicaSet())
	f.code, f.message = http.StatusForbidden, "over quota"
	f.Drain()
	if len(f.requests) != 1+retriesMax {
		t.Errorf("%d requests", len(f.requests))
	}
	if w := f.blocked; w.GetKind() != "Pod" || w.Message != "over quota" || !slices.Equal(w.OwnerUids, []string{"set"}) {
		t.Error(w)
	}
	f.Unblock()
	f.Drain()
	if len(f.requests) != 2+retriesMax {
		t.Errorf("%d requests", len(f.requests))
	}
}

func TestAnActionWaitsForAWebhookWithoutBeingRecordedOrBlocked(t *testing.T) {
	f := newFixture(t, "replicaset", replicaSet())
	f.code, f.message = http.StatusInternalServerError, "failed calling webhook a"
	for range 10 {
		f.Drain()
	}
	if len(f.requests) != 10 || f.events != nil || !f.IsPending() {
		t.Errorf("%d requests, %v", len(f.requests), f.events)
	}
	fake.Check(t, f.cluster.Converge(func() error { return nil }))
	if len(f.requests) != 11 {
		t.Errorf("set-up makes %d requests", len(f.requests)-10)
	}
}

func TestWorkBecomesPendingAtItsDeadlineAndStopsAtAWatchedKind(t *testing.T) {
	const ttl = "ttlSecondsAfterFinished: 60"
	f := newFixture(t, "ttl-after-finished", finishedJob("a", ttl), finishedJob("b", ttl))
	if f.IsPending() || f.Deadline().Sub(f.clock.Now()) != time.Minute {
		t.Errorf("the deadline is %v", f.Deadline())
	}
	f.clock.Elapsed = time.Minute
	if !f.StepUntilWatched() || len(f.store.Objects()) != 1 || !f.IsPending() {
		t.Error(f.requests)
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
	if !slices.Equal(jumps, []time.Duration{time.Minute, 59 * time.Minute}) || len(f.store.Objects()) != 0 {
		t.Error(jumps)
	}
	f.store.Put(finishedJob("b", ""))
	if f.Step() {
		t.Error("a Job is pruned without the fault")
	}
	f.SetFaults(controllers.Faults{PruneJobs: true})
	f.PassDowntime(time.Second, advance)
	if len(f.store.Objects()) != 0 {
		t.Error("the Job is not pruned")
	}
}

func TestAnActionThatWaitsForAWebhookDoesNotStopTheOthersInADowntime(t *testing.T) {
	f := newFixture(t, "replicaset", replicaSet(), finishedJob("a", ""))
	f.code, f.message = http.StatusInternalServerError, "failed calling webhook a"
	f.SetFaults(controllers.Faults{PruneJobs: true})
	f.PassDowntime(time.Minute, func(d time.Duration) { f.clock.Elapsed += d })
	if want := []string{"delete Job"}; !slices.Equal(f.events, want) {
		t.Errorf("the writes are %q, want %q", f.events, want)
	}
	if !f.IsPending() {
		t.Error("the ReplicaSet's Pod is not attempted again after the downtime")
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
	if !slices.Equal(jumps, []time.Duration{2 * time.Hour, time.Hour, time.Hour}) || len(f.store.Objects()) != 0 {
		t.Error(jumps)
	}
}

func TestThePodStubStartsOnceAndItsEffectsBelongToTheNextWrite(t *testing.T) {
	f := newFixture(t, "kubelet", fake.Object(`{kind: Node, metadata: {name: node}, status: {conditions: [{type: Ready}]}}`), fake.Object(`{kind: Pod,
		metadata: {name: p, namespace: shop, uid: pod}, spec: {nodeName: node, restartPolicy: Never, containers: [{name: c}]},
		status: {phase: Running}}`))
	f.kubelet = fakeKubelet{runtime: controllers.Stub, onStart: func() { f.events = append(f.events, "the stub") }}
	f.IsPending()
	f.Step()
	if want := []string{"record external", "the stub", "observe external", "patch Pod"}; !slices.Equal(f.events, want) {
		t.Error(f.events, f.requests)
	}
	if !f.blocked.GetIsDiscarded() {
		t.Error(f.blocked)
	}
}

// terminatingPod has a kubelet, and a Pod that was deleted at the start of fake.Clock.
func terminatingPod(t *testing.T) *fixture {
	node := fake.Object(`{kind: Node, metadata: {name: node}, status: {conditions: [{type: Ready}]}}`)
	f := newFixture(t, "kubelet", node, fake.Object(`{kind: Pod, metadata: {name: p, namespace: shop, uid: pod,
		deletionTimestamp: "2027-01-15T08:00:30Z", deletionGracePeriodSeconds: 30}, spec: {nodeName: node}, status: {phase: Running}}`))
	f.config.PodPeriod = PodPeriod(time.Hour)
	if f.Step() || !f.AwaitsPod() {
		t.Fatal("the Pod takes no time")
	}
	return f
}

func TestOnlyARunWithAnIdleControllerWaitsForAPod(t *testing.T) {
	for name, proceed := range map[string]func(*fixture){
		"the period": func(f *fixture) {
			f.isBlocked = true // by an action that follows the kubelet's
			f.clock.Elapsed = 10 * time.Second
			f.Step()
		},
		"a short downtime": func(f *fixture) { f.PassDowntime(time.Second, func(d time.Duration) { f.clock.Elapsed += d }) },
		"a busy loop":      func(f *fixture) { f.StepWithoutWaiting() },
		"set-up":           func(f *fixture) { f.cluster.Converge(func() error { return nil }) },
		"a ControlRequest": func(f *fixture) {
			f.cluster.Control(&protocol.ControlRequest_Cluster{Controllers: []string{"kubelet"}})
		},
	} {
		f := terminatingPod(t)
		proceed(f)
		if len(f.store.Objects()) != 1 || f.AwaitsPod() || f.config.PodPeriod != 10*time.Second {
			t.Errorf("after %s: %v", name, f.requests)
		}
	}
}

func TestAPodsPeriodEndsWithinAShortHorizon(t *testing.T) {
	if period := PodPeriod(8 * time.Second); period != 2*time.Second {
		t.Error(period)
	}
}
