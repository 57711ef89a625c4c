package controllers

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

const spaces = `
{apiVersion: v1, kind: Namespace, metadata: {name: default}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: other}}
---
apiVersion: example.com/v1beta1
kind: Cactus
metadata: {name: c, namespace: default, finalizers: [example.com/mine]}`

func TestANamespaceGoesAfterAllThatIsInIt(t *testing.T) {
	manifests := []string{spaces, web, database, jobWith("completions: 1", "Never")}
	s := newStore(t, strings.Join(manifests, "\n---\n"))
	s.options.Kinds = KindsOf([]*unstructured.Unstructured{{Object: fields{"spec": fields{
		"group": "example.com", "scope": "Namespaced", "names": fields{"kind": "Cactus", "plural": "cacti"},
	}}}})
	s.options.RootCertificate = "-----BEGIN CERTIFICATE-----"
	s.settle()
	s.expect("ConfigMap/default/kube-root-ca.crt", "data: {ca.crt: '-----BEGIN CERTIFICATE-----'}")
	s.expect("ServiceAccount/default/default", "{}")
	s.remove("Namespace/default")
	s.settle()
	s.expectCount("namespaces while an object has a finalizer", "Namespace/default", 1)
	s.expectCount("objects with a finalizer", "Cactus/", 1)
	s.apply("{kind: Cactus, metadata: {name: c, namespace: default, finalizers: []}}")
	s.settle()
	want := strings.Join([]string{
		"ConfigMap/other/kube-root-ca.crt",
		"Namespace/other",
		"Node/stopgap-node-a", "Node/stopgap-node-b", "Node/stopgap-node-c",
		"ServiceAccount/other/default",
		"StorageClass/standard",
	}, " ")
	if got := strings.Join(s.keys(""), " "); got != want {
		t.Errorf("objects after the namespace's deletion:\n got %s\nwant %s", got, want)
	}
}

func TestAnActNamesTheResourceAsItIsServed(t *testing.T) {
	s := newStore(t, strings.Replace(spaces, "finalizers: [example.com/mine]",
		"ownerReferences: [{apiVersion: v1, kind: Secret, name: gone, uid: x}]", 1))
	s.options.Kinds = map[schema.GroupKind]Kind{
		{Group: "example.com", Kind: "Cactus"}: {Resource: "cacti", Namespaced: true},
	}
	act, err := Next(s.all(), s.options)
	if err != nil || act == nil {
		t.Fatalf("Next: got %v and error %v, want a request", act, err)
	}
	want := schema.GroupVersionResource{Group: "example.com", Version: "v1beta1", Resource: "cacti"}
	if act.Resource != want {
		t.Errorf("resource of the request: got %v, want %v", act.Resource, want)
	}
}

func TestAnActNamesTheVersionOnlyIfObjectsHaveOne(t *testing.T) {
	s := newStore(t, podWith("restartPolicy: Always"))
	s.settle()
	s.remove("Pod/default/one")
	for _, hasVersion := range []bool{true, false} {
		act, err := Next(s.all(), s.options)
		if err != nil {
			t.Fatal(err)
		}
		body := string(act.Body)
		if hasVersion && !strings.Contains(body, `"resourceVersion"`) {
			t.Errorf("request for an object with a version: got %s, want a resourceVersion", body)
		}
		if !hasVersion && strings.Contains(body, "resourceVersion") {
			t.Errorf("request for an object without a version: got %s, want no resourceVersion", body)
		}
		delete(part(s.one("Pod/"), "metadata"), "resourceVersion") // as stored in etcd
	}
}

func TestATokenIsIssuedAndTakenBack(t *testing.T) {
	s := newStore(t, spaces+`
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: t
  namespace: default
  annotations: {kubernetes.io/service-account.name: robot}`)
	s.settle()
	s.expect("Secret/", "data: {token: null}")
	s.apply("{apiVersion: v1, kind: ServiceAccount, metadata: {name: robot, namespace: default}}")
	s.settle()
	s.expect("Secret/", "data: {namespace: ZGVmYXVsdA==}")
	s.remove("ServiceAccount/default/robot")
	s.settle()
	s.expectCount("Secrets after the ServiceAccount's deletion", "Secret/", 0)
}

func TestConditionsKeepTheirTimeWhileTheirStatusStays(t *testing.T) {
	w := newState(nil, Options{Now: begin})
	before := w.conditions(nil, "Ready", "False", "Why", "", "lastProbeTime")
	w.options.Now = begin.Add(time.Hour)
	kept := w.conditions(before, "Ready", "False", "Other", "")[0]
	if got, want := text(kept, "lastTransitionTime"), "2026-01-01T00:00:00Z"; got != want {
		t.Errorf("lastTransitionTime with the same status: got %q, want %q", got, want)
	}
	if got, want := text(kept, "reason"), "Other"; got != want {
		t.Errorf("reason with the same status: got %q, want %q", got, want)
	}
	changed := w.conditions(before, "Ready", "True", "", "")[0]
	if got, want := text(changed, "lastTransitionTime"), "2026-01-01T01:00:00Z"; got != want {
		t.Errorf("lastTransitionTime with a new status: got %q, want %q", got, want)
	}
}
