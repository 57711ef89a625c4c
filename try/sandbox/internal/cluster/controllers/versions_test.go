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
			{
				spec: "completions: 3, parallelism: 2", policy: "Never", failures: 1,
				status: "{succeeded: 3, failed: 1, conditions: [{type: Complete}]}",
			},
			{
				spec: "completions: 3, completionMode: Indexed", policy: "Never",
				status: "{succeeded: 3, completedIndexes: 0-2, conditions: [{type: Complete}]}",
			},
			{
				spec: "backoffLimit: 1", policy: "Never", failures: 9,
				status: "{failed: 2, conditions: [{type: Failed}]}",
			},
			{
				spec: "backoffLimit: 2", policy: "OnFailure", failures: 9,
				status: "{active: 0, conditions: [{type: FailureTarget}, {type: Failed}]}",
			},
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
	slice := fields{
		"ports":     nil,
		"endpoints": []any{fields{"conditions": fields{"ready": true, "serving": true}}},
	}
	for minor, conditions := range map[int]string{
		21: "ready:true",
		22: "ready:true serving:true",
		0:  "ready:true serving:true",
	} {
		got := fmt.Sprint(newState(nil, Options{Minor: minor}).withoutNewFields(sliceKind, slice))
		want := "map[endpoints:[map[conditions:map[" + conditions + "]]] ports:<nil>]"
		if got != want {
			t.Errorf("EndpointSlice for minor version %d: got %s, want %s", minor, got, want)
		}
	}
}

func TestAServiceAccountHasATokenOnlyOnOlderVersions(t *testing.T) {
	for minor, want := range map[int]int{23: 1, 24: 0} {
		s := newStore(t, "{apiVersion: v1, kind: ServiceAccount, metadata: {name: app, namespace: default}}")
		s.options.Minor = minor
		s.settle()
		secrets := list(s.one("ServiceAccount/default/app"), "secrets")
		if len(secrets) != want {
			t.Errorf("Secrets of the account in 1.%d: got %v, want %d", minor, secrets, want)
		} else if want > 0 {
			secret := s.one("Secret/default/" + text(secrets[0], "name"))
			if text(secret, "data", "token") == "" {
				t.Errorf("Secret of the account in 1.%d: got %v, want a token in it", minor, secret)
			}
		}
		s.remove("ServiceAccount/default/app")
		s.settle()
		s.expectCount(fmt.Sprintf("Secrets of a deleted account in 1.%d", minor), "Secret/default/app", 0)
	}
}
