package controllers

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// image changes a Deployment's container image.
func (s *store) image(image string) {
	s.apply("{kind: Deployment, metadata: {name: web, namespace: default}, spec: {template: {spec: {containers: [{name: web, image: '" + image + "', ports: [{name: http, containerPort: 8080}]}]}}}}")
	s.settle()
}

func TestADeploymentRollsOutAndBack(t *testing.T) {
	s := newStore(t, web)
	s.settle()
	first := s.one("ReplicaSet/")
	s.image("web:2")
	if sets := s.keys("ReplicaSet/"); len(sets) != 2 {
		t.Fatal(sets)
	}
	s.expect("ReplicaSet/default/"+text(first, "metadata", "name"), `{spec: {replicas: 0}, status: {replicas: 0}}`)
	s.expect("Deployment/", `{metadata: {annotations: {deployment.kubernetes.io/revision: "2"}}, status: {replicas: 2, updatedReplicas: 2, unavailableReplicas: 0}}`)
	s.image("web:1")
	s.expect("ReplicaSet/default/"+text(first, "metadata", "name"), `{metadata: {annotations: {deployment.kubernetes.io/revision: "3"}}, spec: {replicas: 2}}`)
	if sets, pods := s.keys("ReplicaSet/"), s.keys("Pod/"); len(sets) != 2 || len(pods) != 2 {
		t.Error(sets, pods)
	}
}

func TestOldPodsStayUntilNewOnesAreReadyUnlessTheyAreRecreated(t *testing.T) {
	for strategy, first := range map[string]string{"RollingUpdate": "create", "Recreate": "delete"} {
		t.Run(strategy, func(t *testing.T) {
			s := newStore(t, strings.Replace(web, "replicas: 2", "replicas: 2\n  strategy: {type: "+strategy+"}", 1))
			s.settle()
			s.image("web:2")
			if acts := s.acted("replicaset"); len(acts) != 4 || !strings.Contains(acts[0], first) || !strings.Contains(acts[1], "delete") {
				t.Error(acts)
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
		t.Error("paused:", now)
	}
	s.options.PodFails = imageIs("web:2")
	s.apply("{kind: Deployment, metadata: {name: web, namespace: default}, spec: {paused: false}}")
	s.settle()
	s.expect("Deployment/", "status: {replicas: 3, updatedReplicas: 1, readyReplicas: 2, conditions: [{type: Available, status: 'True'}, {reason: ReplicaSetUpdated}]}")
	s.options.Now = s.options.Now.Add(10 * time.Minute)
	s.settle()
	s.expect("Deployment/", "status: {conditions: [{}, {status: 'False', reason: ProgressDeadlineExceeded}]}")
	s.options.PodFails = nil
	s.settle()
	s.expect("Deployment/", "status: {replicas: 2, updatedReplicas: 2, readyReplicas: 2, conditions: [{}, {reason: NewReplicaSetAvailable}]}")
}

func TestADaemonSetRunsOnEachNode(t *testing.T) {
	s := newStore(t, workloads+`
---
{apiVersion: v1, kind: Node, metadata: {name: one}}
---
{apiVersion: v1, kind: Node, metadata: {name: two}}`)
	s.settle()
	s.expect("DaemonSet/", "status: {desiredNumberScheduled: 2, numberReady: 2, updatedNumberScheduled: 2, observedGeneration: 1}")
	nodes := []string{}
	for _, key := range s.keys("Pod/") {
		nodes = append(nodes, text(s.objects[key], "spec", "nodeName"))
	}
	if slices.Sort(nodes); !slices.Equal(nodes, []string{"one", "two"}) {
		t.Error(nodes)
	}
	old := s.keys("Pod/")
	s.apply("{kind: DaemonSet, metadata: {name: agent, namespace: default}, spec: {template: {spec: {containers: [{name: agent, image: 'new:1'}]}}}}")
	s.settle()
	s.expect("DaemonSet/", "status: {numberReady: 2, updatedNumberScheduled: 2, observedGeneration: 2}")
	if now := s.keys("Pod/"); len(now) != 2 || len(s.acted("daemonset")) != 4 {
		t.Error(old, now, s.acts)
	}
}

func TestOldRevisionsAreForgottenBeyondALimit(t *testing.T) {
	s := newStore(t, strings.Join([]string{web, database, workloads}, "\n---\n"))
	for _, limited := range []string{"{kind: Deployment, metadata: {name: web", "{kind: StatefulSet, metadata: {name: db", "{kind: DaemonSet, metadata: {name: agent"} {
		for _, image := range []string{"a:1", "a:2", "a:3", "a:4"} {
			s.apply(limited + ", namespace: default}, spec: {revisionHistoryLimit: 1, template: {spec: {containers: [{name: c, image: '" + image + "'}]}}}}")
			s.settle()
		}
	}
	if kept := append(s.keys("ReplicaSet/"), s.keys("ControllerRevision/")...); len(kept) != 6 {
		t.Error(kept)
	}
	s.expectConverged()
}
