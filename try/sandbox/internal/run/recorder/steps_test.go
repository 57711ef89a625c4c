package recorder

import (
	"net/http"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/testing/fake"
)

func secret(metadata, data string) objectsByName {
	return objectsByName{"shop/a": fake.Object(`
kind: Secret
metadata: {name: a, namespace: shop, %s}
data: {%s}`, metadata, data)}
}

func TestAWriteBecomesTheStepWithItsEffect(t *testing.T) {
	const terminating = `deletionTimestamp: "2027-01-01T00:00:00Z", finalizers: [f]`
	for name, c := range map[string]struct {
		method        string
		before, after objectsByName
		want          string
	}{
		"update": {
			method: http.MethodPut,
			before: secret(`resourceVersion: "1"`, "a: b"),
			after:  secret(`resourceVersion: "2"`, "a: c"),
			want:   `{"data":{"a":"c"}}`,
		},
		"no-op": {
			method: http.MethodPut,
			before: secret(`resourceVersion: "1"`, "a: b"),
			after:  secret(`resourceVersion: "2"`, "a: b"),
			want:   "",
		},
		"deletion": {
			method: http.MethodDelete,
			before: secret("", ""),
			want:   "Secret/shop/a",
		},
		"pending deletion": {
			method: http.MethodDelete,
			before: secret("", ""),
			after:  secret(terminating, ""),
			want:   "Secret/shop/a",
		},
		"repeated deletion": {
			method: http.MethodDelete,
			before: secret(terminating, ""),
			after:  secret(terminating, ""),
			want:   "",
		},
		"last finalizer": {
			method: http.MethodPatch,
			before: secret(terminating, ""),
			want:   `{"metadata":{"finalizers":null}}`,
		},
	} {
		w := write{
			method: c.method,
			kind:   schema.GroupKind{Kind: "Secret"},
			before: c.before,
			after:  c.after,
			uids:   uidExpressions(nil),
		}
		got := ""
		for _, change := range w.changes() {
			got += change.GetStep().GetDelete() + change.GetStep().GetPatch().GetMerge()
		}
		if got != c.want {
			t.Errorf("step for the %s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestACreationKeepsWhatTheClientSentWithExpressionsForUIDs(t *testing.T) {
	owner := fake.Object("{kind: Pod, metadata: {name: p, uid: uid-of-p}}")
	w := write{
		body:  []byte(`{"metadata":{"generateName":"a","ownerReferences":[{"uid":"uid-of-p"}]},"status":{}}`),
		after: secret("uid: new", "defaulted: x"),
		uids:  uidExpressions([]*unstructured.Unstructured{owner}),
	}
	change := w.changes()[0]
	if !change.NeedsStep {
		t.Error("NeedsStep: got false, want true")
	}
	for text, want := range map[string]bool{
		"kind: Secret": true, "name: a": true, "${cel:": true,
		"uid-of-p": false, "defaulted": false, "status": false,
	} {
		if got := strings.Contains(change.GetCreated(), text); got != want {
			t.Errorf("the manifest contains %q: got %t, want %t\n%s", text, got, want, change.GetCreated())
		}
	}
}

func TestADeletionKeepsItsPropagationPolicy(t *testing.T) {
	for finalizer, want := range map[string]string{"orphan": "orphan", "foregroundDeletion": "foreground", "example.dev/a": ""} {
		w := write{
			method: http.MethodDelete,
			before: secret("", ""),
			after:  secret(`deletionTimestamp: "2027-01-01T00:00:00Z", finalizers: [`+finalizer+"]", ""),
		}
		if got := w.changes()[0].GetStep().GetPropagation(); got != want {
			t.Errorf("propagation with the finalizer %s: got %q, want %q", finalizer, got, want)
		}
	}
}
