package controllers

import (
	"slices"
	"strings"
	"testing"
)

const database = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: default}
spec:
  replicas: 3
  serviceName: db
  selector: {matchLabels: {app: db}}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  template:
    metadata: {labels: {app: db, tier: data}}
    spec: {containers: [{name: db, image: db:1}]}
  volumeClaimTemplates:
  - metadata: {name: data, labels: {disk: fast}}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}`

// acted returns the requests for Pods themselves, in order.
func (s *store) acted(who string) []string {
	return slices.DeleteFunc(slices.Clone(s.acts), func(act string) bool {
		return !strings.HasPrefix(act, who) || !strings.Contains(act, "Pod/")
	})
}

func TestAStatefulSetMakesPodsInOrderWithClaims(t *testing.T) {
	s := newStore(t, database)
	s.settle()
	want := []string{
		"statefulset controller: create Pod/default/db-0",
		"statefulset controller: create Pod/default/db-1",
		"statefulset controller: create Pod/default/db-2",
	}
	if got := s.acted("statefulset"); !slices.Equal(got, want) {
		t.Errorf("requests for Pods:\n got %q\nwant %q", got, want)
	}
	revision := text(s.one("ControllerRevision/"), "metadata", "name")
	s.expect("Pod/default/db-1", `
metadata:
  labels:
    app: db
    statefulset.kubernetes.io/pod-name: db-1
    apps.kubernetes.io/pod-index: "1"
    controller-revision-hash: `+revision+`
spec:
  hostname: db-1
  subdomain: db
  volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-1}}]`)
	s.expect("PersistentVolumeClaim/default/data-db-1", `
metadata: {labels: {app: db, tier: null, disk: fast}, finalizers: [kubernetes.io/pvc-protection]}
status: {phase: Bound, capacity: {storage: 1Gi}}`)
	s.expect("StatefulSet/", `
status:
  replicas: 3
  readyReplicas: 3
  currentReplicas: 3
  updatedReplicas: 3
  observedGeneration: 1
  currentRevision: `+revision+`
  updateRevision: `+revision)
}

func TestAStatefulSetFollowsItsTemplate(t *testing.T) {
	for _, test := range []struct{ name, strategy, images string }{
		{
			name:     "all",
			strategy: "{type: RollingUpdate, rollingUpdate: {partition: 0}}",
			images:   "db:2 db:2 db:2",
		},
		{
			name:     "from a partition on",
			strategy: "{type: RollingUpdate, rollingUpdate: {partition: 2}}",
			images:   "db:1 db:1 db:2",
		},
		{
			name:     "when they are deleted",
			strategy: "{type: OnDelete, rollingUpdate: null}",
			images:   "db:1 db:2 db:1",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newStore(t, database)
			s.settle()
			s.apply(`
kind: StatefulSet
metadata: {name: db, namespace: default}
spec:
  updateStrategy: ` + test.strategy + `
  template: {spec: {containers: [{name: db, image: 'db:2'}]}}`)
			s.settle()
			s.remove("Pod/default/db-1") // recreated at the same revision
			s.settle()
			images := []string{}
			for _, key := range s.keys("Pod/") {
				images = append(images, text(list(s.objects[key], "spec", "containers")[0], "image"))
			}
			if got := strings.Join(images, " "); got != test.images {
				t.Errorf("images of the Pods: got %q, want %q", got, test.images)
			}
			s.expectCount("revisions", "ControllerRevision/", 2)
			status := part(s.one("StatefulSet/"), "status")
			complete := text(status, "currentRevision") == text(status, "updateRevision")
			if want := test.name == "all"; complete != want {
				t.Errorf("currentRevision equals updateRevision: got %v, want %v", complete, want)
			}
		})
	}
}

func TestClaimsOutliveAStatefulSetUnlessItsPolicySaysOtherwise(t *testing.T) {
	for _, test := range []struct {
		policy          string
		scaled, deleted int
	}{
		{policy: "{}", scaled: 3, deleted: 3},
		{policy: "{whenScaled: Delete, whenDeleted: Retain}", scaled: 1, deleted: 1},
		{policy: "{whenScaled: Retain, whenDeleted: Delete}", scaled: 3, deleted: 0},
		{policy: "{whenScaled: Delete, whenDeleted: Delete}", scaled: 1, deleted: 0},
	} {
		t.Run(test.policy, func(t *testing.T) {
			s := newStore(t, database+"\n  persistentVolumeClaimRetentionPolicy: "+test.policy)
			s.settle()
			s.apply("{kind: StatefulSet, metadata: {name: db, namespace: default}, spec: {replicas: 1}}")
			s.settle()
			if acts := s.acted("statefulset"); len(acts) != 2 || !strings.HasSuffix(acts[0], "db-2") {
				t.Errorf("requests for Pods: got %q, want 2, the first for db-2", acts)
			}
			s.expectCount("claims after scaling down", "PersistentVolumeClaim/", test.scaled)
			s.expectCount("volumes after scaling down", "PersistentVolume/", test.scaled)
			s.remove("StatefulSet/default/db")
			s.settle()
			s.expectCount("claims after the deletion", "PersistentVolumeClaim/", test.deleted)
			s.expectCount("Pods after the deletion", "Pod/", 0)
		})
	}
}

func TestPodsOutliveARecreatedStatefulSet(t *testing.T) {
	s := newStore(t, database)
	s.settle()
	uid := at(s.one("Pod/default/db-1"), "metadata", "uid")
	s.remove("StatefulSet/default/db", "Orphan")
	s.settle()
	s.apply(database)
	s.settle()
	if now := at(s.one("Pod/default/db-1"), "metadata", "uid"); now != uid {
		t.Errorf("UID of the Pod: got %v, want %v as before", now, uid)
	}
	owner := text(s.one("StatefulSet/"), "metadata", "uid")
	s.expect("Pod/default/db-1", "metadata: {ownerReferences: [{kind: StatefulSet, uid: "+owner+"}]}")
}
