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
		Changes: []Change{{objectOf("Edited", "a"), edited}, {nil, created}, {objectOf("Removed", "a"), nil}},
	}
	for text, want := range map[string][3]bool{ // Check, Require and Selects
		`Edited: oldObject.phase == "a" && object.phase == "b"`: {true, true, true},
		`Edited: oldObject == object`:                           {false, false, false},
		`Edited: object.misspelt`:                               {false, false, true},
		`Created: oldObject == null`:                            {true, true, true},
		`Same: oldObject == object`:                             {true, true, false},
		`Removed: object.phase == "a"`:                          {true, false, true},
		`external == "rows"`:                                    {true, true, true},
		`external == ""`:                                        {false, false, false},
	} {
		all, err := Compile("--flag", []string{text})
		if err != nil {
			t.Fatal(err)
		}
		if got := [3]bool{all[0].Check(state).Holds, all[0].Require(state).Holds, all[0].Selects(state)}; got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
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
	if err != nil || string(got) != `{"a":["x\"y"],`+literals {
		t.Errorf("got %s, %v", got, err)
	}
	if _, err := template.Expand(State{}); err == nil {
		t.Error("a missing object must be an error")
	}
	if _, err := NewTemplate([]byte(`{"a":"${cel: 1}"}`)); err == nil {
		t.Error("a number must be an error")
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
