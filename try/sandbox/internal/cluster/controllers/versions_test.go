package controllers

import (
	"fmt"
	"testing"
)

func TestAJobEndsOnOlderVersions(t *testing.T) {
	for _, minor := range []int{21, 25} {
		for _, test := range []struct {
			spec, policy string
			failures     int
			status       string
		}{
			{"completions: 3, parallelism: 2", "Never", 1, "{succeeded: 3, failed: 1, conditions: [{type: Complete}]}"},
			{"completions: 3, completionMode: Indexed", "Never", 0, "{succeeded: 3, completedIndexes: 0-2, conditions: [{type: Complete}]}"},
			{"backoffLimit: 1", "Never", 9, "{failed: 2, conditions: [{type: Failed}]}"},
			{"backoffLimit: 2", "OnFailure", 9, "{active: 0, conditions: [{type: FailureTarget}, {type: Failed}]}"},
		} {
			t.Run(fmt.Sprint(minor, " ", test.spec), func(t *testing.T) {
				s := newStore(t, jobWith(test.spec, test.policy))
				s.options.Minor = minor
				s.failFirst(test.failures)
				s.settle()
				s.expect("Job/", "status: "+test.status)
			})
		}
	}
}

func TestFieldsThatAreNewerThanTheServerAreOmitted(t *testing.T) {
	slice := fields{"ports": nil, "endpoints": []any{fields{"conditions": fields{"ready": true, "serving": true}}}}
	for minor, want := range map[int]string{21: "ready:true", 22: "ready:true serving:true", 0: "ready:true serving:true"} {
		got := newState(nil, Options{Minor: minor}).withoutNewFields(sliceKind, slice)
		if fmt.Sprint(got) != "map[endpoints:[map[conditions:map["+want+"]]] ports:<nil>]" {
			t.Errorf("minor version %d: %v", minor, got)
		}
	}
}

func TestAServiceAccountHasATokenOnlyOnOlderVersions(t *testing.T) {
	for minor, want := range map[int]int{23: 1, 24: 0} {
		s := newStore(t, "{apiVersion: v1, kind: ServiceAccount, metadata: {name: app, namespace: default}}")
		s.options.Minor = minor
		s.settle()
		secrets := list(s.one("ServiceAccount/default/app"), "secrets")
		if len(secrets) != want || want > 0 && text(s.one("Secret/default/"+text(secrets[0], "name")), "data", "token") == "" {
			t.Errorf("minor version %d: %v", minor, secrets)
		}
		s.remove("ServiceAccount/default/app")
		if s.settle(); len(s.keys("Secret/default/app")) > 0 {
			t.Errorf("minor version %d: the Secret remains", minor)
		}
	}
}
