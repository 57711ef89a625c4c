package health

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/protocol"
)

// expectMessage compares a message with one in text format.
func expectMessage(t *testing.T, name string, got proto.Message, want string) {
	t.Helper()
	wanted := got.ProtoReflect().New().Interface()
	if err := prototext.Unmarshal([]byte(want), wanted); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	if !proto.Equal(got, wanted) {
		t.Errorf("%s:\n got %v\nwant %v", name, got, wanted)
	}
}

// play executes the events that a script names, and returns the facts.
func play(script string) *protocol.Observations {
	e := NewErrors()
	log := func(format string) func() {
		return func() { e.Logged(fmt.Sprintf(format, e.now)) }
	}
	write := func(by protocol.WriteRecord_Writer, verb, kind string, code int32) func() {
		return func() { e.Wrote(&protocol.WriteRecord{By: by, Verb: verb, Kind: kind, Code: code}, code < 400) }
	}
	access := func(version string, a Access) func() {
		a.Resource = schema.GroupVersionResource{Group: "a.dev", Version: version, Resource: "things"}
		return func() { e.Accessed(a) }
	}
	respond := func(code int, message string) func() {
		return func() {
			const status = `{"apiVersion": "v1", "kind": "Status", "message": %q}`
			e.Responded("get pods", code, fmt.Appendf(nil, status, message))
		}
	}
	events := map[string]func(){
		"tick":        func() { e.Advance(time.Nanosecond) },
		"recovered":   log("reconcile failed: panic: at %d [recovered]"),
		"panic":       log("\x1b[31mpanic: at %d"),
		"error":       log("ERROR %d"),
		"conflict":    log("ERROR %d conflict"),
		"no-watch":    log("%d if kind is a CRD, it should be installed"),
		"own":         write(protocol.WriteRecord_CONTROLLER, "update", "Job", 200),
		"failed":      write(protocol.WriteRecord_CONTROLLER, "create", "CustomResourceDefinition", 500),
		"crd":         write(protocol.WriteRecord_CONTROLLER, "create", "CustomResourceDefinition", 201),
		"apply":       write(protocol.WriteRecord_USER, "apply", "Job", 200),
		"delete":      write(protocol.WriteRecord_USER, "delete", "Job", 200),
		"periodic":    e.Repeated,
		"list":        access("v1", Access{}),
		"watch":       access("v1", Access{Needed: true}),
		"served-beta": access("v1beta1", Access{Served: true}),
		"denied":      respond(403, "cannot get resource"),
		"quota":       respond(403, "exceeded quota"),
		"invalid":     respond(422, "invalid"),
		"allowed":     respond(200, ""),
		"block":       func() { e.SetBlockedWrites([]*protocol.BlockedWrite{{Kind: "Pod"}}) },
		"unblock":     func() { e.SetBlockedWrites(nil) },
	}
	for name := range strings.FieldsSeq(script) {
		events[name]()
	}
	return e.Observations()
}

func TestErrorsAreRecordedUntilTheyAreResolved(t *testing.T) {
	const things = `resource: "things" group_version: "a.dev/v1"`
	for script, want := range map[string]string{
		"recovered":            `panics: "reconcile failed: panic: at 0 [recovered]"`,
		"panic recovered":      `panics: "panic: at 0"`,
		"panic tick panic own": `panics: "panic: at 1"`,

		"no-watch own failed": `failed_watch: "0 if kind is a CRD, it should be installed"`,
		"no-watch crd":        ``,

		"watch own":              `unserved_apis {` + things + `}`,
		"list tick list":         `unserved_apis {` + things + ` plain_lists {count: 2 times_ns: [0, 1]}}`,
		"watch list served-beta": ``,

		"tick denied tick invalid tick quota": `refused_requests {
			request: "get pods" message: "cannot get resource" first_ns: 1 last_ns: 2}`,
		"denied allowed quota": ``,

		"block":                `blocked_writes {kind: "Pod"}`,
		"block delete unblock": `blocked_writes_at_deletion {kind: "Pod"}`,
		"block unblock delete": ``,
	} {
		expectMessage(t, script, play(script), want)
	}
}

func TestAChangeEndsAStreak(t *testing.T) {
	for script, want := range map[string]string{
		"error error tick failed error": `streaks {count: 3 times_ns: [0, 1]}`,
		"error periodic error":          `streaks {count: 2 times_ns: 0}`,
		"error delete":                  `streaks {count: 1 times_ns: 0 end: DELETION}`,
		"error apply error":             `streaks {count: 1 times_ns: 0 end: CHANGE} streaks {count: 1 times_ns: 0}`,
		"own error":                     `streaks {count: 1 times_ns: 0 controller_has_worked: true}`,
		"conflict periodic":             `streaks {count: 1 times_ns: 0 end: CHANGE}`,
	} {
		expectMessage(t, script, &protocol.LoggedError{Streaks: play(script).LoggedErrors[0].Streaks}, want)
	}
}

func TestTheFirstAndTheLastLineAreKept(t *testing.T) {
	got := play("error tick error")
	expectMessage(t, "first", got.LoggedErrors[0].First, `text: "ERROR 0"`)
	expectMessage(t, "last", got.LastError, `text: "ERROR 1"`)
}

