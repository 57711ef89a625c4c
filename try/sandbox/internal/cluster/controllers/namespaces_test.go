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
{apiVersion: example.com/v1beta1, kind: Cactus, metadata: {name: c, namespace: default, finalizers: [example.com/mine]}}`

func TestANamespaceGoesAfterAllThatIsInIt(t *testing.T) {
	s := newStore(t, spaces+"\n---\n"+strings.Join([]string{web, database, jobWith("completions: 1", "Never")}, "\n---\n"))
	s.options.Kinds = KindsOf([]*unstructured.Unstructured{{Object: fields{"spec": fields{
		"group": "example.com", "scope": "Namespaced", "names": fields{"kind": "Cactus", "plural": "cacti"},
	}}}})
	s.options.RootCertificate = "-----BEGIN CERTIFICATE-----"
	s.settle()
	s.expect("ConfigMap/default/kube-root-ca.crt", "data: {ca.crt: '-----BEGIN CERTIFICATE-----'}")
	s.expect("ServiceAccount/default/default", "{}")
	s.remove("Namespace/default")
	s.settle()
	if len(s.keys("Namespace/default")) != 1 || len(s.keys("Cactus/")) != 1 {
		t.Error("it did not wait for a finalizer")
	}
	s.apply("{kind: Cactus, metadata: {name: c, namespace: default, finalizers: []}}")
	s.settle()
	if left := strings.Join(s.keys(""), " "); left != "ConfigMap/other/kube-root-ca.crt Namespace/other Node/stopgap-node-a Node/stopgap-node-b Node/stopgap-node-c ServiceAccount/other/default StorageClass/standard" {
		t.Error(left)
	}
}

func TestAnActNamesTheResourceAsItIsServed(t *testing.T) {
	s := newStore(t, strings.Replace(spaces, "finalizers: [example.com/mine]", "ownerReferences: [{apiVersion: v1, kind: Secret, name: gone, uid: x}]", 1))
	s.options.Kinds = map[schema.GroupKind]Kind{{Group: "example.com", Kind: "Cactus"}: {Resource: "cacti", Namespaced: true}}
	act, err := Next(s.all(), s.options)
	if err != nil || act == nil || act.Resource != (schema.GroupVersionResource{Group: "example.com", Version: "v1beta1", Resource: "cacti"}) {
		t.Error(act, err)
	}
}

func TestAnActNamesTheVersionOnlyIfObjectsHaveOne(t *testing.T) {
	s := newStore(t, podWith("restartPolicy: Always"))
	s.settle()
	s.remove("Pod/default/one")
	for _, version := range []string{`"resourceVersion"`, ""} {
		act, err := Next(s.all(), s.options)
		if err != nil || !strings.Contains(string(act.Body), version) || version == "" && strings.Contains(string(act.Body), "resourceVersion") {
			t.Errorf("%v %s", err, act.Body)
		}
		delete(part(s.one("Pod/"), "metadata"), "resourceVersion") // as stored in etcd
	}
}

func TestATokenIsIssuedAndTakenBack(t *testing.T) {
	s := newStore(t, spaces+`
---
{apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token, metadata: {name: t, namespace: default, annotations: {kubernetes.io/service-account.name: robot}}}`)
	s.settle()
	s.expect("Secret/", "data: {token: null}")
	s.apply("{apiVersion: v1, kind: ServiceAccount, metadata: {name: robot, namespace: default}}")
	s.settle()
	s.expect("Secret/", "data: {namespace: ZGVmYXVsdA==}")
	s.remove("ServiceAccount/default/robot")
	s.settle()
	if secrets := s.keys("Secret/"); len(secrets) > 0 {
		t.Error(secrets)
	}
}

func TestConditionsKeepTheirTimeWhileTheirStatusStays(t *testing.T) {
	w := newState(nil, Options{Now: begin})
	before := w.conditions(nil, "Ready", "False", "Why", "", "lastProbeTime")
	w.options.Now = begin.Add(time.Hour)
	if now := w.conditions(before, "Ready", "False", "Other", ""); text(now[0], "lastTransitionTime") != "2026-01-01T00:00:00Z" || text(now[0], "reason") != "Other" {
		t.Error(now)
	}
	if now := w.conditions(before, "Ready", "True", "", ""); text(now[0], "lastTransitionTime") != "2026-01-01T01:00:00Z" {
		t.Error(now)
	}
}
