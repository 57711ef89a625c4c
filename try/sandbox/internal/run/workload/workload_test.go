package workload

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/testing/fake"
)

const webhookDown = `{"apiVersion":"v1","kind":"Status","message":"failed calling webhook a"}`

var planner = Planner{Kinds: fake.Kinds{}, Namespace: "shop"}

// server accepts every request whose path has no code.
type server struct {
	codes    map[string]int // by the last segment
	requests []string       // "METHOD PATH", without the API's prefix
	bodies   []string
}

func (s *server) send(method, uri, _ string, body []byte) (int, []byte, error) {
	path, _, _ := strings.Cut(uri, "?")
	s.requests = append(s.requests, method+" "+path[strings.Index(path, "/v1/")+len("/v1/"):])
	s.bodies = append(s.bodies, string(body))
	switch code := s.codes[path[strings.LastIndex(path, "/")+1:]]; code {
	case 0:
		return http.StatusOK, body, nil
	case http.StatusInternalServerError:
		return code, []byte(webhookDown), nil
	default:
		return code, []byte(`{"apiVersion":"v1","kind":"Status","message":"rejected"}`), nil
	}
}

func expectLines(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// fixture implements Recorder.
type fixture struct {
	*Progress
	server
	clock   fake.Clock
	state   protocol.Snapshot
	objects []*unstructured.Unstructured
	history []string // "STEP OF THE WRITE -> POSITION IN ITS SNAPSHOT"
	failure error
}

func (f *fixture) Observe(w *protocol.WriteRecord) bool {
	w.Step = f.state.StepsDone
	return true
}

func (f *fixture) Record(w *protocol.WriteRecord) {
	f.history = append(f.history, fmt.Sprintf("%d -> %d.%d", w.Step, f.state.StepsDone, f.state.RequestsDone))
}

func (f *fixture) Save() { f.history = append(f.history, fmt.Sprint("saved ", f.state.StepsDone)) }

var files = map[string]string{"two.yaml": `
{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {unset: null}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: b}, data: {count: "${cel: string(size(objects))}"}}
`}

func newFixture(t *testing.T, steps string, isReference bool) *fixture {
	_, input := fake.Input(t, "campaign {"+steps+"}", files)
	planned, err := planner.Plan(input.Workload)
	fake.Check(t, err)
	f := &fixture{server: server{codes: map[string]int{}}}
	f.Progress = NewProgress(planned, RunConfig{
		State: &f.state, Clock: &f.clock, Horizon: time.Minute, IsReference: isReference, API: f.server.send, Recorder: f,
		Objects:     func() []*unstructured.Unstructured { return f.objects },
		Expressions: func() invariant.State { return invariant.State{Objects: f.objects} },
		OnStep:      func() {},
		Fail:        func(err error) { f.failure = err },
	})
	return f
}

func TestStepsBecomeTheRequestsOfKubectl(t *testing.T) {
	f := newFixture(t, `steps {apply: "two.yaml"}
		steps {patch {object: "pod/other/p" merge: '{"spec":{},"status":{}}'}}
		steps {patch {object: "pod/p" merge: '{"status":{}}'}}
		steps {delete: "namespace/ignored/old"}`, false)
	f.ApplyEarly(9, func() {})
	expectLines(t, f.requests,
		"PATCH namespaces/shop/configmaps/a", "PATCH namespaces/shop/configmaps/b",
		"PATCH namespaces/other/pods/p", "PATCH namespaces/other/pods/p/status",
		"PATCH namespaces/shop/pods/p/status",
		"DELETE namespaces/old")
	if strings.Contains(f.bodies[0], "unset") || !strings.Contains(f.bodies[1], `"count":"0"`) {
		t.Error(f.bodies)
	}
	if f.Left() != 0 || !f.WasEarly() || f.steps.IsDeletion(3) || !f.steps.IsDeletion(4) {
		t.Errorf("%+v", f.Progress)
	}
}

func TestAnUnknownKindIsReportedBeforeAnyRun(t *testing.T) {
	_, input := fake.Input(t, `campaign {steps {delete: "unserved/a"}}`, nil)
	_, err := planner.Plan(input.Workload)
	fake.CheckInputError(t, err, "delete unserved/a: unknown kind")
}

func TestAStepContinuesAtTheRequestThatFailed(t *testing.T) {
	f := newFixture(t, `steps {apply: "two.yaml"}`, true)
	if f.ApplyDue() {
		t.Error("a step is applied before a convergence point")
	}
	f.Continue()
	f.codes["b"] = http.StatusInternalServerError
	if !f.ApplyDue() || f.ApplyDue() || !f.IsOverdue() || !strings.Contains(f.Obstacle(), "webhook") || f.failure != nil {
		t.Errorf("while the webhook is down: %+v, %v", f.Progress, f.failure)
	}
	clear(f.codes)
	if !f.ApplyDue() || f.IsOverdue() || f.WasEarly() || f.Obstacle() != "" || !strings.Contains(f.FirstObstacle(), "webhook") {
		t.Errorf("afterwards: %+v", f.Progress)
	}
	expectLines(t, f.history, "0 -> 0.1", "0 -> 1.0")
}

func TestARejectedStepIsAnInputErrorOnlyInTheReferenceRun(t *testing.T) {
	for _, isReference := range []bool{false, true} {
		f := newFixture(t, `steps {apply: "two.yaml"}`, isReference)
		f.codes["a"] = http.StatusUnprocessableEntity
		f.Continue()
		if f.ApplyDue() || f.Obstacle() != "rejected" || (f.failure != nil) != isReference {
			t.Errorf("reference %v: %q, %v", isReference, f.Obstacle(), f.failure)
		}
	}
}

func TestOnlyAnEarlyDeletionWaitsForItsObject(t *testing.T) {
	f := newFixture(t, `steps {delete: "pod/p"}`, false)
	f.codes["p"] = http.StatusNotFound
	f.ApplyEarly(1, nil)
	if f.Left() != 1 {
		t.Error("it has not waited")
	}
	f.Continue()
	if !f.ApplyDue() || f.Left() != 0 {
		t.Error("it still waits after a convergence point")
	}
}

func TestAStepWaitsForATerminatingObjectUnlessItHelpsTheDeletion(t *testing.T) {
	const terminating = `deletionTimestamp: "2027-01-01T00:00:00Z", finalizers: [f]`
	pod := fake.Object(`{kind: Pod, metadata: {name: p, namespace: shop, %s}}`, terminating)
	namespace := fake.Object(`{kind: Namespace, metadata: {name: shop, %s}}`, terminating)
	for _, c := range []struct {
		step   string
		object *unstructured.Unstructured
		waits  bool
	}{
		{`patch {object: "pod/p" merge: '{"spec":{}}'}`, pod, true},
		{`patch {object: "pod/q" merge: '{"spec":{}}'}`, pod, false},
		{`patch {object: "pod/q" merge: '{"spec":{}}'}`, namespace, true},
		{`patch {object: "pod/p" merge: '{"metadata":{"finalizers":null}}'}`, pod, false},
		{`delete: "pod/p"`, pod, false},
	} {
		f := newFixture(t, "steps {"+c.step+"}", false)
		f.objects = append(f.objects, c.object)
		f.Continue()
		if f.ApplyDue() == c.waits || strings.Contains(f.Obstacle(), "still terminating, with finalizers [f]") != c.waits {
			t.Errorf("%s with a %s: %q", c.step, c.object.GetKind(), f.Obstacle())
		}
	}
}

func TestAnAdvanceDelaysTheNextStep(t *testing.T) {
	for isReal, wait := range map[bool]time.Duration{false: time.Hour, true: time.Minute} {
		f := newFixture(t, `steps {advance: "1h"} steps {delete: "pod/p"}`, false)
		f.clock.IsReal = isReal
		f.ApplyEarly(2, func() {})
		f.clock.Elapsed = wait - time.Millisecond
		f.ApplyDue()
		expectLines(t, f.history, "saved 1")
		f.clock.Elapsed = wait
		f.ApplyDue()
		expectLines(t, f.history, "saved 1", "1 -> 2.0")
	}
}

func TestMissedStepsThatMustWaitFollowTheNextConvergencePoint(t *testing.T) {
	f := newFixture(t, `steps {advance: "1h"} steps {delete: "pod/p"}`, false)
	f.Continue()
	hasFired := f.ApplyMissed(2, func() {})
	f.clock.Elapsed = time.Hour
	if !hasFired || f.ApplyDue() || f.Left() != 1 {
		t.Errorf("%+v", f.Progress)
	}
}

func TestUndoRestoresFieldsOrDeletesANewObject(t *testing.T) {
	before := fake.Object(`{kind: Secret, metadata: {name: s, namespace: shop, resourceVersion: "1"}, data: {a: old}}`)
	after := fake.Object(`{kind: Secret, metadata: {name: s, namespace: shop, resourceVersion: "2"}, data: {a: new, b: new}}`)
	var s server
	for _, change := range []invariant.Change{{Before: before, After: after}, {After: after}} {
		q, err := Undo(fake.Kinds{}, change)
		fake.Check(t, err)
		q.Send(s.send)
	}
	expectLines(t, s.requests, "PATCH namespaces/shop/secrets/s", "DELETE namespaces/shop/secrets/s")
	expectLines(t, s.bodies[:1], `{"data":{"a":"old","b":null}}`)
}

func applyInitial(t *testing.T, path string, files map[string]string, s *server) (*Initial, error) {
	_, input := fake.Input(t, fmt.Sprintf("campaign {apply: %q}", path), files)
	in, err := planner.PlanInitial(s.send, input, "")
	fake.Check(t, err)
	for _, stage := range []Stage{Prerequisites, Admission, Rest} {
		if err := in.ApplyStage(stage); err != nil {
			return in, err
		}
	}
	return in, in.CheckUsable()
}

func TestInitialObjectsFollowTheirPrerequisitesAndMayWaitForAWebhook(t *testing.T) {
	s := &server{codes: map[string]int{"p": http.StatusInternalServerError}}
	in, err := applyInitial(t, "all.yaml", map[string]string{"all.yaml": `
{apiVersion: v1, kind: Pod, metadata: {name: p}, status: {phase: Running}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: Policy, metadata: {name: w}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: a}}
`}, s)
	fake.Check(t, err)
	clear(s.codes)
	for _, q := range in.Late() {
		fake.Check(t, in.Apply(q))
	}
	expectLines(t, s.requests, "PATCH namespaces/default", "PATCH namespaces/kube-system", "PATCH namespaces/shop",
		"PATCH namespaces/shop/serviceaccounts/a", "PATCH namespaces/shop/policies/w", "PATCH namespaces/shop/pods/p",
		"PATCH namespaces/shop/pods/p", "PATCH namespaces/shop/pods/p/status")
}

func TestARejectedSampleIsSkippedOnlyInADirectoryWithAnother(t *testing.T) {
	samples := map[string]string{"dir/a.yaml": "{apiVersion: v1, kind: Pod, metadata: {name: a}}"}
	s := &server{codes: map[string]int{"a": http.StatusUnprocessableEntity}}
	_, err := applyInitial(t, "dir", samples, s)
	fake.CheckInputError(t, err, "none of the initial objects is usable")
	samples["dir/b.yaml"] = "{apiVersion: v1, kind: Pod, metadata: {name: b}}"
	if in, err := applyInitial(t, "dir", samples, s); err != nil || len(in.input.Skipped) != 1 {
		t.Errorf("%v, %v", err, in.input.Skipped)
	}
	_, err = applyInitial(t, "dir/a.yaml", samples, s)
	fake.CheckInputError(t, err, "a.yaml:1: rejected")
}

func TestADefinitionIsAwaitedInItsServedVersions(t *testing.T) {
	for spec, want := range map[string]string{
		"versions: [{name: v1, served: true}, {name: v2, served: false}]": "v1",
		"version: v1alpha1": "v1alpha1",
	} {
		got := servedResources(fake.Object("{spec: {group: example.dev, names: {plural: tasks}, %s}}", spec))
		if len(got) != 1 || got[0].String() != "example.dev/"+want+", Resource=tasks" {
			t.Errorf("%s: %v", spec, got)
		}
	}
}
