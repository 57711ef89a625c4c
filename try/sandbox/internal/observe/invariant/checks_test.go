package invariant

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/testing/fake"
)

func TestEachObjectAndEachConjunctHasItsOwnViolation(t *testing.T) {
	all, err := Compile("invariant", []string{
		`Pod: object.phase == "a" && objects.exists(o, o.phase == "b") && object.phase != "c"`})
	fake.Check(t, err)
	var state State
	for _, phase := range []string{"a", "b", "c"} {
		pod := objectOf("Pod", phase)
		pod.SetName(phase)
		state.Objects = append(state.Objects, pod)
	}
	var got []string
	for _, one := range violations(all, state) {
		got = append(got, one.Object+" "+one.Values)
	}
	want := []string{"Pod/b part 1 of 3 does not hold", "Pod/c part 1 of 3 does not hold", "Pod/c part 3 of 3 does not hold"}
	if !slices.Equal(got, want) {
		t.Error(got)
	}
}

func TestEachKindOfCheckAppliesAtItsOwnPoints(t *testing.T) {
	campaign, _ := fake.Input(t, `campaign {
		invariant: "Pod: object.phase == 'a'" converged_invariant: "false" focus: "Job: true"
		steps {expect: "true"} steps {advance: "1s"} steps {expect: "true"} steps {expect: "false"}}`, nil)
	c, err := NewChecks(campaign, fake.Kinds{})
	fake.Check(t, err)
	pod := objectOf("Pod", "b")
	state := State{Objects: []*unstructured.Unstructured{pod}, Changes: []Change{{After: pod}}}
	w, point := &protocol.WriteRecord{}, &protocol.Converged{}
	c.CheckWrite(w, state)
	c.CheckConverged(point, state)
	if len(w.Violations) != 1 || !w.OutOfFocus || len(point.Violations) != 2 {
		t.Error(w, point)
	}
	if len(c.StepExpectations[0]) != 1 || len(c.StepExpectations[1]) != 2 {
		t.Error(c.StepExpectations)
	}
	_, err = NewChecks(&protocol.Campaign{Focus: []string{"Unserved: true"}}, fake.Kinds{})
	fake.CheckInputError(t, err, `invalid focus "Unserved: true"`)
}
