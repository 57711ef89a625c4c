package invariant

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/testing/fake"
)

func TestAKindOrAnExternalKeyThatNeverExistsIsAnAbsentPremise(t *testing.T) {
	type fields = map[string]any
	state := State{
		Objects: []*unstructured.Unstructured{objectOf("Pod", "a")},
		Created: []*unstructured.Unstructured{objectOf("Job", "a")},
		ExternalState: func() any {
			return fields{"api": fields{"/users": fields{"1": fields{"name": "ann", "roles": []any{"reader"}}}}}
		},
	}
	const users = `externalState.api["/users"]`
	for text, want := range map[string][]string{
		`Pod: true`: nil,
		`Job: true`: {"Job"},
		`objects.all(o, o.kind != "Job" || "Pod" == o.kind)`:                                   {"Job"},
		`created.filter(o, true).all(o, o.kind in ["Job", "Jbo"])`:                             {"created Jbo"},
		`objects.all(o, o.?owners.orValue([]).all(o, o.kind == "Job"))`:                        nil,
		users + `.all(id, user, user.name == "ann" && !("admin" in user.roles))`:               nil,
		users + `.all(id, !has(` + users + `[id].nmae))`:                                       {users + "[*].nmae"},
		`!("/user" in externalState.api)`:                                                      {`externalState.api["/user"]`},
		`externalState.api[?"/user"].orValue({}).all(id, user, user.name != "")`:               {`externalState.api["/user"]`, `externalState.api["/user"][*].name`},
		`[{"api": {}}].all(externalState, !has(externalState.other))`:                          nil,
		`externalState.?files.orValue({}).size() == 0 || objects.exists(o, o.kind == o.phase)`: {"externalState.files"},
	} {
		c, err := NewChecks(&protocol.Campaign{Invariant: []string{text}}, fake.Kinds{})
		fake.Check(t, err)
		var premises Premises
		w := &protocol.WriteRecord{}
		c.CheckWrite(w, state, &premises)
		c.CheckWrite(&protocol.WriteRecord{}, State{ExternalState: func() any { return fields{} }}, &premises)
		var absent []string
		for _, one := range c.Describe(premises) {
			if !one.HasExisted {
				absent = append(absent, one.Subject)
			}
		}
		if !slices.Equal(absent, want) || len(w.Violations) > 0 {
			t.Errorf("%s: got the absent premises %q and the violations %v, want %q and none", text, absent, w.Violations, want)
		}
	}
}

func TestOnlyAnExpressionThatNamesTheCreatedObjectsNeedsThem(t *testing.T) {
	for text, want := range map[string]bool{`created.size() < 2`: true, `objects.all(o, o.created == "created")`: false} {
		c, err := NewChecks(&protocol.Campaign{Expect: []string{text}}, fake.Kinds{})
		fake.Check(t, err)
		if got := c.ReadCreated(); got != want {
			t.Errorf("ReadCreated for %s: got %v, want %v", text, got, want)
		}
	}
	if _, err := NewTemplate([]byte(`{"a":"${cel: created[0].kind}"}`)); err == nil {
		t.Error("a step that reads `created`: got no error, want one")
	}
}
