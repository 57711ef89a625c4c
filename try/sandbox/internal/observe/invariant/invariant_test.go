package invariant

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

func objectOf(kind, phase string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{"kind": kind, "phase": phase}}
}

func TestExpressionsSeeTheWriteAndTheExternalState(t *testing.T) {
	edited, created := objectOf("Edited", "b"), objectOf("Created", "a")
	state := State{
		Objects: []*unstructured.Unstructured{edited, created, objectOf("Same", "a")}, External: "rows",
		Changes: []Change{
			{Before: objectOf("Edited", "a"), After: edited},
			{After: created},
			{Before: objectOf("Removed", "a")},
		},
	}
	type results struct{ check, require, selects bool }
	always := results{check: true, require: true, selects: true}
	for text, want := range map[string]results{
		`Edited: oldObject.phase == "a" && object.phase == "b"`: always,
		`Edited: oldObject == object`:                           {},
		`Edited: object.misspelt`:                               {selects: true},
		`Created: oldObject == null`:                            always,
		`Same: oldObject == object`:                             {check: true, require: true},
		`Removed: object.phase == "a"`:                          {check: true, selects: true},
		`external == "rows"`:                                    always,
		`external == ""`:                                        {},
	} {
		all, err := Compile("--flag", []string{text})
		if err != nil {
			t.Fatal(err)
		}
		got := results{
			check:   all[0].Check(state).Holds,
			require: all[0].Require(state).Holds,
			selects: all[0].Selects(state),
		}
		if got != want {
			t.Errorf("%s: got %+v, want %+v", text, got, want)
		}
	}
}

func TestTemplatesReplaceOnlyWholeStrings(t *testing.T) {
	const literals = `"b":"echo \"${cel: 1}","c":"${HOME}"}`
	template, err := NewTemplate([]byte(`{"a":["${cel: objects[0][\"phase\"]}"],` + literals))
	if err != nil {
		t.Fatal(err)
	}
	got, err := template.Expand(State{Objects: []*unstructured.Unstructured{objectOf("A", `x"y`)}})
	if want := `{"a":["x\"y"],` + literals; err != nil || string(got) != want {
		t.Errorf("Expand: got %s and error %v, want %s", got, err, want)
	}
	if _, err := template.Expand(State{}); err == nil {
		t.Error("Expand with a missing object: got nil, want an error")
	}
	if _, err := NewTemplate([]byte(`{"a":"${cel: 1}"}`)); err == nil {
		t.Error("NewTemplate with a number: got nil, want an error")
	}
}

type literalKinds struct{}

func (literalKinds) Named(name string) (*meta.RESTMapping, error) {
	return &meta.RESTMapping{GroupVersionKind: schema.ParseGroupKind(name).WithVersion("v1")}, nil
}

func TestAGroupSelectsAmongKindsWithOneName(t *testing.T) {
	custom, builtIn := objectOf("Role", "a"), objectOf("Role", "b")
	custom.SetAPIVersion("my-db.dev/v1")
	builtIn.SetAPIVersion("rbac.authorization.k8s.io/v1")
	state := State{Objects: []*unstructured.Unstructured{custom, builtIn}}
	for text, want := range map[string]bool{
		`Role.my-db.dev: object.phase == "a"`: true,
		`Role.my-db.dev: object.phase == "b"`: false,
		`Role.other.dev: true`:                false,
		`Role: object.phase == "a"`:           false,
	} {
		all, err := resolve(literalKinds{}, "expect", []string{text})
		if err != nil {
			t.Fatal(err)
		}
		if got := all[0].Require(state).Holds; got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
