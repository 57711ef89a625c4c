package podfiles

import (
	"os/exec"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"
)

const manifests = `
- kind: Pod
  spec:
    containers:
    - env:
      - {name: A, valueFrom: {secretKeyRef: {name: s, key: k}}}
      - {name: B, value: "'$(A) $$(A) $(C)"}
      - {name: C, valueFrom: {configMapKeyRef: {name: c, key: missing, optional: true}}}
      volumeMounts: [{name: p, mountPath: /../p}, {name: c, mountPath: /file, subPath: k}]
    volumes:
    - {name: c, configMap: {name: c}}
    - {name: p, projected: {sources: [{secret: {name: s}}, {configMap: {name: c, items: [{key: b, path: d/b}]}}]}}
- {apiVersion: v1, kind: Secret, metadata: {name: s}, data: {k: MQ==}}
- {apiVersion: v1, kind: Secret, metadata: {name: s, namespace: other}, data: {k: OQ==}}
- {apiVersion: v1, kind: ConfigMap, metadata: {name: c}, data: {k: "3"}, binaryData: {b: Mg==}}
`

func TestAStubGetsVariablesAndMountedFiles(t *testing.T) {
	var parsed []map[string]any
	if err := yaml.Unmarshal([]byte(manifests), &parsed); err != nil {
		t.Fatal(err)
	}
	var objects []*unstructured.Unstructured
	for _, o := range parsed {
		objects = append(objects, &unstructured.Unstructured{Object: o})
	}
	t.Chdir(t.TempDir())
	var c Container
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(objects[0].Object, &c.Pod); err != nil {
		t.Fatal(err)
	}
	c.Spec = c.Pod.Spec.Containers[0]
	if err := c.WriteForStub(objects, "env", "root"); err != nil {
		t.Fatal(err)
	}
	got, _ := exec.Command("sh", "-c", `. ./env; echo "$B ${C-unset}"; cd root; cat p/k p/d/b file`).CombinedOutput()
	if want := "'1 $(A) $(C) unset\n123"; string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
