package controllers

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const threeInitContainers = `initContainers: [
  {name: first, image: a}, {name: sidecar, image: a, restartPolicy: Always}, {name: second, image: a}]`

// settleAt lets a timed store work at each of these seconds.
func (s *store) settleAt(seconds ...time.Duration) {
	for _, one := range seconds {
		s.options.Now = begin.Add(one * time.Second)
		s.settle()
	}
}

func TestInitContainersRunOneAfterAnother(t *testing.T) {
	const waits, runs = "{state: {waiting: {reason: PodInitializing}}, containerID: null}", "{started: true, state: {running: {}}}"
	const ended = "{state: {terminated: {exitCode: 0, startedAt: '2026-01-01T00:00:10Z', finishedAt: '2026-01-01T00:00:20Z'}}}"
	s := newTimedStore(t, podWith(threeInitContainers))
	for _, at := range []struct {
		seconds          time.Duration
		init, main, runs string
	}{
		{10, runs + ", " + waits + ", " + waits, waits, "first"},
		{19, runs + ", " + waits + ", " + waits, waits, "first"},
		{20, ended + ", " + runs + ", " + runs, waits, "second"},
		{30, ended + ", " + runs + ", {state: {terminated: {}}}", runs, ""},
	} {
		s.settle()
		s.settleAt(at.seconds)
		s.expect("Pod/", "status: {initContainerStatuses: ["+at.init+"], containerStatuses: ["+at.main+"]}")
		pod := &unstructured.Unstructured{Object: s.one("Pod/")}
		for _, name := range []string{"first", "sidecar", "second"} {
			if got := RunsInitContainer(pod, name); got != (name == at.runs) {
				t.Errorf("RunsInitContainer(%s) after %d s: got %t", name, at.seconds, got)
			}
		}
		if got := isTrue(newObject(pod), "Initialized"); got != (at.runs == "") || got != HasInitialized(pod) {
			t.Errorf("Initialized after %d s: got %t, and %t from HasInitialized", at.seconds, got, HasInitialized(pod))
		}
	}
}

func TestAPodThatIsDeletedDuringAnInitContainerNeverRunsItsOthers(t *testing.T) {
	s := newTimedStore(t, strings.Replace(podWith(threeInitContainers), "name: one,", "name: one, finalizers: [a.dev/b],", 1))
	s.settleAt(0, 10)
	s.remove("Pod/default/one")
	if got, want := s.settleOverTime(s.do), []int{10}; !slices.Equal(got, want) {
		t.Errorf("seconds at which waits end: got %v, want %v", got, want)
	}
	s.expect("Pod/", `
status:
  phase: Failed
  initContainerStatuses: [{state: {terminated: {exitCode: 143}}}, {state: {waiting: {}}}, {state: {waiting: {}}}]
  containerStatuses: [{state: {waiting: {}}}]`)
}

func TestOnlyAMountedVolumeMustExist(t *testing.T) {
	const volume, mount = "volumes: [{name: v, configMap: {name: absent}}]", "volumeMounts: [{name: v, mountPath: /v}]"
	for manifest, phase := range map[string]string{
		podWith(volume):     "Running",
		podMounting(volume): "Pending",
		podWith(volume + ", initContainers: [{name: i, image: i, " + mount + "}]"): "Pending",
	} {
		s := newStore(t, manifest)
		s.settle()
		s.expect("Pod/", "status: {phase: "+phase+"}")
	}
}

func TestAPodWithoutItsVolumeHasYetToInitialize(t *testing.T) {
	s := newStore(t, podWith("volumes: [{name: v, configMap: {name: absent}}], "+
		"initContainers: [{name: i, image: i, volumeMounts: [{name: v, mountPath: /v}]}]"))
	s.settle()
	const waits = "[{state: {waiting: {reason: PodInitializing}}}]"
	s.expect("Pod/", "status: {initContainerStatuses: "+waits+", containerStatuses: "+waits+"}")
}
