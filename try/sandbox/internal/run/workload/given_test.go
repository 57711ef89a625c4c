package workload

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/run/manifest"
)

func TestGivenObjectsAreThoseThatTheUserAppliesOrPatches(t *testing.T) {
	kind := schema.GroupVersionKind{Version: "v1", Kind: "Secret"}
	object := func(name, generateName string) *unstructured.Unstructured {
		o := &unstructured.Unstructured{}
		o.SetGroupVersionKind(kind)
		o.SetName(name)
		o.SetGenerateName(generateName)
		return o
	}
	initial := &Initial{requests: []*Request{
		{verb: applyVerb, kind: kind, name: "applied", source: &manifest.Manifest{}},
		{verb: applyVerb, kind: kind, name: "bundled", source: &manifest.Manifest{Source: manifest.InBundle}},
		{verb: createVerb, kind: kind, source: &manifest.Manifest{Object: object("", "run-")}},
	}}
	given := NewGiven(initial, Steps{{requests: []*Request{
		{verb: patchVerb, kind: kind, name: "patched"}, {verb: deleteVerb, kind: kind, name: "deleted"},
	}}})
	for name, want := range map[string]bool{
		"applied": true, "patched": true, "bundled": false, "deleted": false, "other": false,
	} {
		if got := given.Has(object(name, "")); got != want {
			t.Errorf("Has(%s): got %t, want %t", name, got, want)
		}
	}
	for prefix, want := range map[string]bool{"run-": true, "job-": false} {
		if got := given.Has(object(prefix+"x", prefix)); got != want {
			t.Errorf("Has with the generateName %s: got %t, want %t", prefix, got, want)
		}
	}
}
