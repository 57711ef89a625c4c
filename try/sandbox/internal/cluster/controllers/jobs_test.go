package controllers

import (
	"fmt"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func jobWith(spec, policy string) string {
	return fmt.Sprintf(`
apiVersion: batch/v1
kind: Job
metadata: {name: once, namespace: default}
spec: {%s, template: {spec: {restartPolicy: %s, containers: [{name: main, image: "main:1"}]}}}`, spec, policy)
}

func TestAJobEndsAsItsPodsDo(t *testing.T) {
	for _, test := range []struct {
		name, spec, policy string
		failures           int // of the first runs; later runs succeed
		status             string
		pods               int
	}{
		{
			name: "once", spec: "completions: 1, parallelism: 1", policy: "Never",
			status: `
  succeeded: 1
  active: 0
  conditions: [{type: SuccessCriteriaMet}, {type: Complete, reason: CompletionsReached}]`,
			pods: 1,
		},
		{
			name: "five times, two at once", spec: "completions: 5, parallelism: 2", policy: "Never",
			status: "{succeeded: 5, conditions: [{}, {type: Complete}]}",
			pods:   5,
		},
		{
			name: "until one of three succeeds", spec: "parallelism: 3", policy: "Never",
			status: "{succeeded: 3, conditions: [{}, {type: Complete}]}",
			pods:   3,
		},
		{
			name: "at the second try", spec: "backoffLimit: 1", policy: "Never",
			failures: 1,
			status:   "{succeeded: 1, failed: 1, conditions: [{}, {type: Complete}]}",
			pods:     2,
		},
		{
			name: "never", spec: "backoffLimit: 1", policy: "Never",
			failures: 3,
			status: `
  succeeded: 0
  failed: 2
  conditions: [{type: FailureTarget}, {type: Failed, reason: BackoffLimitExceeded}]`,
			pods: 2,
		},
		{
			name: "at the second try of its Pod", spec: "backoffLimit: 3", policy: "OnFailure",
			failures: 1,
			status:   "{succeeded: 1, failed: 0, conditions: [{}, {type: Complete}]}",
			pods:     1,
		},
		{
			name: "never, with its Pod deleted", spec: "backoffLimit: 2", policy: "OnFailure",
			failures: 3,
			status:   "{failed: 1, conditions: [{}, {type: Failed, reason: BackoffLimitExceeded}]}",
			pods:     0,
		},
		{
			name: "suspended", spec: "suspend: true", policy: "Never",
			status: "{succeeded: 0, startTime: null, conditions: [{type: Suspended, status: 'True'}]}",
			pods:   0,
		},
		{
			name: "by index",
			spec: "completions: 4, parallelism: 2, completionMode: Indexed", policy: "Never",
			failures: 1,
			status: `
  succeeded: 4
  failed: 1
  completedIndexes: 0-3
  conditions: [{}, {type: Complete}]`,
			pods: 5,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newStore(t, jobWith(test.spec, test.policy))
			s.failFirst(test.failures)
			s.settle()
			s.expect("Job/", "status: "+test.status)
			s.expectCount("Pods of the Job", "Pod/", test.pods)
			for _, key := range s.keys("Pod/") {
				s.expect(key, `
metadata:
  finalizers: []
  labels: {job-name: once, batch.kubernetes.io/job-name: once}`)
			}
		})
	}
}

func TestAFinishedJobGoesWhenItsTimeIsOver(t *testing.T) {
	s := newStore(t, jobWith("ttlSecondsAfterFinished: 60", "Never"))
	s.settle()
	s.options.Now = begin.Add(59 * time.Second)
	s.settle()
	if jobs := s.keys("Job/"); len(jobs) != 1 {
		t.Fatalf("Jobs a second before the TTL ends: got %q, want 1", jobs)
	}
	s.options.Now = begin.Add(time.Minute)
	s.settle()
	if left := append(s.keys("Job/"), s.keys("Pod/")...); len(left) > 0 {
		t.Errorf("Jobs and Pods when the TTL ends: got %q, want none", left)
	}
}

func TestAJobDoesNotReuseTheNameOfAHiddenPod(t *testing.T) {
	s := newStore(t, jobWith("completions: 1", "Never"))
	s.settle()
	taken := s.keys("Pod/")[0]
	pod := &unstructured.Unstructured{Object: s.objects[taken]}
	s = newStore(t, jobWith("completions: 1", "Never"))
	s.options.Hidden = func() []*unstructured.Unstructured { return []*unstructured.Unstructured{pod} }
	s.settle()
	if pods := s.keys("Pod/"); len(pods) != 1 || pods[0] == taken {
		t.Errorf("Pods: got %q, want one other than %q", pods, taken)
	}
}
