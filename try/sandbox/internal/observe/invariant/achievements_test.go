package invariant

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/testing/fake"
)

func TestAnExpectationThatTheUserFulfilsIsNotAchieved(t *testing.T) {
	want := map[string]bool{
		"true":                        false,
		"Pod: true":                   false,
		"Pod: object.phase == 'new'":  false,
		"Pod: object.phase == 'done'": true,
	}
	for text, isAchieved := range want {
		expectations, err := Compile("expect", []string{text})
		fake.Check(t, err)
		with := func(phase string) State {
			return State{Objects: []*unstructured.Unstructured{objectOf("Pod", phase)}}
		}
		a := (&Checks{StepExpectations: map[int][]*Invariant{1: expectations}}).NewAchievements()
		a.Given(State{})
		a.Reached(State{})
		a.Given(with("new"))
		a.Reached(with("done"))
		a.Given(with("done"))
		a.Reached(with("done"))
		if got := a.Has(expectations[0]); got != isAchieved {
			t.Errorf("%q is achieved: got %v, want %v", text, got, isAchieved)
		}
	}
}
