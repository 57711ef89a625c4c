package podfiles

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

const operatorPod = `
metadata: {name: operator-0, namespace: system, labels: {app: a}}
spec:
  containers:
  - args: ["--certs=/tmp/certs", "--other=/tmp/certsX", "--config", "/etc/config.yaml", "$(NAMESPACE)/$(LEVEL)"]
    resources: {limits: {memory: 2Mi}}
    envFrom: [{prefix: P_, configMapRef: {name: c}}]
    env:
    - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
    - {name: APP, valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}}
    - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
    - {name: CPU, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
    - {name: LEVEL, valueFrom: {secretKeyRef: {name: absent, key: k}}}
    - {name: OPTIONAL, valueFrom: {secretKeyRef: {name: absent, key: k, optional: true}}}
    - {name: KEY, value: /tmp/certs/tls.key}
    - {name: KUBECONFIG, value: /elsewhere}
    volumeMounts: [{name: certs, mountPath: /tmp/certs}, {name: c, mountPath: /etc/config.yaml, subPath: k}, {name: s, mountPath: /s}]
  volumes: [{name: certs, secret: {secretName: issued}}, {name: c, configMap: {name: c}}, {name: s, secret: {secretName: s}}]
`

const operatorObjects = `
- {apiVersion: v1, kind: ConfigMap, metadata: {name: c, namespace: system}, data: {k: configured}}
- {apiVersion: v1, kind: Secret, metadata: {name: s, namespace: system}, data: {k: MQ==}}
`

func TestAProcessGetsItsContainersArgumentsVariablesAndFiles(t *testing.T) {
	c := &Container{Certificate: map[string][]byte{"tls.key": []byte("ours")}}
	var parsed []map[string]any
	if yaml.Unmarshal([]byte(operatorPod), &c.Pod) != nil || yaml.Unmarshal([]byte(operatorObjects), &parsed) != nil {
		t.Fatal("invalid YAML")
	}
	c.Spec = c.Pod.Spec.Containers[0]
	objects := []*unstructured.Unstructured{{Object: parsed[0]}, {Object: parsed[1]}}
	t.Chdir(t.TempDir())
	if _, _, err := c.Prepare(objects, "root"); err == nil || !strings.Contains(err.Error(), "LEVEL needs the key k of the Secret absent") {
		t.Errorf("a missing Secret: %v", err)
	}
	c.Overrides = map[string]string{"LEVEL": "debug"}
	arguments, variables, err := c.Prepare(objects, "root")
	if want := []string{"--certs=root/tmp/certs", "--other=/tmp/certsX", "--config", "root/etc/config.yaml", "system/debug"}; !slices.Equal(arguments, want) {
		t.Errorf("arguments: %q, %v", arguments, err)
	}
	if !maps.Equal(variables, map[string]string{"HOSTNAME": "operator-0", "P_k": "configured", "NAMESPACE": "system", "APP": "a", "MEMORY": "2", "LEVEL": "debug", "KEY": "root/tmp/certs/tls.key"}) {
		t.Errorf("variables: %q", variables)
	}
	for path, want := range map[string]string{"tmp/certs/tls.key": "ours", "etc/config.yaml": "configured", "s/k": "1", "s/tls.key": ""} {
		if got, _ := os.ReadFile("root/" + path); string(got) != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}

func TestOnlyAShippedCertificateIsReplaced(t *testing.T) {
	c := &Container{Certificate: map[string][]byte{"tls.crt": []byte("ours")}}
	yaml.Unmarshal([]byte(operatorPod), &c.Pod)
	c.Spec = c.Pod.Spec.Containers[0]
	secret := func(encoded string) []*unstructured.Unstructured {
		return []*unstructured.Unstructured{{Object: map[string]any{
			"apiVersion": "v1", "kind": "Secret", "metadata": map[string]any{"name": "issued", "namespace": "system"},
			"data": map[string]any{"tls.crt": encoded},
		}}}
	}
	c.Shipped = c.Certificates(secret("MQ=="))
	root := t.TempDir()
	for encoded, want := range map[string]string{"": "ours", "MQ==": "ours", "Mg==": "2"} {
		c.Update(nil, secret(encoded), root)
		if got, _ := os.ReadFile(root + "/tmp/certs/tls.crt"); string(got) != want {
			t.Errorf("%q: got %q, want %q", encoded, got, want)
		}
	}
}

func TestARemovedKeyLeavesTheVolume(t *testing.T) {
	c := &Container{}
	var parsed []map[string]any
	yaml.Unmarshal([]byte(operatorPod), &c.Pod)
	yaml.Unmarshal([]byte(operatorObjects), &parsed)
	c.Spec = c.Pod.Spec.Containers[0]
	full, root := []*unstructured.Unstructured{{Object: parsed[1]}}, t.TempDir()
	c.Update(nil, full, root)
	if _, err := os.Stat(root + "/s/k"); err != nil {
		t.Fatal(err)
	}
	emptied := full[0].DeepCopy()
	delete(emptied.Object, "data")
	c.Update(full, []*unstructured.Unstructured{emptied}, root)
	if _, err := os.Stat(root + "/s/k"); err == nil {
		t.Error("the file remains")
	}
}
