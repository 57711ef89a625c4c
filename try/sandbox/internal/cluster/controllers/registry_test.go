package controllers

import (
	"fmt"
	"strings"
	"testing"
)

func TestADisabledControllerDoesNothing(t *testing.T) {
	for name, replicaSets := range map[string]int{"replicaset-controller": 1, "replicaset": 1, Manager: 0} {
		s := newStore(t, web)
		s.options.Disabled, _ = Select(name)
		if s.settle(); len(s.keys("ReplicaSet/")) != replicaSets || len(s.keys("Pod/")) > 0 || len(s.keys("Node/")) != 1 {
			t.Error(name, s.keys(""))
		}
	}
	for _, name := range []string{"", "jobs"} {
		if _, err := Select(name); !strings.Contains(fmt.Sprint(err), "job-controller") {
			t.Errorf("%q: %v", name, err)
		}
	}
}
