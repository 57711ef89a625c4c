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
	return `
apiVersion: v1
kind: Pod
metadata: {name: one, namespace: default}
spec: {containers: [{name: main, image: 'main:1'}], ` + spec + `}`
}

// podMounting is podWith for a container that mounts the volume "v", if spec has one.
func podMounting(spec string) string {
	if !strings.Contains(spec, "volumes: [{name: v,") {
		return podWith(spec)
	}
	return strings.Replace(podWith(spec), "name: main,", "name: main, volumeMounts: [{name: v, mountPath: /v}],", 1)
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

const twoInitContainers = `initContainers: [
  {name: before, image: b},
  {name: sidecar, image: b, restartPolicy: Always}]`

func TestAPodEndsAsItsPolicySays(t *testing.T) {
	for _, test := range []struct {
		name, spec string
		failures   int
		status     string
	}{
		{
			name: "runs on", spec: "restartPolicy: Always",
			status: "{phase: Running, containerStatuses: [{ready: true, state: {running: {}}}]}",
		},
		{
			name: "succeeds", spec: "restartPolicy: Never",
			status: `
  phase: Succeeded
  containerStatuses: [{ready: false, state: {terminated: {exitCode: 0, reason: Completed}}}]`,
		},
		{
			name: "fails", spec: "restartPolicy: Never", failures: 1,
			status: `
  phase: Failed
  containerStatuses: [{state: {terminated: {exitCode: 1, reason: Error}}}]`,
		},
		{
			name: "tries again and again", spec: "restartPolicy: OnFailure", failures: 99,
			status: `
  phase: Running
  containerStatuses:
  - restartCount: 12
    state: {waiting: {reason: CrashLoopBackOff}}
    lastState: {terminated: {exitCode: 1}}`,
		},
		{
			name: "has init containers", spec: "restartPolicy: Always, " + twoInitContainers,
			status: `
  phase: Running
  initContainerStatuses:
  - {name: before, state: {terminated: {exitCode: 0}}}
  - {name: sidecar, state: {running: {}}}`,
		},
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
	s := newStore(t, podWith("restartPolicy: Never, "+twoInitContainers))
	for at(s.one("Pod/"), "status", "phase") != "Running" {
		act, _ := Next(s.all(), s.options)
		s.do(act)
	}
	s.options.Now = begin.Add(time.Hour)
	s.settle()
	s.expect("Pod/", fmt.Sprintf(`
status:
  phase: Succeeded
  initContainerStatuses:
  - state: {terminated: {startedAt: %[1]q, finishedAt: %[1]q}}
  - state: {terminated: {startedAt: %[1]q, finishedAt: %[2]q}}`,
		begin.Format(time.RFC3339), s.options.Now.Format(time.RFC3339)))
}

func TestAPodMayFailOnRequest(t *testing.T) {
	for policy, status := range map[string]string{
		"Always": `
  phase: Running
  conditions: [{}, {}, {}, {type: ContainersReady, status: 'False'}, {type: Ready, status: 'False'}]
  containerStatuses: [{restartCount: 1, state: {waiting: {reason: CrashLoopBackOff}}}]`,
		"Never": "{phase: Failed, containerStatuses: [{state: {terminated: {exitCode: 1}}}]}",
	} {
		s := newStore(t, podWith("restartPolicy: "+policy))
		s.options.PodFails = imageIs("main:1")
		s.settle()
		s.expect("Pod/", "status: "+status)
	}
}

func TestAPodWaitsForWhatItIsGiven(t *testing.T) {
	const secret = `
apiVersion: v1
kind: Secret
metadata: {name: given, namespace: default}
data: {key: eA==}`
	for _, test := range []struct {
		name, spec, given, phase string
	}{
		{
			name:  "a Secret as volume",
			spec:  "volumes: [{name: v, secret: {secretName: given}}]",
			given: secret,
			phase: "Running",
		},
		{
			name:  "a key of it",
			spec:  "volumes: [{name: v, secret: {secretName: given, items: [{key: key, path: p}]}}]",
			given: secret,
			phase: "Running",
		},
		{
			name:  "a key that it lacks",
			spec:  "volumes: [{name: v, secret: {secretName: given, items: [{key: other, path: p}]}}]",
			given: secret,
			phase: "Pending",
		},
		{
			name:  "a projected Secret",
			spec:  "volumes: [{name: v, projected: {sources: [{secret: {name: given}}]}}]",
			given: secret,
			phase: "Running",
		},
		{
			name: "a variable",
			spec: `initContainers: [
  {name: i, image: i, env: [{name: E, valueFrom: {secretKeyRef: {name: given, key: key}}}]}]`,
			given: secret,
			phase: "Running",
		},
		{
			name:  "all as variables",
			spec:  "initContainers: [{name: i, image: i, envFrom: [{secretRef: {name: given}}]}]",
			given: secret,
			phase: "Running",
		},
		{
			name:  "a claim",
			spec:  "volumes: [{name: v, persistentVolumeClaim: {claimName: given}}]",
			given: strings.Replace(claim(""), "name: c,", "name: given,", 1),
			phase: "Running",
		},
		{
			name: "a readiness gate",
			spec: "readinessGates: [{conditionType: example.com/open}]",
			given: `
kind: Pod
metadata: {name: one, namespace: default}
status: {conditions: [{type: example.com/open, status: 'True'}]}`,
			phase: "Running",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newStore(t, podMounting(test.spec))
			s.settle()
			if pod := newObject(&unstructured.Unstructured{Object: s.one("Pod/")}); ready(pod) {
				t.Error("Pod is ready without its dependency: got true, want false")
			}
			s.apply(test.given)
			s.settle()
			pod := newObject(&unstructured.Unstructured{Object: s.one("Pod/")})
			if got := phase(pod); got != test.phase {
				t.Errorf("phase: got %q, want %q", got, test.phase)
			}
			if got, want := ready(pod), test.phase == "Running"; got != want {
				t.Errorf("Pod is ready: got %v, want %v", got, want)
			}
		})
	}
	s := newStore(t, podMounting("volumes: [{name: v, configMap: {name: none, optional: true}}]"))
	s.settle()
	s.expect("Pod/", "status: {phase: Running}")
}

func TestAKeyWithoutAValueExists(t *testing.T) {
	secret := &object{all: fields{"data": fields{"key": nil}}}
	if missing := missingKey(secret, fields{"key": "key"}); missing != "" {
		t.Errorf("missing key: got %q, want none", missing)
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
	s.expectCount("Pods after the finalizer's removal", "Pod/", 0)
	s = newStore(t, podWith("restartPolicy: Always"))
	s.settle()
	s.remove("Pod/default/one")
	s.settle()
	if got, want := strings.Join(s.acts, "\n"), "kubelet: delete Pod/default/one"; got != want {
		t.Errorf("requests after the deletion: got %q, want %q", got, want)
	}
	s.expectCount("Pods after the deletion", "Pod/", 0)
}
