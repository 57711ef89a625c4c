package controllers

import (
	"fmt"
	"math/rand"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// workloads has one workload of each kind and its dependencies.
const workloads = `
apiVersion: v1
kind: Namespace
metadata: {name: default}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent, namespace: default}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec: {containers: [{name: agent, image: 'agent:1'}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web, namespace: default}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
---
apiVersion: v1
kind: Service
metadata: {name: db, namespace: default}
spec: {type: LoadBalancer, selector: {app: db}, ports: [{port: 80}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: notes, namespace: default, finalizers: []}
`

// Makes random changes, also while the controllers are working, and checks the converged state.
func TestRandomHistoriesConverge(t *testing.T) {
	for seed := range int64(25) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewSource(seed))
			job := jobWith("completions: 2, parallelism: 2", "Never")
			s := newStore(t, strings.Join([]string{workloads, web, database, job}, "\n---\n"))
			history := []string{}
			for range 5 {
				for range random.Intn(40) {
					if act, _ := Next(s.all(), s.options); act != nil {
						s.do(act)
					}
				}
				history = append(history, s.disturb(random))
			}
			s.settle()
			s.expectConverged()
			if t.Failed() {
				t.Log(strings.Join(history, "\n"))
			}
		})
	}
}

// disturb makes one random user change and describes it.
func (s *store) disturb(random *rand.Rand) string {
	keys := s.keys("")
	key := keys[random.Intn(len(keys))]
	kind, name := text(s.objects[key], "kind"), text(s.objects[key], "metadata", "name")
	scalable := kind == "Deployment" || kind == "StatefulSet"
	switch change := random.Intn(3); {
	case scalable && change == 0:
		replicas := random.Intn(4)
		s.apply(fmt.Sprintf(`
kind: %s
metadata: {name: %s, namespace: default}
spec: {replicas: %d}`, kind, name, replicas))
		return fmt.Sprint("scale ", key, " to ", replicas)
	case scalable && change == 1:
		image := random.Intn(3)
		s.apply(fmt.Sprintf(`
kind: %s
metadata: {name: %s, namespace: default}
spec: {template: {spec: {containers: [{name: %s, image: 'other:%d'}]}}}`, kind, name, name, image))
		return fmt.Sprint("change the image of ", key, " to ", image)
	case kind == "Namespace" && change < 2:
		return "nothing"
	}
	policy := []string{"Background", "Foreground", "Orphan"}[random.Intn(3)]
	s.remove(key, policy)
	return "delete " + key + " " + policy
}

// expectConverged checks the invariants of a converged cluster.
func (s *store) expectConverged() {
	s.t.Helper()
	w := newState(s.all(), s.options)
	uids := map[string]bool{}
	for _, o := range w.objects {
		uids[o.uid] = true
	}
	for _, key := range s.keys("") {
		stored := s.objects[key]
		status, spec := part(stored, "status"), part(stored, "spec")
		if text(stored, "metadata", "deletionTimestamp") != "" && !inUse(w, key) {
			s.t.Errorf("%s is terminating and unused, want it removed", key)
		}
		for _, owner := range list(stored, "metadata", "ownerReferences") {
			if !uids[text(owner, "uid")] {
				s.t.Errorf("%s has the missing owner %v, want only existing owners", key, owner)
			}
		}
		switch text(stored, "kind") {
		case "Deployment", "StatefulSet":
			want := number(1, spec, "replicas")
			for _, field := range []string{"readyReplicas", "updatedReplicas", "replicas"} {
				if got := number(0, status, field); got != want {
					s.t.Errorf("%s: status.%s: got %d, want %d", key, field, got, want)
				}
			}
			observed, generation := at(status, "observedGeneration"), at(stored, "metadata", "generation")
			if !same(observed, generation) {
				s.t.Errorf("%s: observedGeneration: got %v, want %v", key, observed, generation)
			}
		case "Job":
			if !isTrue(newObject(&unstructured.Unstructured{Object: stored}), "Complete") {
				s.t.Errorf("%s: conditions: got %v, want Complete", key, at(status, "conditions"))
			}
		case "Pod":
			if phase := text(status, "phase"); phase != "Running" && phase != "Succeeded" {
				s.t.Errorf("%s: phase: got %q, want Running or Succeeded", key, phase)
			}
		case "PersistentVolumeClaim", "PersistentVolume":
			if phase := text(status, "phase"); phase != "Bound" {
				s.t.Errorf("%s: phase: got %q, want Bound", key, phase)
			}
		}
	}
}

// inUse reports whether a claim is used by a Pod, or a volume by a claim.
func inUse(w *state, key string) bool {
	kind, name := key[:strings.Index(key, "/")], key[strings.LastIndex(key, "/")+1:]
	switch kind {
	case "PersistentVolumeClaim":
		return used(w, w.find(claimKind, "default", name), true)
	case "PersistentVolume":
		claimName := text(w.find(volumeKind, "", name).all, "spec", "claimRef", "name")
		return w.find(claimKind, "default", claimName) != nil
	}
	return false
}
