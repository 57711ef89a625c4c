package controllers

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestADisabledControllerDoesNothing(t *testing.T) {
	for name, replicaSets := range map[string]int{"replicaset-controller": 1, "replicaset": 1, Manager: 0} {
		s := newStore(t, web)
		s.options.Disabled, _ = Select(name)
		s.settle()
		s.expectCount("ReplicaSets without "+name, "ReplicaSet/", replicaSets)
		s.expectCount("Pods without "+name, "Pod/", 0)
		s.expectCount("Nodes without "+name, "Node/", 3)
	}
	for _, name := range []string{"", "jobs"} {
		if _, err := Select(name); !strings.Contains(fmt.Sprint(err), "job-controller") {
			t.Errorf("Select(%q): got %v, want an error that lists job-controller", name, err)
		}
	}
}

func TestAControllerIsEitherImitatedOrRealOrOff(t *testing.T) {
	setting, err := ParseSetting([]string{"real", "-job"})
	if err != nil {
		t.Fatal(err)
	}
	type versions struct{ isImitated, isReal bool }
	for c, want := range map[controller]versions{
		jobController:     {},
		cronJobController: {isReal: true},
		volumeBinder:      {isImitated: true},
	} {
		got := versions{
			isImitated: !setting.Disabled[c.name],
			isReal:     !slices.Contains(setting.Real, "-"+c.alias),
		}
		if got != want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, want)
		}
	}
}
