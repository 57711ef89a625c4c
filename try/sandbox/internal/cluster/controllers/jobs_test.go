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
		{"once", "completions: 1, parallelism: 1", "Never", 0, "{succeeded: 1, active: 0, conditions: [{type: SuccessCriteriaMet}, {type: Complete, reason: CompletionsReached}]}", 1},
		{"five times, two at once", "completions: 5, parallelism: 2", "Never", 0, "{succeeded: 5, conditions: [{}, {type: Complete}]}", 5},
		{"until one of three succeeds", "parallelism: 3", "Never", 0, "{succeeded: 3, conditions: [{}, {type: Complete}]}", 3},
		{"at the second try", "backoffLimit: 1", "Never", 1, "{succeeded: 1, failed: 1, conditions: [{}, {type: Complete}]}", 2},
		{"never", "backoffLimit: 1", "Never", 3, "{succeeded: 0, failed: 2, conditions: [{type: FailureTarget}, {type: Failed, reason: BackoffLimitExceeded}]}", 2},
		{"at the second try of its Pod", "backoffLimit: 3", "OnFailure", 1, "{succeeded: 1, failed: 0, conditions: [{}, {type: Complete}]}", 1},
		{"never, with its Pod deleted", "backoffLimit: 2", "OnFailure", 3, "{failed: 1, conditions: [{}, {type: Failed, reason: BackoffLimitExceeded}]}", 0},
		{"suspended", "suspend: true", "Never", 0, "{succeeded: 0, startTime: null, conditions: [{type: Suspended, status: 'True'}]}", 0},
		{"by index", "completions: 4, parallelism: 2, completionMode: Indexed", "Never", 1, "{succeeded: 4, failed: 1, completedIndexes: 0-3, conditions: [{}, {type: Complete}]}", 5},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newStore(t, jobWith(test.spec, test.policy))
			s.failFirst(test.failures)
			s.settle()
			s.expect("Job/", "status: "+test.status)
			if pods := s.keys("Pod/"); len(pods) != test.pods {
				t.Error(pods)
			}
			for _, key := range s.keys("Pod/") {
				s.expect(key, "metadata: {finalizers: [], labels: {job-name: once, batch.kubernetes.io/job-name: once}}")
			}
		})
	}
}

func TestAFinishedJobGoesWhenItsTimeIsOver(t *testing.T) {
	s := newStore(t, jobWith("ttlSecondsAfterFinished: 60", "Never"))
	s.settle()
	s.options.Now = begin.Add(59 * time.Second)
	s.settle()
	if len(s.keys("Job/")) != 1 {
		t.Fatal("too early")
	}
	s.options.Now = begin.Add(time.Minute)
	s.settle()
	if left := append(s.keys("Job/"), s.keys("Pod/")...); len(left) > 0 {
		t.Error(left)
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
		t.Error(pods)
	}
}
