package edits

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func parsed(t *testing.T, text string) (value map[string]any) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

func TestEachFieldGetsOnlyMeaningfulValues(t *testing.T) {
	for _, c := range []struct{ spec, properties, want string }{
		{"{tls: true}", "{}", "spec.tls=false"},
		{"{}", "{tls: {type: boolean, default: true}}", "spec.tls=false"},
		{"{replicas: 3}", "{}", "spec.replicas=4"},
		{"{replicas: 3}", "{replicas: {maximum: 3}}", "spec.replicas=2 spec.replicas=null"},
		{"{port: 80, name: a}", "{}", ""},
		{"{mode: a}", "{mode: {enum: [a, b, ''], default: a}}", `spec.mode="b"`},
		{"{image: 'db:1', initImage: 'db@sha256:1'}", "{}", `spec.image="db:1-derived"`},
		{"{image: db}", "{}", `spec.image="db-derived"`},
		{"{}", "{vars: {items: {properties: {name: {}, value: {}, valueFrom: {}}}}}", `spec.vars=[{"name":"DERIVED","value":"1"}]`},
		{"{}", "{resources: {properties: {limits: {}, requests: {}}}}", `spec.resources={"requests":{"cpu":"17m"}}`},
		{"{}", "{labels: {additionalProperties: {type: string}}}", `spec.labels.derived="1"`},
		{"{}", "{nodeSelector: {additionalProperties: {type: string}}}", ""},
		{"{}", "{minReadySeconds: {type: integer}}", "spec.minReadySeconds=2"},
		{"{}", "{cache: {properties: {size: {type: integer}}}}", "spec.cache.size=2"},
		{"{}", "{cache: {required: [image], properties: {size: {type: integer}}}}", ""},
	} {
		spec := parsed(t, c.spec)
		var got []string
		for _, edit := range Derive([]Sample{{Spec: spec, Schema: Schema{"properties": parsed(t, c.properties)}}}) {
			got = append(got, edit.Field+"="+edit.Value)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s with %s: got %q, want %q", c.spec, c.properties, got, c.want)
		}
	}
}

func TestTheKindsOfEditTakeTurns(t *testing.T) {
	var got []string
	for _, edit := range Derive([]Sample{{Spec: parsed(t, "{a: {size: 1}, b: {size: 1, members: 1}, tls: true}")}}) {
		got = append(got, edit.Patch)
	}
	want := []string{
		`{"spec":{"a":{"size":2}}}`, `{"spec":{"tls":false}}`, `{"spec":{"b":{"members":2}}}`, `{"spec":{"b":{"size":2}}}`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestADescriptionOrARuleMarksAFieldOfTheCreation(t *testing.T) {
	schema := Schema(parsed(t, `
properties:
  class: {x-kubernetes-validations: [{rule: self == oldSelf}]}
  size: {description: The number of members. It can be changed., x-kubernetes-validations: [{rule: self >= oldSelf}]}
  storage: {properties: {seed: {description: Used only when the cluster is created.}}}`))
	if got := schema.CreationFields("spec"); !slices.Equal(got, []string{"spec.class", "spec.storage.seed"}) {
		t.Errorf("got %q", got)
	}
}

func TestAnInnerPartIsRemovedFirst(t *testing.T) {
	schema := Schema(parsed(t, "properties: {a: {}, b: {properties: {scaler: {}}}}"))
	edits := Derive([]Sample{{Spec: parsed(t, "{a: x, b: {scaler: {}}}"), Schema: schema}})
	if got := edits[0].Patch; got != `{"spec":{"b":{"scaler":null}}}` {
		t.Errorf("got %s first", got)
	}
}
