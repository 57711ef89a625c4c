package recorder

import (
	"net/http"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/cluster/upstream"
	"stopgap.dev/sandbox/internal/testing/fake"
)

func secret(metadata, data string) objectsByName {
	return objectsByName{"shop/a": fake.Object("{kind: Secret, metadata: {name: a, namespace: shop, %s}, data: {%s}}", metadata, data)}
}

func TestAWriteBecomesTheStepWithItsEffect(t *testing.T) {
	const terminating = `deletionTimestamp: "2027-01-01T00:00:00Z", finalizers: [f]`
	for name, c := range map[string]struct {
		method        string
		before, after objectsByName
		want          string
	}{
		"update":            {http.MethodPut, secret(`resourceVersion: "1"`, "a: b"), secret(`resourceVersion: "2"`, "a: c"), `{"data":{"a":"c"}}`},
		"no-op":             {http.MethodPut, secret(`resourceVersion: "1"`, "a: b"), secret(`resourceVersion: "2"`, "a: b"), ""},
		"deletion":          {http.MethodDelete, secret("", ""), nil, "Secret/shop/a"},
		"pending deletion":  {http.MethodDelete, secret("", ""), secret(terminating, ""), "Secret/shop/a"},
		"repeated deletion": {http.MethodDelete, secret(terminating, ""), secret(terminating, ""), ""},
		"last finalizer":    {http.MethodPatch, secret(terminating, ""), nil, `{"metadata":{"finalizers":null}}`},
	} {
		got := ""
		for _, change := range (write{method: c.method, kind: schema.GroupKind{Kind: "Secret"}, before: c.before, after: c.after, uids: uidExpressions(nil)}).changes() {
			got += change.GetStep().GetDelete() + change.GetStep().GetPatch().GetMerge()
		}
		if got != c.want {
			t.Errorf("%s: %q", name, got)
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
	for text, want := range map[string]bool{"kind: Secret": true, "name: a": true, "${cel:": true, "uid-of-p": false, "defaulted": false, "status": false} {
		if strings.Contains(change.GetCreated(), text) != want || !change.NeedsStep {
			t.Errorf("%q: %v", text, change)
		}
	}
}

func TestBothWaysToOrphanDependentsAreRecognized(t *testing.T) {
	for options, want := range map[string]bool{`{"propagationPolicy":"Orphan"}`: true, `{"orphanDependents": true}`: true, `{"orphanDependents": false}`: false} {
		if q := (clientRequest{Request: &upstream.Request{Method: http.MethodDelete, Body: []byte(options)}}); q.isOrphaning() != want {
			t.Error(options)
		}
	}
}
