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
	"stopgap.dev/sandbox/internal/run/manifest"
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

func expectLines(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func expectEqual[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %#v, want %#v", what, got, want)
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
	attempt Attempt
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
apiVersion: v1
kind: ConfigMap
metadata: {name: a}
data: {unset: null}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: b}
data: {count: "${cel: string(size(objects))}"}
`}

func newFixture(t *testing.T, steps string, isReference bool) *fixture {
	_, input := fake.Input(t, "campaign {"+steps+"}", files)
	planned, err := planner.Plan(input.Workload)
	fake.Check(t, err)
	f := &fixture{server: server{codes: map[string]int{}}}
	f.Progress = NewProgress(planned, RunConfig{
		State:       &f.state,
		Clock:       &f.clock,
		Horizon:     time.Minute,
		IsReference: isReference,
		API:         f.server.send,
		Recorder:    f,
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
	f.ApplyEarly(&f.attempt, 9, func() {})
	expectLines(t, "requests", f.requests,
		"PATCH namespaces/shop/configmaps/a", "PATCH namespaces/shop/configmaps/b",
		"PATCH namespaces/other/pods/p", "PATCH namespaces/other/pods/p/status",
		"PATCH namespaces/shop/pods/p/status",
		"DELETE namespaces/old")
	if got := f.bodies[0]; strings.Contains(got, "unset") {
		t.Errorf("first body: got %s, want it without the null field", got)
	}
	if got, want := f.bodies[1], `"count":"0"`; !strings.Contains(got, want) {
		t.Errorf("second body: got %s, want it to contain %s", got, want)
	}
	expectEqual(t, "steps left", f.Left(), 0)
	expectEqual(t, "WasEarly", f.attempt.WasEarly, true)
	expectEqual(t, "IsDeletion(3)", f.steps.IsDeletion(3), false)
	expectEqual(t, "IsDeletion(4)", f.steps.IsDeletion(4), true)
}

// A step's request may call the controller's webhook, and the controller may then trigger an early step.
func TestAStepThatIsUnderWayIsNotAppliedAgain(t *testing.T) {
	f := newFixture(t, `steps {apply: "two.yaml"} steps {delete: "pod/p"}`, false)
	hasTriggered := false
	f.config.API = func(method, uri, contentType string, body []byte) (int, []byte, error) {
		if !hasTriggered {
			hasTriggered = true
			f.ApplyMissed(&f.attempt, 1, func() {})
		}
		return f.server.send(method, uri, contentType, body)
	}
	f.Continue()
	f.ApplyDue()
	expectLines(t, "requests", f.requests, "PATCH namespaces/shop/configmaps/a", "PATCH namespaces/shop/configmaps/b")
	expectEqual(t, "steps left", f.Left(), 1)
	expectEqual(t, "obstacle of the early step", f.attempt.Obstacle, "the user was already applying it")
}

func TestAnUnknownKindIsReportedBeforeAnyRun(t *testing.T) {
	_, input := fake.Input(t, `campaign {steps {delete: "unserved/a"}}`, nil)
	_, err := planner.Plan(input.Workload)
	fake.CheckInputError(t, err, "delete unserved/a: unknown kind")
}

func TestAStepContinuesAtTheRequestThatFailed(t *testing.T) {
	f := newFixture(t, `steps {apply: "two.yaml"}`, true)
	expectEqual(t, "ApplyDue before a convergence point", f.ApplyDue(), false)
	f.Continue()
	f.codes["b"] = http.StatusInternalServerError
	expectEqual(t, "first ApplyDue while the webhook is down", f.ApplyDue(), true)
	expectEqual(t, "second ApplyDue while the webhook is down", f.ApplyDue(), false)
	expectEqual(t, "IsOverdue while the webhook is down", f.IsOverdue(), true)
	if got, want := f.Obstacle(), "webhook"; !strings.Contains(got, want) {
		t.Errorf("obstacle: got %q, want it to contain %q", got, want)
	}
	if f.failure != nil {
		t.Errorf("failure: got %v, want none", f.failure)
	}

	clear(f.codes)
	expectEqual(t, "ApplyDue afterwards", f.ApplyDue(), true)
	expectEqual(t, "IsOverdue afterwards", f.IsOverdue(), false)
	expectEqual(t, "obstacle afterwards", f.Obstacle(), "")
	expectLines(t, "history", f.history, "0 -> 0.1", "0 -> 1.0")
}

func TestARejectedStepIsAnInputErrorOnlyInTheReferenceRun(t *testing.T) {
	for _, isReference := range []bool{false, true} {
		f := newFixture(t, `steps {apply: "two.yaml"}`, isReference)
		f.codes["a"] = http.StatusUnprocessableEntity
		f.Continue()
		with := fmt.Sprint(" with IsReference=", isReference)
		expectEqual(t, "ApplyDue"+with, f.ApplyDue(), false)
		expectEqual(t, "obstacle"+with, f.Obstacle(), "rejected")
		if (f.failure != nil) != isReference {
			t.Errorf("failure%s: got %v, want one only in the reference run", with, f.failure)
		}
	}
}

func TestOnlyAnEarlyDeletionWaitsForItsObject(t *testing.T) {
	f := newFixture(t, `steps {delete: "pod/p"}`, false)
	f.codes["p"] = http.StatusNotFound
	f.ApplyEarly(&f.attempt, 1, nil)
	expectEqual(t, "steps left after an early deletion", f.Left(), 1)
	f.Continue()
	expectEqual(t, "ApplyDue after a convergence point", f.ApplyDue(), true)
	expectEqual(t, "steps left after a convergence point", f.Left(), 0)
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
		{step: `patch {object: "pod/p" merge: '{"spec":{}}'}`, object: pod, waits: true},
		{step: `patch {object: "pod/q" merge: '{"spec":{}}'}`, object: pod, waits: false},
		{step: `patch {object: "pod/q" merge: '{"spec":{}}'}`, object: namespace, waits: true},
		{step: `patch {object: "pod/p" merge: '{"metadata":{"finalizers":null}}'}`, object: pod, waits: false},
		{step: `delete: "pod/p"`, object: pod, waits: false},
	} {
		f := newFixture(t, "steps {"+c.step+"}", false)
		f.objects = append(f.objects, c.object)
		f.Continue()
		name := fmt.Sprintf("%s with a terminating %s", c.step, c.object.GetKind())
		expectEqual(t, "ApplyDue of "+name, f.ApplyDue(), !c.waits)
		const obstacle = "still terminating, with finalizers [f]"
		if got := strings.Contains(f.Obstacle(), obstacle); got != c.waits {
			t.Errorf("%s: the obstacle %q contains %q: got %t, want %t", name, f.Obstacle(), obstacle, got, c.waits)
		}
	}
}

func TestAnAdvanceDelaysTheNextStep(t *testing.T) {
	for isReal, wait := range map[bool]time.Duration{false: time.Hour, true: time.Minute} {
		f := newFixture(t, `steps {advance: "1h"} steps {delete: "pod/p"}`, false)
		f.clock.IsReal = isReal
		f.ApplyEarly(&f.attempt, 2, func() {})
		f.clock.Elapsed = wait - time.Millisecond
		f.ApplyDue()
		expectLines(t, "history just before "+wait.String(), f.history, "saved 1")
		f.clock.Elapsed = wait
		f.ApplyDue()
		expectLines(t, "history after "+wait.String(), f.history, "saved 1", "1 -> 2.0")
	}
}

func TestMissedStepsThatMustWaitFollowTheNextConvergencePoint(t *testing.T) {
	f := newFixture(t, `steps {advance: "1h"} steps {delete: "pod/p"}`, false)
	f.Continue()
	f.ApplyMissed(&f.attempt, 2, func() {})
	expectEqual(t, "WasEarly of a step that was due", f.attempt.WasEarly, false)
	f.clock.Elapsed = time.Hour
	expectEqual(t, "ApplyDue after the advance", f.ApplyDue(), false)
	expectEqual(t, "steps left", f.Left(), 1)
}

func TestUndoRestoresFieldsOrDeletesANewObject(t *testing.T) {
	const secret = `
kind: Secret
metadata: {name: s, namespace: shop, resourceVersion: %q}
data: {%s}`
	before, after := fake.Object(secret, "1", "a: old"), fake.Object(secret, "2", "a: new, b: new")
	var s server
	for _, change := range []invariant.Change{{Before: before, After: after}, {After: after}} {
		q, err := Undo(fake.Kinds{}, change)
		fake.Check(t, err)
		q.Send(s.send)
	}
	expectLines(t, "requests", s.requests, "PATCH namespaces/shop/secrets/s", "DELETE namespaces/shop/secrets/s")
	expectLines(t, "patch", s.bodies[:1], `{"data":{"a":"old","b":null}}`)
}

func applyInitial(t *testing.T, path string, files map[string]string, s *server) (*Initial, error) {
	_, input := fake.Input(t, fmt.Sprintf("campaign {apply: %q}", path), files)
	in := planner.NewInitial(s.send, input)
	fake.Check(t, in.Add(manifest.WithNamespaces(input.Objects, planner.Namespace)))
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
apiVersion: v1
kind: Pod
metadata: {name: p}
status: {phase: Running}
---
apiVersion: admissionregistration.k8s.io/v1
kind: Policy
metadata: {name: w}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: a}
`}, s)
	fake.Check(t, err)
	clear(s.codes)
	for _, q := range in.Late() {
		fake.Check(t, in.Apply(q))
	}
	expectLines(t, "requests", s.requests,
		"PATCH namespaces/default", "PATCH namespaces/kube-system", "PATCH namespaces/shop",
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
		t.Errorf("with a usable sample: got the error %v and skipped %v, want no error and one skipped",
			err, in.input.Skipped)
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
		if want := "example.dev/" + want + ", Resource=tasks"; len(got) != 1 || got[0].String() != want {
			t.Errorf("resources for %q: got %v, want only %s", spec, got, want)
		}
	}
}
