package manifest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/protocol"
)

const definition = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: tasks.example.dev}
spec: {group: example.dev, names: {plural: tasks, kind: Task}, scope: Namespaced, versions: []}
`

func writeFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		os.MkdirAll(filepath.Dir(path), 0o755)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func TestSkipsPatchesAndTemplatesInADirectory(t *testing.T) {
	const kustomization = `resources: [bases/tasks.yaml]
patches: [{path: patches/label.yaml}]`
	const patch = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: tasks.example.dev}
spec: {conversion: {}}`
	const service = `apiVersion: v1
kind: Service
metadata: {name: a}`
	root := writeFiles(t, map[string]string{
		"bases/tasks.yaml":     definition,
		"kustomization.yaml":   kustomization,
		"patches/label.yaml":   definition,
		"patches/webhook.yaml": patch,
		"chart/a.yaml":         "kind: {{ .Values.kind }}",
		"service.yaml":         service,
		"README.md":            "# none",
	})
	in, err := ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Crds: []string{root}}})
	if err != nil {
		t.Fatal(err)
	}
	if len(in.CRDs) != 1 {
		t.Errorf("CRDs: got %d, want 1", len(in.CRDs))
	} else if got, want := in.CRDs[0].file, filepath.Join(root, "bases/tasks.yaml"); got != want {
		t.Errorf("file of the CRD: got %s, want %s", got, want)
	}
	if len(in.Skipped) != 5 {
		t.Errorf("skipped files: got %v, want 5", in.Skipped)
	}
}

func TestSplitsListsAndDocuments(t *testing.T) {
	root := writeFiles(t, map[string]string{"all.yaml": `# first
---
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Secret, metadata: {name: a}}
- {apiVersion: v1, kind: Secret, metadata: {name: b}}
---

apiVersion: v1
kind: Secret
metadata: {name: c}
---
`})
	in, err := ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{root}}})
	if err != nil {
		t.Fatal(err)
	}
	if len(in.Objects) != 3 {
		t.Fatalf("objects: got %d, want 3", len(in.Objects))
	}
	if got, want := in.Objects[2].Origin(), "all.yaml:10"; !strings.HasSuffix(got, want) {
		t.Errorf("origin of the last object: got %s, want the suffix %s", got, want)
	}
}

func TestLaterDuplicateWins(t *testing.T) {
	root := writeFiles(t, map[string]string{
		"a.yaml": `apiVersion: v1
kind: Secret
metadata: {name: a}
stringData: {key: first}`,
		"b.yaml": `apiVersion: v1
kind: Secret
metadata: {name: a, namespace: default}
stringData: {key: second}`,
		"c.yaml": `apiVersion: v1
kind: Secret
metadata: {name: a, namespace: other}`,
	})
	in, err := ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{root}}})
	if err != nil {
		t.Fatal(err)
	}
	if len(in.Objects) != 2 {
		t.Fatalf("objects: got %d, want 2", len(in.Objects))
	}
	if got, want := in.Objects[0].file, "b.yaml"; !strings.HasSuffix(got, want) {
		t.Errorf("file of the first object: got %s, want the suffix %s", got, want)
	}
	want := "defined again at " + root + "/b.yaml:1"
	if len(in.Skipped) != 1 || !strings.Contains(in.Skipped[0].Reason, want) {
		t.Errorf("skipped objects: got %v, want one with the reason %q", in.Skipped, want)
	}
}

func TestErrorsIncludeTheLine(t *testing.T) {
	const invalid = `# nothing

---
a: b
c: d: e
`
	const nameless = `apiVersion: v1
kind: Secret
metadata: {}
`
	expectError := func(q *protocol.OpenRequest, want string) {
		t.Helper()
		if _, err := ReadInput(q); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ReadInput(%v): got the error %v, want one that contains %q", q, err, want)
		}
	}
	for text, want := range map[string]string{
		invalid:  "bad.yaml:5: invalid YAML",
		nameless: "bad.yaml:1: this Secret has no metadata.name",
	} {
		root := writeFiles(t, map[string]string{"bad.yaml": text})
		expectError(&protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{root + "/bad.yaml"}}}, want)
		expectError(&protocol.OpenRequest{Campaign: &protocol.Campaign{Crds: []string{root}}}, want)
		rendered := &protocol.OpenRequest{
			Bundle: []string{root + "/bad.yaml"}, BundleTitle: "output", Campaign: &protocol.Campaign{},
		}
		expectError(rendered, strings.Replace(want, "bad.yaml", "output", 1))
		in, err := ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{root}}})
		if err != nil {
			t.Errorf("%q as a sample: got the error %v, want none", text, err)
		} else if got := in.Skipped[0]; !got.Unusable || !strings.Contains(got.File+": "+got.Reason, want) {
			t.Errorf("%q as a sample: got %v, want it unusable with %q", text, got, want)
		}
	}
	expectError(&protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{"not-there.yaml"}}}, "no such file")
}

func TestOnlyHooksThatOutlastAnInstallAreApplied(t *testing.T) {
	for annotations, want := range map[string]int{
		"a: b": 1,
		"helm.sh/hook: 'pre-upgrade, post-install'":                                   1,
		"helm.sh/hook: pre-delete":                                                    0,
		"helm.sh/hook: pre-install, helm.sh/hook-delete-policy: before-hook-creation": 1,
		"helm.sh/hook: pre-install, helm.sh/hook-delete-policy: hook-succeeded":       0,
	} {
		root := writeFiles(t, map[string]string{"all.yaml": "{apiVersion: v1, kind: Secret, metadata: {name: a, annotations: {" + annotations + "}}}"})
		in, err := ReadInput(&protocol.OpenRequest{Bundle: []string{root + "/all.yaml"}, Campaign: &protocol.Campaign{}})
		if err != nil || len(in.Objects) != want {
			t.Errorf("%s: got %v and the error %v, want %d objects", annotations, in, err, want)
		}
	}
}
