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
	want := []string{
		"Pod/b part 1 of 3 does not hold",
		"Pod/c part 1 of 3 does not hold",
		"Pod/c part 3 of 3 does not hold",
	}
	if !slices.Equal(got, want) {
		t.Errorf("violations:\n got %q\nwant %q", got, want)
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
	c.CheckWrite(w, state, &Premises{})
	c.CheckConverged(point, state, &Premises{})
	if len(w.Violations) != 1 {
		t.Errorf("violations at the write: got %v, want 1", w.Violations)
	}
	if !w.OutOfFocus {
		t.Error("OutOfFocus of the write: got false, want true")
	}
	if len(point.Violations) != 2 {
		t.Errorf("violations at convergence: got %v, want 2", point.Violations)
	}
	for step, want := range []int{1, 2} {
		if got := len(c.StepExpectations[step]); got != want {
			t.Errorf("expectations of step %d: got %d, want %d", step, got, want)
		}
	}
	_, err = NewChecks(&protocol.Campaign{Focus: []string{"Unserved: true"}}, fake.Kinds{})
	fake.CheckInputError(t, err, `invalid focus "Unserved: true"`)
}
