package facts

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"
)

func TestCannotHaveStatus(t *testing.T) {
	for text, want := range map[string]bool{
		"{properties: {spec: {}}}":                                             true,
		"{properties: {status: {type: object}}}":                               true,
		"{properties: {status: {properties: {phase: {}}}}}":                    false,
		"{properties: {status: {x-kubernetes-preserve-unknown-fields: true}}}": false,
		"{x-kubernetes-preserve-unknown-fields: true}":                         false,
		"null": false,
	} {
		crd := &unstructured.Unstructured{}
		manifest := `
kind: CustomResourceDefinition
spec:
  group: a.dev
  names: {kind: App}
  versions: [{name: v1, schema: {openAPIV3Schema: ` + text + `}}]`
		if err := yaml.Unmarshal([]byte(manifest), &crd.Object); err != nil {
			t.Fatal(err)
		}
		kind := schema.GroupVersionKind{Group: "a.dev", Version: "v1", Kind: "App"}
		if got := CannotHaveStatus(kind, []*unstructured.Unstructured{crd}); got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
