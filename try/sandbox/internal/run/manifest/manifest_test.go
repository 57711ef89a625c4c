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
	root := writeFiles(t, map[string]string{
		"bases/tasks.yaml":     definition,
		"kustomization.yaml":   "resources: [bases/tasks.yaml]\npatches: [{path: patches/label.yaml}]",
		"patches/label.yaml":   definition,
		"patches/webhook.yaml": "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {name: tasks.example.dev}\nspec: {conversion: {}}",
		"chart/a.yaml":         "kind: {{ .Values.kind }}",
		"service.yaml":         "apiVersion: v1\nkind: Service\nmetadata: {name: a}",
		"README.md":            "# none",
	})
	in, err := ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Crds: []string{root}}})
	if err != nil {
		t.Fatal(err)
	}
	if len(in.CRDs) != 1 || in.CRDs[0].file != filepath.Join(root, "bases/tasks.yaml") {
		t.Errorf("taken: %+v", in.CRDs)
	}
	if len(in.Skipped) != 5 {
		t.Errorf("passed over: %+v", in.Skipped)
	}
}

func TestSplitsListsAndDocuments(t *testing.T) {
	root := writeFiles(t, map[string]string{"all.yaml": "# first\n---\napiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Secret, metadata: {name: a}}\n" +
		"- {apiVersion: v1, kind: Secret, metadata: {name: b}}\n---\n\napiVersion: v1\nkind: Secret\nmetadata: {name: c}\n---\n"})
	in, err := ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{root}}})
	if err != nil || len(in.Objects) != 3 {
		t.Fatalf("%v: %+v", err, in)
	}
	if Origin := in.Objects[2].Origin(); !strings.HasSuffix(Origin, "all.yaml:10") {
		t.Errorf("the last begins at %s", Origin)
	}
}

func TestLaterDuplicateWins(t *testing.T) {
	root := writeFiles(t, map[string]string{
		"a.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData: {key: first}",
		"b.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: a, namespace: default}\nstringData: {key: second}",
		"c.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: a, namespace: other}",
	})
	in, err := ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{root}}})
	if err != nil || len(in.Objects) != 2 || !strings.HasSuffix(in.Objects[0].file, "b.yaml") {
		t.Fatalf("%v: %+v", err, in.Objects)
	}
	if len(in.Skipped) != 1 || !strings.Contains(in.Skipped[0].Reason, "defined again at "+root+"/b.yaml:1") {
		t.Errorf("passed over: %+v", in.Skipped)
	}
}

func TestErrorsIncludeTheLine(t *testing.T) {
	for text, want := range map[string]string{
		"# nothing\n\n---\na: b\nc: d: e\n":            "bad.yaml:5: invalid YAML",
		"apiVersion: v1\nkind: Secret\nmetadata: {}\n": "bad.yaml:1: this Secret has no metadata.name",
	} {
		root := writeFiles(t, map[string]string{"bad.yaml": text})
		for _, q := range []*protocol.OpenRequest{{Campaign: &protocol.Campaign{Apply: []string{root + "/bad.yaml"}}}, {Campaign: &protocol.Campaign{Crds: []string{root}}}} {
			if _, err := ReadInput(q); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: %v", text, err)
			}
		}
		rendered := &protocol.OpenRequest{Bundle: []string{root + "/bad.yaml"}, BundleTitle: "output", Campaign: &protocol.Campaign{}}
		if _, err := ReadInput(rendered); err == nil || !strings.Contains(err.Error(), strings.Replace(want, "bad.yaml", "output", 1)) {
			t.Errorf("%q from a tool: %v", text, err)
		}
		in, err := ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{root}}})
		if err != nil || !in.Skipped[0].Unusable || !strings.Contains(in.Skipped[0].File+": "+in.Skipped[0].Reason, want) {
			t.Errorf("%q as a sample: %v, %v", text, in, err)
		}
	}
	if _, err := ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{"not-there.yaml"}}}); err == nil || !strings.Contains(err.Error(), "no such file") {
		t.Errorf("%v", err)
	}
}