func TestTheCauseOfALongLineIsKept(t *testing.T) {
	context := strings.Repeat("x", lineBytesMax)
	for _, format := range []string{
		`{"level":"error","object":"%s","error":"no \"db\"","stacktrace":"main"}`,
		"ERROR\tReconciler error\t" + `{"object": "%s", "error": "no \"db\""}`,
		`E0101 "Reconciler error" object="%s" err="no \"db\""`,
	} {
		got := parseErrorLine(fmt.Sprintf(format, context))
		if want := `no "db"`; got.Cause != want {
			t.Errorf("cause in %s: got %q, want %q", format, got.Cause, want)
		}
		if len(got.Text) != lineBytesMax {
			t.Errorf("bytes kept of %s: got %d, want %d", format, len(got.Text), lineBytesMax)
		}
	}
}

func TestALongLineKeepsBothEnds(t *testing.T) {
	got := clip("Traceback " + strings.Repeat("x", lineBytesMax) + " IndexError")
	if !strings.HasPrefix(got, "Traceback x") || !strings.HasSuffix(got, "x IndexError") {
		t.Errorf(`clipped line: got %q, want "Traceback x...x IndexError"`, got)
	}
}

func TestTheFirstLogLevelDecides(t *testing.T) {
	for line, want := range map[string]bool{
		"ERRO[0000] no database":      true,
		"3:04PM ERR no database":      true,
		"CRITICAL:root:no database":   true,
		"fail: Operator[0]":           true,
		`{"level":50}`:                true,
		`{"levelname": "ERROR"}`:      true,
		"ERROR cannot set level=info": true,

		"INFO applied logLevel=error":         false,
		`{"level":"info","severity":"error"}`: false,
		"I0101 no ERROR found":                false,
		"INFO no error, no panic":             false,
	} {
		if got := NewErrors().Logged(line); got != want {
			t.Errorf("%q is an error: got %t, want %t", line, got, want)
		}
	}
}

func TestALineHasTheTopicOfTheAPIErrorThatItQuotes(t *testing.T) {
	for line, want := range map[string]protocol.ErrorLine_Topic{
		"NotFound: the server could not find the requested resource": protocol.ErrorLine_UNSERVED_API,
		"the object has been modified":                               protocol.ErrorLine_CONFLICT,
		`secrets "a" already exists`:                                 protocol.ErrorLine_EXISTENCE,
		"connection refused":                                         protocol.ErrorLine_OTHER,
	} {
		if got := topicOf(line); got != want {
			t.Errorf("topic of %q: got %v, want %v", line, got, want)
		}
	}
}

func TestViewsOfObjects(t *testing.T) {
	isGiven := func(o *unstructured.Unstructured) bool { return o.GetName() == "given" }
	for _, test := range []struct{ manifest, want string }{
		{
			manifest: `{apiVersion: v1, kind: Secret}`,
			want:     ``,
		},
		{
			manifest: `{apiVersion: v1, kind: Secret, metadata: {ownerReferences: [{uid: o}]}}`,
			want:     `objects {kind: "Secret" owner_uids: "o"}`,
		},
		{
			manifest: `{apiVersion: v1, kind: Secret, metadata: {name: given}}`,
			want:     `objects {kind: "Secret" name: "given" is_given: true}`,
		},
		{
			manifest: `
apiVersion: apps/v1
kind: ReplicaSet
spec: {replicas: 0, template: {spec: {serviceAccountName: gone}}}`,
			want: ``,
		},
		{
			manifest: `
apiVersion: v1
kind: Pod
metadata: {uid: p}
spec: {volumes: [{name: v, secret: {secretName: s}}], containers: [{volumeMounts: [{name: v}]}]}
status: {phase: Pending}`,
			want: `objects {
				uid: "p" kind: "Pod"
				obstacle {kind: POD_NOT_STARTED message: "the Secret s does not exist"}}`,
		},
		{
			manifest: `
apiVersion: example.dev/v1
kind: App
metadata: {uid: u, namespace: shop, name: a, generation: 2}`,
			want: `objects {
				uid: "u" kind: "App" namespace: "shop" name: "a" generation: 2 is_custom: true}`,
		},
		{
			manifest: `
apiVersion: example.dev/v1
kind: App
metadata: {deletionTimestamp: "2026-01-01T00:00:00Z", finalizers: [f]}`,
			want: `objects {kind: "App" is_custom: true is_terminating: true finalizers: "f"}`,
		},
		{
			manifest: `
apiVersion: example.dev/v1
kind: App
metadata: {name: given}
spec: {size: 1}
status:
  phase: Up
  conditions: [{type: Ready, status: true, reason: R, message: M, observedGeneration: 1}, {}, 1]`,
			want: `objects {
				kind: "App" name: "given" is_custom: true is_given: true
				spec: '{"size":1}' status: '{"phase":"Up"}'
				conditions {type: "Ready" status: "true" reason: "R" message: "M" observed_generation: 1}}`,
		},
	} {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(test.manifest), o); err != nil {
			t.Fatalf("%s: %v", test.manifest, err)
		}
		views := ViewsOf([]*unstructured.Unstructured{o}, nil, isGiven)
		expectMessage(t, test.manifest, &protocol.ClusterView{Objects: views}, test.want)
	}
}

func TestARejectedWriteNamesTheOwnersOfItsObject(t *testing.T) {
	act := &controllers.Act{Kind: "Pod", Body: []byte(`{"metadata": {"ownerReferences": [{"uid": "o"}]}}`)}
	expectMessage(t, "rejected", RejectedWrite(act, "no image"), `kind: "Pod" message: "no image" owner_uids: "o"`)
	expectMessage(t, "discarded", DiscardedWrite(act), `kind: "Pod" is_discarded: true`)
}
