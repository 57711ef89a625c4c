package podfiles

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	core "k8s.io/api/core/v1"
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
- apiVersion: v1
  kind: Secret
  metadata: {name: s}
  data: {k: MQ==}
- apiVersion: v1
  kind: Secret
  metadata: {name: s, namespace: other}
  data: {k: OQ==}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: c}
  data: {k: "3"}
  binaryData: {b: Mg==}
`

func FuzzNoNameLeadsAFileOutside(f *testing.F) {
	for _, name := range []string{"", "..", "../victim", "link", "link/victim", "link/new/file"} {
		f.Add(name, "", "victim")
		f.Add("/", name, name)
		f.Add("/", "", name)
	}
	objects := []*unstructured.Unstructured{{Object: map[string]any{
		"apiVersion": "v1", "kind": "ConfigMap", "data": map[string]any{"key": "bad"},
	}}}
	f.Fuzz(func(t *testing.T, mountPath, subPath, itemPath string) {
		parent := t.TempDir()
		root, victim := filepath.Join(parent, "root"), filepath.Join(parent, "victim")
		if err := errors.Join(
			os.Mkdir(root, 0o700), os.Symlink(parent, root+"/link"), os.WriteFile(victim, []byte("good"), 0o600),
		); err != nil {
			t.Fatal(err)
		}
		source := &core.ConfigMapVolumeSource{Items: []core.KeyToPath{{Key: "key", Path: itemPath}}}
		var c Container
		c.Pod.Spec.Volumes = []core.Volume{{VolumeSource: core.VolumeSource{ConfigMap: source}}}
		c.Spec.VolumeMounts = []core.VolumeMount{{MountPath: mountPath, SubPath: subPath}}
		c.WriteForStub(objects, nil, root+"/env", root) // it may refuse the names
		if entries, _ := os.ReadDir(parent); len(entries) != 2 {
			t.Errorf("entries of the parent directory: got %v, want only root and victim", entries)
		}
		if text, _ := os.ReadFile(victim); string(text) != "good" {
			t.Errorf("content of the victim: got %q, want %q", text, "good")
		}
	})
}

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
	if err := c.WriteForStub(objects, nil, "env", "root"); err != nil {
		t.Fatal(err)
	}
	got, _ := exec.Command("sh", "-c", `. ./env; echo "$B ${C-unset}"; cd root; cat p/k p/d/b file`).CombinedOutput()
	if want := "'1 $(A) $(C) unset\n123"; string(got) != want {
		t.Errorf("variables and files: got %q, want %q", got, want)
	}
}
