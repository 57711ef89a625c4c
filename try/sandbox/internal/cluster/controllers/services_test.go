package controllers

import (
	"strings"
	"testing"
)

func TestEndpointsFollowPods(t *testing.T) {
	s := newStore(t, web)
	s.settle()
	s.apply("{kind: Deployment, metadata: {name: web, namespace: default}, spec: {replicas: 1}}")
	s.settle()
	s.expect("Endpoints/", "subsets: [{addresses: [{}]}]")
	s.expect("EndpointSlice/", "endpoints: [{}]")
	s.options.PodFails = imageIs("web:1")
	s.settle()
	s.expect("Endpoints/", "subsets: [{addresses: [], notReadyAddresses: [{}]}]")
	s.expect("EndpointSlice/", "endpoints: [{conditions: {ready: false, serving: false}}]")
	s.apply(`
kind: Service
metadata: {name: web, namespace: default}
spec: {publishNotReadyAddresses: true}`)
	s.settle()
	s.expect("Endpoints/", "subsets: [{addresses: [{}], notReadyAddresses: []}]")
	s.remove("Service/default/web")
	s.settle()
	s.expectCount("Endpoints and EndpointSlices after the Service's deletion", "Endpoint", 0)
}

func TestAHeadlessServiceNamesThePodsOfItsStatefulSet(t *testing.T) {
	s := newStore(t, database+`
---
apiVersion: v1
kind: Service
metadata: {name: db, namespace: default}
spec: {clusterIP: None, selector: {app: db}}`)
	s.settle()
	s.expect("EndpointSlice/", `
metadata: {labels: {service.kubernetes.io/headless: ''}}
endpoints: [{hostname: db-0}, {hostname: db-1}, {hostname: db-2}]`)
	const headless = "service.kubernetes.io/headless"
	labels := part(s.one("Endpoints/"), "metadata", "labels")
	if _, there := labels[headless]; !there {
		t.Errorf("labels of the Endpoints: got %v, want %s among them", labels, headless)
	}
}

func TestALoadBalancerHasAnAddressUntilItIsNone(t *testing.T) {
	s := newStore(t, strings.Replace(web, "ClusterIP", "LoadBalancer", 1))
	s.settle()
	address := text(list(s.one("Service/"), "status", "loadBalancer", "ingress")[0], "ip")
	if want := "198.1"; !strings.HasPrefix(address, want) {
		t.Errorf("address of the load balancer: got %q, want the prefix %q", address, want)
	}
	s.apply("{kind: Service, metadata: {name: web, namespace: default}, spec: {type: ClusterIP}}")
	s.settle()
	s.expect("Service/", "{metadata: {finalizers: []}, status: {loadBalancer: {ingress: []}}}")
}

func TestABudgetCountsItsPods(t *testing.T) {
	for _, test := range []struct{ spec, status string }{
		{"maxUnavailable: 1", `
  expectedPods: 2
  currentHealthy: 2
  desiredHealthy: 1
  disruptionsAllowed: 1
  conditions: [{status: 'True', reason: SufficientPods}]`},
		{"minAvailable: 2", `
  desiredHealthy: 2
  disruptionsAllowed: 0
  conditions: [{status: 'False', reason: InsufficientPods}]`},
		{"minAvailable: 51%", "{desiredHealthy: 2, disruptionsAllowed: 0, observedGeneration: 1}"},
	} {
		s := newStore(t, web+`
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: b, namespace: default}
spec: {selector: {matchLabels: {app: web}}, `+test.spec+`}`)
		s.settle()
		s.expect("PodDisruptionBudget/", "status: "+test.status)
	}
}
