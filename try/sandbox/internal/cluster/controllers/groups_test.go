package controllers

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/protocol"
)

func textsOf(groups []*protocol.PodGroup) (texts []string) {
	for _, g := range groups {
		texts = append(texts, fmt.Sprintf("%s %s(%s) %d/%d", g.GroupKind, g.Name, g.Container, g.Ready, g.Required))
	}
	return texts
}

// disruptedBy returns the groups that a change of one object disrupts.
func (s *store) disruptedBy(key, actor string, change func()) []*protocol.PodGroup {
	version := func() *unstructured.Unstructured {
		if s.objects[key] == nil {
			return nil
		}
		return &unstructured.Unstructured{Object: s.objects[key]}
	}
	before := version()
	change()
	return Disrupted(before, version(), actor, s.all)
}

// readyCounts lets the cluster converge, and returns the ready Pods of each group that it disrupts.
func (s *store) readyCounts() (counts []uint32) {
	s.settleOverTime(func(act *Act) {
		for _, group := range s.disruptedBy(act.Kind+"/default/"+act.Name, act.Actor, func() { s.do(act) }) {
			counts = append(counts, group.Ready)
		}
	})
	return counts
}

func labelledPod(name, container, owner string) string {
	return fmt.Sprintf(`
apiVersion: v1
kind: Pod
metadata: {name: %s, namespace: default, labels: {app: db}, ownerReferences: [%s]}
spec: {containers: [{name: %s, image: a}]}`, name, owner, container)
}

func TestPodsFormGroupsByWorkloadOwnerNameAndBudget(t *testing.T) {
	const app = "{apiVersion: example.dev/v1, kind: App, name: main, uid: app}"
	const budget = `
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: all, namespace: default}
spec: {minAvailable: 6, selector: {}}`
	s := newTimedStore(t, strings.Join([]string{
		database,
		labelledPod("a", "node", app), labelledPod("b", "node", app),
		labelledPod("c", "exporter", app),
		labelledPod("bare-0", "node", ""), labelledPod("bare-1", "node", ""),
		budget,
	}, "\n---\n"))
	s.options.Disabled = map[string]bool{garbageCollector.name: true}
	s.readyCounts()
	want := []string{
		"example.dev/App main(node) 2/0",
		"/Pod bare-*(node) 2/0",
		"example.dev/App main(exporter) 1/0",
		"apps/StatefulSet db() 3/0",
		"policy/PodDisruptionBudget all() 8/6",
	}
	if got := textsOf(PodGroups(s.all())); !slices.Equal(got, want) {
		t.Errorf("groups:\n got %q\nwant %q", got, want)
	}
	for _, c := range []struct {
		pod, actor string
		want       []string
	}{
		{
			pod:  "a",
			want: []string{"example.dev/App main(node) 1/0", "policy/PodDisruptionBudget all() 7/6"},
		},
		{pod: "a", want: nil}, // it is terminating already
		{
			pod:  "b",
			want: []string{"example.dev/App main(node) 0/0", "policy/PodDisruptionBudget all() 6/6"},
		},
	} {
		key := "Pod/default/" + c.pod
		got := textsOf(s.disruptedBy(key, c.actor, func() { s.remove(key) }))
		if !slices.Equal(got, c.want) {
			t.Errorf("groups disrupted by deleting %s: got %q, want %q", key, got, c.want)
		}
	}
}

func TestADeploymentIsOneGroupAcrossItsReplicaSets(t *testing.T) {
	for strategy, want := range map[string][]uint32{
		"{type: RollingUpdate}": {2, 2},
		"{type: RollingUpdate, rollingUpdate: {maxUnavailable: 2}}": {1, 0},
		"{type: Recreate}": nil,
	} {
		s := newTimedStore(t, strings.Replace(web, "replicas: 2", "replicas: 2\n  strategy: "+strategy, 1))
		s.readyCounts()
		s.apply(`
kind: Deployment
metadata: {name: web, namespace: default}
spec: {template: {metadata: {annotations: {a: b}}}}`)
		if got := s.readyCounts(); !slices.Equal(got, want) {
			t.Errorf("%s: ready Pods during a rollout: got %v, want %v", strategy, got, want)
		}
		s.remove("Deployment/default/web")
		if got, want := s.readyCounts(), []uint32{1, 0}; !slices.Equal(got, want) {
			t.Errorf("%s: ready Pods during a deletion: got %v, want %v", strategy, got, want)
		}
	}
}

func TestOverlappingUpdatesOfAStatefulSetDisruptOnePodAtATime(t *testing.T) {
	for _, policy := range []string{"OrderedReady", "Parallel"} {
		s := newTimedStore(t,
			strings.Replace(database, "replicas: 3", "replicas: 3\n  podManagementPolicy: "+policy, 1))
		update := func(value string) {
			s.apply(`
kind: StatefulSet
metadata: {name: db, namespace: default}
spec: {template: {metadata: {annotations: {a: ` + value + `}}}}`)
		}
		s.readyCounts()
		update("b")
		for text(s.objects["Pod/default/db-1"], "metadata", "deletionTimestamp") == "" {
			s.options.Now = s.options.Now.Add(s.options.PodPeriod)
			s.settle()
		}
		update("c")
		if got := s.readyCounts(); len(got) == 0 || slices.Min(got) != 2 {
			t.Errorf("%s: ready Pods during the updates: got %v, want a minimum of 2", policy, got)
		}
		s.apply("{kind: StatefulSet, metadata: {name: db, namespace: default}, spec: {replicas: 0}}")
		if got, want := s.readyCounts(), []uint32{2, 1, 0}; !slices.Equal(got, want) {
			t.Errorf("%s: ready Pods during a scale to zero: got %v, want %v", policy, got, want)
		}
	}
}
