package controllers

import (
	"testing"
)

const web = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: default}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: web:1, ports: [{name: http, containerPort: 8080}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: default, labels: {team: blue}}
spec: {type: ClusterIP, selector: {app: web}, ports: [{port: 80, targetPort: http}]}`

func TestADeploymentGetsReadyPodsThatItsServiceFinds(t *testing.T) {
	s := newStore(t, web)
	s.settle()
	s.expect("Deployment/default/web", `
metadata: {annotations: {deployment.kubernetes.io/revision: "1"}}
status:
  replicas: 2
  updatedReplicas: 2
  readyReplicas: 2
  availableReplicas: 2
  conditions:
  - {type: Available, status: "True"}
  - {type: Progressing, reason: NewReplicaSetAvailable}`)
	s.expect("ReplicaSet/", `{spec: {replicas: 2}, status: {replicas: 2, readyReplicas: 2}}`)
	s.expect("Endpoints/", `
metadata: {name: web, labels: {team: blue}}
subsets:
- addresses: [{targetRef: {kind: Pod}}, {}]
  ports: [{port: 8080, protocol: TCP}]`)
	s.expect("EndpointSlice/", `
metadata:
  generateName: web-
  labels: {kubernetes.io/service-name: web, team: blue}
  ownerReferences: [{kind: Service, name: web, controller: true}]
addressType: IPv4
endpoints: [{conditions: {ready: true, serving: true}}, {conditions: {ready: true}}]`)
	for _, key := range s.keys("Pod/") {
		s.expect(key, `
metadata: {ownerReferences: [{kind: ReplicaSet, controller: true, blockOwnerDeletion: true}]}
status: {phase: Running, containerStatuses: [{name: web, ready: true, started: true}]}`)
	}
}

func TestANewGenerationAloneIsNoEffect(t *testing.T) {
	s := newStore(t, "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: default}}")
	w := newState(s.all(), Options{})
	act := w.patch(w.find(configMapKind, "default", "a"), fields{"data": fields{"a": "b"}})
	s.store("ConfigMap/default/a", merge(s.one("ConfigMap/"), fields{"metadata": fields{"generation": 2}}))
	if act.HadEffect(s.all()) {
		t.Error("HadEffect of a discarded patch: got true, want false")
	}
	s.store("ConfigMap/default/a", merge(s.one("ConfigMap/"), fields{"data": fields{"a": "b"}}))
	if !act.HadEffect(s.all()) {
		t.Error("HadEffect of an applied patch: got false, want true")
	}
}
