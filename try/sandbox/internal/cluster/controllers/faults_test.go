package controllers

import (
	"strings"
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/observe/facts"
)

// loseNodeOf returns a cluster whose only Pod has just lost its node, and a function that lets time pass.
func loseNodeOf(t *testing.T, toleration string) (*store, func(time.Duration)) {
	s := newStore(t, podWith(
		"tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, "+toleration+"}]"))
	s.settle()
	s.options.Faults = Faults{LostNode: facts.DefaultNodes[0], LostAt: s.options.Now, IsSpared: imageIs("none")}
	return s, func(d time.Duration) {
		s.options.Now = s.options.Now.Add(d)
		s.settle()
	}
}

const (
	readyPod = `
status:
  phase: Running
  conditions: [{}, {}, {}, {status: 'True'}, {type: Ready, status: 'True'}]`
	lostPod = `
status:
  phase: Running
  conditions: [{}, {}, {}, {status: 'True'}, {type: Ready, status: 'False'}]`
)

func TestThePodOfALostNodeStaysTerminatingUntilTheNodeReturns(t *testing.T) {
	s, wait := loseNodeOf(t, "effect: NoExecute, tolerationSeconds: 300")
	wait(49 * time.Second)
	s.expect("Pod/", readyPod)
	wait(time.Second)
	s.expect("Pod/", lostPod)
	s.expect("Node/stopgap-node-a", "status: {conditions: [{type: Ready, status: Unknown}]}")
	for i, d := range []time.Duration{299 * time.Second, time.Second, time.Hour} {
		wait(d)
		isTerminating := text(s.one("Pod/"), "metadata", "deletionTimestamp") != ""
		if want := i > 0; isTerminating != want {
			t.Errorf("Pod is terminating after %v more: got %v, want %v", d, isTerminating, want)
		}
	}
	s.options.Faults = Faults{ReturnedNode: facts.DefaultNodes[0]}
	s.settle()
	s.expectCount("Pods after the node's return", "Pod/", 0)
	if taints := list(s.one("Node/stopgap-node-a"), "spec", "taints"); len(taints) > 0 {
		t.Errorf("taints after the node's return: got %v, want none", taints)
	}
}

func TestAPodThatToleratesALostNodeGoesOnlyIfTheNodeIsFenced(t *testing.T) {
	s, wait := loseNodeOf(t, "effect: NoExecute")
	wait(time.Minute)
	wait(time.Hour)
	s.expect("Pod/", lostPod)
	s.remove("Node/stopgap-node-a")
	s.settle()
	s.expectCount("Pods after the node's deletion", "Pod/", 0)
}

func TestAPodWithAFinalizerFailsIfItsNodeIsFenced(t *testing.T) {
	s, wait := loseNodeOf(t, "effect: NoExecute")
	part(s.one("Pod/"), "metadata")["finalizers"] = []any{"example.com/count"}
	wait(time.Minute)
	s.remove("Node/stopgap-node-a")
	s.settle()
	s.expect("Pod/", "status: {phase: Failed}")
}

func TestPodsAreSpreadOverNodesAlsoAfterARollout(t *testing.T) {
	s := newStore(t, strings.Replace(web, "replicas: 2", "replicas: 3", 1))
	s.settle()
	s.image("web:2")
	nodes := map[string]bool{}
	for _, key := range s.keys("Pod/") {
		nodes[text(s.one(key), "spec", "nodeName")] = true
	}
	if len(nodes) != 3 {
		t.Errorf("nodes with a Pod: got %v, want 3", nodes)
	}
}

func TestAPodStaysPendingUntilTheFaultEnds(t *testing.T) {
	s := newStore(t, strings.Replace(web, "replicas: 2", "replicas: 1", 1))
	s.options.Faults = Faults{PodWaits: IsPod}
	s.settle()
	s.expect("Pod/", "status: {conditions: [{type: PodScheduled, status: 'False'}]}")
	s.options.Faults = Faults{}
	s.settle()
	s.expect("Pod/", "status: {phase: Running}")
}

func TestAPodIsUnreadyUntilTheFaultEnds(t *testing.T) {
	s := newStore(t, podWith("restartPolicy: Always"))
	s.settle()
	s.options.Faults = Faults{PodIsUnready: IsPod}
	s.settle()
	s.expect("Pod/", `
status:
  containerStatuses: [{ready: false, restartCount: 0}]
  conditions: [{}, {}, {}, {}, {type: Ready, status: 'False'}]`)
	s.options.Faults = Faults{}
	s.settle()
	s.expect("Pod/", readyPod)
}
