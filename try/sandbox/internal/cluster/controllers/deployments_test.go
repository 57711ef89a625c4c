package controllers

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// image changes a Deployment's container image.
func (s *store) image(image string) {
	s.apply(`
kind: Deployment
metadata: {name: web, namespace: default}
spec:
  template:
    spec:
      containers:
      - {name: web, image: '` + image + `', ports: [{name: http, containerPort: 8080}]}`)
	s.settle()
}

func TestADeploymentRollsOutAndBack(t *testing.T) {
	s := newStore(t, web)
	s.settle()
	first := "ReplicaSet/default/" + text(s.one("ReplicaSet/"), "metadata", "name")
	s.image("web:2")
	if sets := s.keys("ReplicaSet/"); len(sets) != 2 {
		t.Fatalf("ReplicaSets after the rollout: got %q, want 2", sets)
	}
	s.expect(first, `{spec: {replicas: 0}, status: {replicas: 0}}`)
	s.expect("Deployment/", `
metadata: {annotations: {deployment.kubernetes.io/revision: "2"}}
status: {replicas: 2, updatedReplicas: 2, unavailableReplicas: 0}`)
	s.image("web:1")
	s.expect(first, `
metadata: {annotations: {deployment.kubernetes.io/revision: "3"}}
spec: {replicas: 2}`)
	s.expectCount("ReplicaSets after the rollback", "ReplicaSet/", 2)
	s.expectCount("Pods after the rollback", "Pod/", 2)
}

func TestOldPodsStayUntilNewOnesAreReadyUnlessTheyAreRecreated(t *testing.T) {
	for strategy, first := range map[string]string{"RollingUpdate": "create", "Recreate": "delete"} {
		t.Run(strategy, func(t *testing.T) {
			s := newStore(t, strings.Replace(web, "replicas: 2", "replicas: 2\n  strategy: {type: "+strategy+"}", 1))
			s.settle()
			s.image("web:2")
			acts := s.acted("replicaset")
			if len(acts) != 4 {
				t.Fatalf("requests for Pods: got %q, want 4", acts)
			}
			if !strings.Contains(acts[0], first) || !strings.Contains(acts[1], "delete") {
				t.Errorf("first two requests for Pods: got %q, want %s and delete", acts[:2], first)
			}
		})
	}
}

func TestADeploymentThatIsPausedOrCrashesKeepsItsOldPods(t *testing.T) {
	s := newStore(t, web)
	s.settle()
	old := s.keys("Pod/")
	s.apply("{kind: Deployment, metadata: {name: web, namespace: default}, spec: {paused: true}}")
	s.image("web:2")
	if now := s.keys("Pod/"); !slices.Equal(now, old) {
		t.Errorf("Pods of a paused Deployment: got %q, want %q", now, old)
	}
	s.options.PodFails = imageIs("web:2")
	s.apply("{kind: Deployment, metadata: {name: web, namespace: default}, spec: {paused: false}}")
	s.settle()
	s.expect("Deployment/", `
status:
  replicas: 3
  updatedReplicas: 1
  readyReplicas: 2
  conditions: [{type: Available, status: 'True'}, {reason: ReplicaSetUpdated}]`)
	s.options.Now = s.options.Now.Add(10 * time.Minute)
	s.settle()
	s.expect("Deployment/", "status: {conditions: [{}, {status: 'False', reason: ProgressDeadlineExceeded}]}")
	s.options.PodFails = nil
	s.settle()
	s.expect("Deployment/", `
status:
  replicas: 2
  updatedReplicas: 2
  readyReplicas: 2
  conditions: [{}, {reason: NewReplicaSetAvailable}]`)
}

func TestADaemonSetRunsOnEachNode(t *testing.T) {
	s := newStore(t, workloads+`
---
{apiVersion: v1, kind: Node, metadata: {name: one}}
---
{apiVersion: v1, kind: Node, metadata: {name: two}}`)
	s.settle()
	s.expect("DaemonSet/", `
status:
  desiredNumberScheduled: 2
  numberReady: 2
  updatedNumberScheduled: 2
  observedGeneration: 1`)
	nodes := []string{}
	for _, key := range s.keys("Pod/") {
		nodes = append(nodes, text(s.objects[key], "spec", "nodeName"))
	}
	slices.Sort(nodes)
	if want := []string{"one", "two"}; !slices.Equal(nodes, want) {
		t.Errorf("nodes of the Pods: got %q, want %q", nodes, want)
	}
	s.apply(`
kind: DaemonSet
metadata: {name: agent, namespace: default}
spec: {template: {spec: {containers: [{name: agent, image: 'new:1'}]}}}`)
	s.settle()
	s.expect("DaemonSet/", "status: {numberReady: 2, updatedNumberScheduled: 2, observedGeneration: 2}")
	s.expectCount("Pods after the update", "Pod/", 2)
	if acts := s.acted("daemonset"); len(acts) != 4 {
		t.Errorf("requests for Pods during the update: got %q, want 4", acts)
	}
}

func TestOldRevisionsAreForgottenBeyondALimit(t *testing.T) {
	s := newStore(t, strings.Join([]string{web, database, workloads}, "\n---\n"))
	for _, limited := range []struct{ kind, name string }{
		{"Deployment", "web"}, {"StatefulSet", "db"}, {"DaemonSet", "agent"},
	} {
		for _, image := range []string{"a:1", "a:2", "a:3", "a:4"} {
			s.apply(`
kind: ` + limited.kind + `
metadata: {name: ` + limited.name + `, namespace: default}
spec:
  revisionHistoryLimit: 1
  template: {spec: {containers: [{name: c, image: '` + image + `'}]}}`)
			s.settle()
		}
	}
	if kept := append(s.keys("ReplicaSet/"), s.keys("ControllerRevision/")...); len(kept) != 6 {
		t.Errorf("revisions of three workloads: got %q, want 6", kept)
	}
	s.expectConverged()
}
