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
	return slices.DeleteFunc(slices.Clone(s.acts), func(act string) bool { return !strings.HasPrefix(act, who) || !strings.Contains(act, "Pod/") })
}

func TestAStatefulSetMakesPodsInOrderWithClaims(t *testing.T) {
	s := newStore(t, database)
	s.settle()
	if acts := strings.Join(s.acted("statefulset"), "\n"); acts != `statefulset controller: create Pod/default/db-0
statefulset controller: create Pod/default/db-1
statefulset controller: create Pod/default/db-2` {
		t.Error(acts)
	}
	revision := text(s.one("ControllerRevision/"), "metadata", "name")
	s.expect("Pod/default/db-1", `
metadata: {labels: {app: db, statefulset.kubernetes.io/pod-name: db-1, apps.kubernetes.io/pod-index: "1", controller-revision-hash: `+revision+`}}
spec: {hostname: db-1, subdomain: db, volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-1}}]}`)
	s.expect("PersistentVolumeClaim/default/data-db-1", `
metadata: {labels: {app: db, tier: null, disk: fast}, finalizers: [kubernetes.io/pvc-protection]}
status: {phase: Bound, capacity: {storage: 1Gi}}`)
	s.expect("StatefulSet/", `status: {replicas: 3, readyReplicas: 3, currentReplicas: 3, updatedReplicas: 3, observedGeneration: 1, currentRevision: `+revision+`, updateRevision: `+revision+`}`)
}

func TestAStatefulSetFollowsItsTemplate(t *testing.T) {
	for _, test := range []struct{ name, strategy, images string }{
		{"all", "{type: RollingUpdate, rollingUpdate: {partition: 0}}", "db:2 db:2 db:2"},
		{"from a partition on", "{type: RollingUpdate, rollingUpdate: {partition: 2}}", "db:1 db:1 db:2"},
		{"when they are deleted", "{type: OnDelete, rollingUpdate: null}", "db:1 db:2 db:1"},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newStore(t, database)
			s.settle()
			s.apply("{kind: StatefulSet, metadata: {name: db, namespace: default}, spec: {updateStrategy: " + test.strategy + ", template: {spec: {containers: [{name: db, image: 'db:2'}]}}}}")
			s.settle()
			s.remove("Pod/default/db-1") // recreated at the same revision
			s.settle()
			images := []string{}
			for _, key := range s.keys("Pod/") {
				images = append(images, text(list(s.objects[key], "spec", "containers")[0], "image"))
			}
			if got := strings.Join(images, " "); got != test.images {
				t.Error(got)
			}
			if revisions := s.keys("ControllerRevision/"); len(revisions) != 2 {
				t.Error(revisions)
			}
			complete := text(s.one("StatefulSet/"), "status", "currentRevision") == text(s.one("StatefulSet/"), "status", "updateRevision")
			if complete != (test.name == "all") {
				t.Errorf("complete: %v", complete)
			}
		})
	}
}

func TestClaimsOutliveAStatefulSetUnlessItsPolicySaysOtherwise(t *testing.T) {
	for _, test := range []struct {
		policy          string
		scaled, deleted int
	}{
		{"{}", 3, 3},
		{"{whenScaled: Delete, whenDeleted: Retain}", 1, 1},
		{"{whenScaled: Retain, whenDeleted: Delete}", 3, 0},
		{"{whenScaled: Delete, whenDeleted: Delete}", 1, 0},
	} {
		t.Run(test.policy, func(t *testing.T) {
			s := newStore(t, database+"\n  persistentVolumeClaimRetentionPolicy: "+test.policy)
			s.settle()
			s.apply("{kind: StatefulSet, metadata: {name: db, namespace: default}, spec: {replicas: 1}}")
			s.settle()
			if acts := s.acted("statefulset"); len(acts) != 2 || !strings.HasSuffix(acts[0], "db-2") {
				t.Error(acts)
			}
			if claims := s.keys("PersistentVolumeClaim/"); len(claims) != test.scaled || len(s.keys("PersistentVolume/")) != test.scaled {
				t.Error("scaled:", claims)
			}
			s.remove("StatefulSet/default/db")
			s.settle()
			if claims := s.keys("PersistentVolumeClaim/"); len(claims) != test.deleted || len(s.keys("Pod/")) != 0 {
				t.Error("deleted:", claims)
			}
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
		t.Error("the Pod was recreated")
	}
	s.expect("Pod/default/db-1", "metadata: {ownerReferences: [{kind: StatefulSet, uid: "+text(s.one("StatefulSet/"), "metadata", "uid")+"}]}")
}
