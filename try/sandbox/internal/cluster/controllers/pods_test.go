package controllers

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func podWith(spec string) string {
	return "{apiVersion: v1, kind: Pod, metadata: {name: one, namespace: default}, spec: {containers: [{name: main, image: 'main:1'}], " + spec + "}}"
}

// imageIs matches Pods by container image.
func imageIs(image string) func(*unstructured.Unstructured) bool {
	return func(pod *unstructured.Unstructured) bool {
		return text(list(pod.Object, "spec", "containers")[0], "image") == image
	}
}

// failFirst makes so many runs of Pods fail. Each restart is another run.
func (s *store) failFirst(failures int) {
	var runs []string
	s.options.PodFails = func(stored *unstructured.Unstructured) bool {
		pod := newObject(stored)
		if phase(pod) != "Running" {
			return false
		}
		run := fmt.Sprint(pod.uid, " ", number(0, firstStatus(pod), "restartCount"))
		if !slices.Contains(runs, run) {
			runs = append(runs, run)
		}
		return slices.Index(runs, run) < failures
	}
}

func TestAPodEndsAsItsPolicySays(t *testing.T) {
	for _, test := range []struct {
		name, spec string
		failures   int
		status     string
	}{
		{"runs on", "restartPolicy: Always", 0, "{phase: Running, containerStatuses: [{ready: true, state: {running: {}}}]}"},
		{"succeeds", "restartPolicy: Never", 0, "{phase: Succeeded, containerStatuses: [{ready: false, state: {terminated: {exitCode: 0, reason: Completed}}}]}"},
		{"fails", "restartPolicy: Never", 1, "{phase: Failed, containerStatuses: [{state: {terminated: {exitCode: 1, reason: Error}}}]}"},
		{"tries again and again", "restartPolicy: OnFailure", 99, "{phase: Running, containerStatuses: [{restartCount: 12, state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {exitCode: 1}}}]}"},
		{"has init containers", "restartPolicy: Always, initContainers: [{name: before, image: b}, {name: sidecar, image: b, restartPolicy: Always}]", 0,
			"{phase: Running, initContainerStatuses: [{name: before, state: {terminated: {exitCode: 0}}}, {name: sidecar, state: {running: {}}}]}"},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newStore(t, podWith(test.spec))
			s.failFirst(test.failures)
			s.settle()
			s.expect("Pod/", "status: "+test.status)
		})
	}
}

func TestInitContainersKeepTheirTimes(t *testing.T) {
	s := newStore(t, podWith("restartPolicy: Never, initContainers: [{name: before, image: b}, {name: sidecar, image: b, restartPolicy: Always}]"))
	for at(s.one("Pod/"), "status", "phase") != "Running" {
		act, _ := Next(s.all(), s.options)
		s.do(act)
	}
	s.options.Now = begin.Add(time.Hour)
	s.settle()
	s.expect("Pod/", fmt.Sprintf(`status: {phase: Succeeded, initContainerStatuses: [{state: {terminated: {startedAt: %[1]q, finishedAt: %[1]q}}}, {state: {terminated: {startedAt: %[1]q, finishedAt: %[2]q}}}]}`,
		begin.Format(time.RFC3339), s.options.Now.Format(time.RFC3339)))
}

func TestAPodMayFailOnRequest(t *testing.T) {
	for policy, status := range map[string]string{
		"Always": "{phase: Running, conditions: [{}, {}, {}, {type: ContainersReady, status: 'False'}, {type: Ready, status: 'False'}], containerStatuses: [{restartCount: 1, state: {waiting: {reason: CrashLoopBackOff}}}]}",
		"Never":  "{phase: Failed, containerStatuses: [{state: {terminated: {exitCode: 1}}}]}",
	} {
		s := newStore(t, podWith("restartPolicy: "+policy))
		s.options.PodFails = imageIs("main:1")
		s.settle()
		s.expect("Pod/", "status: "+status)
	}
}

func TestAPodWaitsForWhatItIsGiven(t *testing.T) {
	const secret = "{apiVersion: v1, kind: Secret, metadata: {name: given, namespace: default}, data: {key: eA==}}"
	for _, test := range []struct {
		name, spec, given, phase string
	}{
		{"a Secret as volume", "volumes: [{name: v, secret: {secretName: given}}]", secret, "Running"},
		{"a key of it", "volumes: [{name: v, secret: {secretName: given, items: [{key: key, path: p}]}}]", secret, "Running"},
		{"a key that it lacks", "volumes: [{name: v, secret: {secretName: given, items: [{key: other, path: p}]}}]", secret, "Pending"},
		{"a projected Secret", "volumes: [{name: v, projected: {sources: [{secret: {name: given}}]}}]", secret, "Running"},
		{"a variable", "initContainers: [{name: i, image: i, env: [{name: E, valueFrom: {secretKeyRef: {name: given, key: key}}}]}]", secret, "Running"},
		{"all as variables", "initContainers: [{name: i, image: i, envFrom: [{secretRef: {name: given}}]}]", secret, "Running"},
		{"a claim", "volumes: [{name: v, persistentVolumeClaim: {claimName: given}}]", strings.Replace(claim(""), "name: c,", "name: given,", 1), "Running"},
		{"a readiness gate", "readinessGates: [{conditionType: example.com/open}]", "{kind: Pod, metadata: {name: one, namespace: default}, status: {conditions: [{type: example.com/open, status: 'True'}]}}", "Running"},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newStore(t, podWith(test.spec))
			s.settle()
			if pod := newObject(&unstructured.Unstructured{Object: s.one("Pod/")}); ready(pod) {
				t.Error("it did not wait")
			}
			s.apply(test.given)
			s.settle()
			if pod := newObject(&unstructured.Unstructured{Object: s.one("Pod/")}); phase(pod) != test.phase || ready(pod) != (test.phase == "Running") {
				t.Errorf("it is %s, ready: %v", phase(pod), ready(pod))
			}
		})
	}
	s := newStore(t, podWith("volumes: [{name: v, configMap: {name: none, optional: true}}]"))
	s.settle()
	s.expect("Pod/", "status: {phase: Running}")
}

func TestAKeyWithoutAValueExists(t *testing.T) {
	secret := &object{all: fields{"data": fields{"key": nil}}}
	if missing := missingKey(secret, fields{"key": "key"}); missing != "" {
		t.Errorf("it lacks %s", missing)
	}
}

func TestADeletedPodIsRemovedByTheKubelet(t *testing.T) {
	s := newStore(t, podWith("restartPolicy: Always"))
	s.settle()
	s.apply("{kind: Pod, metadata: {name: one, namespace: default, finalizers: [example.com/mine]}}")
	s.remove("Pod/default/one")
	s.settle()
	s.expect("Pod/", "{metadata: {deletionGracePeriodSeconds: null}, status: {phase: Failed}}")
	s.apply("{kind: Pod, metadata: {name: one, namespace: default, finalizers: []}}")
	if pods := s.keys("Pod/"); len(pods) > 0 {
		t.Error(pods)
	}
	s = newStore(t, podWith("restartPolicy: Always"))
	s.settle()
	s.remove("Pod/default/one")
	s.settle()
	if acts := strings.Join(s.acts, "\n"); acts != "kubelet: delete Pod/default/one" || len(s.keys("Pod/")) > 0 {
		t.Error(acts)
	}
}
