package controllers

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// podOfTwo returns a Pod with these fields in its second container.
func podOfTwo(second string) string {
	return `
apiVersion: v1
kind: Pod
metadata: {name: one, namespace: default}
spec: {containers: [{name: first, image: a}, {name: second, readinessProbe: {tcpSocket: {port: 1}}, ` + second + `}]}`
}

func TestANewImageRestartsOnlyItsContainer(t *testing.T) {
	s := newTimedStore(t, podOfTwo("image: old"))
	s.settleOverTime(s.do)
	s.apply(podOfTwo("image: new"))
	for _, isReady := range []bool{false, true} {
		s.settle()
		s.expect("Pod/", fmt.Sprintf(`
status:
  containerStatuses:
  - {ready: true, restartCount: 0, state: {running: {startedAt: '2026-01-01T00:00:10Z'}}}
  - image: docker.io/library/new:latest
    ready: %t
    restartCount: 1
    state: {running: {startedAt: '2026-01-01T00:00:20Z'}}
    lastState: {terminated: {startedAt: '2026-01-01T00:00:10Z'}}`, isReady))
		if got := ready(newObject(&unstructured.Unstructured{Object: s.one("Pod/")})); got != isReady {
			t.Errorf("the Pod is ready: got %t, want %t", got, isReady)
		}
		s.options.Now = s.options.Now.Add(10 * time.Second)
	}
}

func TestAPodReportsAGenerationThatChangesNoContainer(t *testing.T) {
	s := newStore(t, podOfTwo("image: old"))
	s.settle()
	s.apply(podOfTwo("image: new"))
	s.apply(podOfTwo("image: old"))
	s.settle()
	s.expect("Pod/", "status: {observedGeneration: 3, containerStatuses: [{restartCount: 0}, {restartCount: 0}]}")
}

func TestAPodCrashesWithABrokenImageAndRecoversWithTheOldOne(t *testing.T) {
	s := newStore(t, podWith("restartPolicy: Always"))
	s.options.PodFails = imageIs("broken:1")
	for _, step := range []struct{ image, status string }{
		{"good:1", "{ready: true, restartCount: 0}"},
		{"broken:1", "{ready: false, restartCount: 1, state: {waiting: {reason: CrashLoopBackOff}}}"},
		{"good:1", "{ready: true, restartCount: 2}"},
	} {
		s.apply(strings.Replace(podWith("restartPolicy: Always"), "main:1", step.image, 1))
		s.settle()
		s.expect("Pod/", "status: {containerStatuses: ["+step.status+"]}")
	}
}

func TestAResizeRestartsAContainerOnlyIfItsPolicySaysSo(t *testing.T) {
	const policy = "image: a, resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}], "
	s := newStore(t, podOfTwo(policy+"resources: {requests: {cpu: '1', memory: 1Gi}}"))
	s.settle()
	for restarts, requests := range []string{"{cpu: '2', memory: 1Gi}", "{cpu: '2', memory: 2Gi}"} {
		var amounts fields
		if err := yaml.Unmarshal([]byte(requests), &amounts); err != nil {
			t.Fatal(err)
		}
		pod := s.one("Pod/") // only the subresource permits this change
		part(list(pod, "spec", "containers")[1], "resources")["requests"] = amounts
		s.store(keyOf(pod), pod)
		s.settle()
		s.expect("Pod/", fmt.Sprintf(`
status:
  containerStatuses:
  - {restartCount: 0}
  - {restartCount: %d, resources: {requests: %[2]s}, allocatedResources: %[2]s}`, restarts, requests))
	}
}
