package podfiles

import (
	"maps"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

const operatorPod = `
metadata: {name: operator-0, namespace: system, labels: {app: a}}
spec:
  containers:
  - resources: {limits: {memory: 2Mi}}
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
    volumeMounts:
    - {name: certs, mountPath: /tmp/certs}
    - {name: c, mountPath: /etc/config.yaml, subPath: k}
    - {name: s, mountPath: /s}
  volumes:
  - {name: certs, secret: {secretName: issued}}
  - {name: c, configMap: {name: c}}
  - {name: s, secret: {secretName: s}}
`

const operatorObjects = `
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: c, namespace: system}
  data: {k: configured}
- apiVersion: v1
  kind: Secret
  metadata: {name: s, namespace: system}
  data: {k: MQ==}
`

func TestAProcessGetsItsContainersVariablesAndFiles(t *testing.T) {
	c := &Container{Certificate: map[string][]byte{"tls.key": []byte("ours")}}
	var parsed []map[string]any
	if err := yaml.Unmarshal([]byte(operatorPod), &c.Pod); err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal([]byte(operatorObjects), &parsed); err != nil {
		t.Fatal(err)
	}
	c.Spec = c.Pod.Spec.Containers[0]
	objects := []*unstructured.Unstructured{{Object: parsed[0]}, {Object: parsed[1]}}
	const problem = "LEVEL needs the key k of the Secret absent"
	if _, err := c.HostVariables(objects); err == nil || !strings.Contains(err.Error(), problem) {
		t.Errorf("HostVariables with a missing Secret: got the error %v, want %q", err, problem)
	}
	c.Overrides = map[string]string{"LEVEL": "debug"}
	variables, _ := c.HostVariables(objects)
	want := map[string]string{
		"HOSTNAME":  "operator-0",
		"P_k":       "configured",
		"NAMESPACE": "system",
		"APP":       "a",
		"MEMORY":    "2",
		"LEVEL":     "debug",
		"KEY":       "/tmp/certs/tls.key",
	}
	if !maps.Equal(variables, want) {
		t.Errorf("variables: got %q, want %q", variables, want)
	}
	for i, want := range []map[string]File{
		{"tls.key": {"ours", 0o644}},
		{"k": {"configured", 0o644}},
		{"k": {"1", 0o644}},
	} {
		if got, _ := c.Volume(c.Pod.Spec.Volumes[i], objects, nil); !maps.Equal(got, want) {
			t.Errorf("files of the volume %s: got %v, want %v", c.Pod.Spec.Volumes[i].Name, got, want)
		}
	}
}

func TestOnlyAnEmptyOrInvalidCertificateIsReplaced(t *testing.T) {
	c := &Container{Certificate: map[string][]byte{"tls.crt": []byte("ours")}}
	yaml.Unmarshal([]byte(operatorPod), &c.Pod)
	c.Spec = c.Pod.Spec.Containers[0]
	secret := func(encoded string) []*unstructured.Unstructured {
		return []*unstructured.Unstructured{{Object: map[string]any{
			"apiVersion": "v1", "kind": "Secret", "metadata": map[string]any{"name": "issued", "namespace": "system"},
			"data": map[string]any{"tls.crt": encoded},
		}}}
	}
	c.Invalid = []string{"1"}
	for encoded, want := range map[string]string{"": "ours", "MQ==": "ours", "Mg==": "2"} {
		files, _ := c.Volume(c.Pod.Spec.Volumes[0], secret(encoded), nil)
		if got := files["tls.crt"].Data; got != want {
			t.Errorf("tls.crt if the Secret has %q: got %q, want %q", encoded, got, want)
		}
	}
}
