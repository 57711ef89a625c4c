package controllers

import (
	"fmt"
	"strings"
	"testing"
)

// settleWithout postpones each request for an object whose name starts with the prefix, and performs the others.
func (s *store) settleWithout(prefix string) {
	s.t.Helper()
	s.options.Postponed = map[string]bool{}
	for range 600 {
		act, err := Next(s.all(), s.options)
		switch {
		case err != nil:
			s.t.Fatal(err)
		case act == nil:
			return
		case strings.HasPrefix(act.Name, prefix):
			s.options.Postponed[act.Key()] = true
		default:
			s.do(act)
		}
	}
	s.t.Fatal("the cluster has not converged after 600 steps")
}

func TestAPostponedRequestHoldsUpNoOtherWorkload(t *testing.T) {
	const server = `
apiVersion: apps/v1
kind: %[1]s
metadata: {name: %[2]s, namespace: a}
spec:
  selector: {matchLabels: {app: %[2]s}}
  template: {metadata: {labels: {app: %[2]s}}, spec: {containers: [{name: c, image: i}]}}
---
`
	const job = `
apiVersion: batch/v1
kind: %s
metadata: {name: %s, namespace: a}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}
---
`
	for kind, workload := range map[string]string{
		"Deployment": server, "ReplicaSet": server, "StatefulSet": server, "DaemonSet": server, "Job": job,
	} {
		t.Run(kind, func(t *testing.T) {
			s := newStore(t, fmt.Sprintf(workload, kind, "first")+fmt.Sprintf(workload, kind, "second"))
			s.settleWithout("first")
			if len(s.keys("Pod/a/first")) > 0 || len(s.keys("Pod/a/second")) == 0 {
				t.Errorf("the Pods are %q, want only those of the second workload", s.keys("Pod/"))
			}
		})
	}
}

func TestAPostponedDeletionHoldsUpNoOtherGarbage(t *testing.T) {
	const gone = "{apiVersion: v1, kind: Secret, name: gone, uid: x}"
	s := newStore(t, owned("first", "a", gone)+owned("second", "a", gone))
	s.settleWithout("first")
	if got, want := fmt.Sprint(s.keys("ConfigMap/")), "[ConfigMap/a/first]"; got != want {
		t.Errorf("remaining ConfigMaps: got %s, want %s", got, want)
	}
}

func TestAReplicaSetDoesNotReplaceAPodThatItWaitsToAdopt(t *testing.T) {
	s := newStore(t, `
apiVersion: v1
kind: Pod
metadata: {name: orphan, namespace: a, labels: {app: web}}
spec: {containers: [{name: c, image: i}]}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web, namespace: a}
spec:
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: i}]}}`)
	s.settleWithout("orphan")
	if got, want := fmt.Sprint(s.keys("Pod/")), "[Pod/a/orphan]"; got != want {
		t.Errorf("the Pods are %s, want %s", got, want)
	}
}
