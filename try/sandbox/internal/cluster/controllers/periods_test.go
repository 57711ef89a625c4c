package controllers

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// settleOverTime runs Next, and lets time pass while a Pod waits. It calls onAct instead of do, and
// returns the seconds at which the waits have ended.
func (s *store) settleOverTime(onAct func(*Act)) (seconds []int) {
	s.t.Helper()
	began := s.options.Now
	for range 600 {
		options := s.options
		var deadlines []time.Time
		isWaiting := false
		options.OnDeadline = func(at time.Time) { deadlines = append(deadlines, at) }
		options.OnPodWait = func() { isWaiting = true }
		act, err := Next(s.all(), options)
		switch {
		case err != nil:
			s.t.Fatal(err)
		case act != nil:
			onAct(act)
		case !isWaiting:
			return seconds
		default:
			s.options.Now = slices.MinFunc(deadlines, time.Time.Compare)
			seconds = append(seconds, int(s.options.Now.Sub(began)/time.Second))
		}
	}
	s.t.Fatal("the cluster has not converged after 600 steps")
	return nil
}

func newTimedStore(t *testing.T, manifests string) *store {
	s := newStore(t, manifests)
	s.options.PodPeriod = 10 * time.Second
	return s
}

func TestAPodIsPendingAndThenWaitsForItsProbes(t *testing.T) {
	s := newTimedStore(t, strings.Replace(podWith("restartPolicy: Always"),
		"name: main,", "name: main, readinessProbe: {tcpSocket: {port: 1}},", 1))
	const started = "state: {running: {startedAt: '2026-01-01T00:00:10Z'}}"
	for _, at := range []struct {
		seconds time.Duration
		status  string
	}{
		{0, "{containerStatuses: null}"},
		{9, "{containerStatuses: null}"},
		{10, "{phase: Running, containerStatuses: [{ready: false, " + started + "}]}"},
		{19, "{conditions: [{}, {}, {}, {status: 'False'}, {type: Ready, status: 'False'}]}"},
		{20, `
  conditions: [{}, {}, {}, {status: 'True'}, {type: Ready, status: 'True'}]
  containerStatuses: [{ready: true, ` + started + `}]`},
	} {
		s.options.Now = begin.Add(at.seconds * time.Second)
		s.settle()
		s.expect("Pod/", "status: "+at.status)
	}
}

func TestAPodWithoutProbesTakesOnePeriod(t *testing.T) {
	s := newTimedStore(t, podWith("restartPolicy: Always"))
	if got, want := s.settleOverTime(s.do), []int{10}; !slices.Equal(got, want) {
		t.Errorf("seconds at which waits end: got %v, want %v", got, want)
	}
	s.expect("Pod/", "status: {phase: Running}")
}

func TestATerminatingPodLastsAtMostItsGracePeriod(t *testing.T) {
	for spec, want := range map[string][]int{
		"restartPolicy: Always":                           {10},
		"terminationGracePeriodSeconds: 3":                {3},
		"volumes: [{name: v, secret: {secretName: no1}}]": nil, // it has no containers
	} {
		s := newTimedStore(t, podMounting(spec))
		s.settleOverTime(s.do)
		s.remove("Pod/default/one")
		if got := s.settleOverTime(s.do); !slices.Equal(got, want) {
			t.Errorf("%s: seconds at which waits end: got %v, want %v", spec, got, want)
		}
		s.expectCount(spec+": Pods after the deletion", "Pod/", 0)
	}
}

func TestATerminatingPodStaysReadyButGetsNoTraffic(t *testing.T) {
	const service = `
apiVersion: v1
kind: Service
metadata: {name: web, namespace: default}
spec: {selector: {a: b}, ports: [{port: 80}]}`
	pod := strings.Replace(podWith("restartPolicy: Always"),
		"name: one,", "name: one, labels: {a: b},", 1)
	s := newTimedStore(t, pod+"\n---\n"+service)
	s.settleOverTime(s.do)
	s.remove("Pod/default/one")
	s.settle()
	s.expect("Pod/", "status: {phase: Running, conditions: [{}, {}, {}, {}, {type: Ready, status: 'True'}]}")
	s.expect("EndpointSlice/", "endpoints: [{conditions: {ready: false, serving: true, terminating: true}}]")
}

func TestAOneOffPodRunsForAWhileUnlessItKeepsRunning(t *testing.T) {
	s := newTimedStore(t, podWith("restartPolicy: Never"))
	if got, want := s.settleOverTime(s.do), []int{10, 40}; !slices.Equal(got, want) {
		t.Errorf("seconds at which waits end: got %v, want %v", got, want)
	}
	s.expect("Pod/", "status: {phase: Succeeded}")

	s = newTimedStore(t, podWith("restartPolicy: Never"))
	s.options.KeepsRunning = IsPod
	s.settleOverTime(s.do)
	s.expect("Pod/", readyPod)
}

func TestAJobReplacesATerminatingPodAsItsPolicySays(t *testing.T) {
	for policy, want := range map[string]int{"TerminatingOrFailed": 2, "Failed": 1} {
		s := newTimedStore(t, jobWith("podReplacementPolicy: "+policy, "Never"))
		s.options.KeepsRunning = IsPod
		s.settleOverTime(s.do)
		s.remove(s.keys("Pod/")[0])
		s.settle()
		s.expectCount("Pods with the policy "+policy, "Pod/", want)
	}
}

func TestAJobFailsIfItsDeadlinePassesBeforeItsPodStarts(t *testing.T) {
	s := newTimedStore(t, jobWith("podReplacementPolicy: Failed, activeDeadlineSeconds: 5", "Never"))
	s.settleOverTime(s.do)
	s.expect("Job/", "status: {failed: 1, conditions: [{type: FailureTarget}, {type: Failed}]}")
}

func TestAJobCountsAPodThatIsDeletedByForce(t *testing.T) {
	s := newTimedStore(t, jobWith("podReplacementPolicy: Failed", "Never"))
	s.options.KeepsRunning = IsPod
	s.settleOverTime(s.do)
	s.delete(s.keys("Pod/")[0], fields{"gracePeriodSeconds": 0.0})
	s.settleOverTime(s.do)
	s.expect("Job/", "status: {failed: 1, active: 1}")
}
