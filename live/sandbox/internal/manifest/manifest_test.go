package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const definition = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: tasks.example.dev}
spec: {group: example.dev, names: {plural: tasks, kind: Task}, scope: Namespaced, versions: []}
`

func folder(t *testing.T, files map[string]string) string {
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

func TestOfAFolderOnlyWholeObjectsAreTaken(t *testing.T) {
	root := folder(t, map[string]string{
		"bases/tasks.yaml":     definition,
		"kustomization.yaml":   "resources: [bases/tasks.yaml]\npatches: [{path: patches/label.yaml}]",
		"patches/label.yaml":   definition,
		"patches/webhook.yaml": "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {name: tasks.example.dev}\nspec: {conversion: {}}",
		"chart/a.yaml":         "kind: {{ .Values.kind }}",
		"service.yaml":         "apiVersion: v1\nkind: Service\nmetadata: {name: a}",
		"README.md":            "# none",
	})
	in, err := readInput(&openRequest{CRDs: []string{root}})
	if err != nil {
		t.Fatal(err)
	}
	if len(in.definitions) != 1 || in.definitions[0].file != filepath.Join(root, "bases/tasks.yaml") {
		t.Errorf("taken: %+v", in.definitions)
	}
	if len(in.passedOver) != 5 {
		t.Errorf("passed over: %+v", in.passedOver)
	}
}

func TestListsAndDocumentsAreTakenApart(t *testing.T) {
	root := folder(t, map[string]string{"all.yaml": "# first\n---\napiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Secret, metadata: {name: a}}\n" +
		"- {apiVersion: v1, kind: Secret, metadata: {name: b}}\n---\n\napiVersion: v1\nkind: Secret\nmetadata: {name: c}\n---\n"})
	in, err := readInput(&openRequest{Given: []string{root}})
	if err != nil || len(in.given) != 3 {
		t.Fatalf("%v: %+v", err, in)
	}
	if origin := in.given[2].origin(); !strings.HasSuffix(origin, "all.yaml:10") {
		t.Errorf("the last begins at %s", origin)
	}
}

func TestOfTwoObjectsWithOneNameTheLaterCounts(t *testing.T) {
	root := folder(t, map[string]string{
		"a.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData: {key: first}",
		"b.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: a, namespace: default}\nstringData: {key: second}",
		"c.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: a, namespace: other}",
	})
	in, err := readInput(&openRequest{Given: []string{root}})
	if err != nil || len(in.given) != 2 || !strings.HasSuffix(in.given[0].file, "b.yaml") {
		t.Fatalf("%v: %+v", err, in.given)
	}
	if len(in.passedOver) != 1 || !strings.Contains(in.passedOver[0].Why, "given again at "+root+"/b.yaml:1") {
		t.Errorf("passed over: %+v", in.passedOver)
	}
}

func TestAMistakeIsToldWithItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"# nothing\n\n---\na: b\nc: d: e\n":            "bad.yaml:5: this is no YAML",
		"apiVersion: v1\nkind: Secret\nmetadata: {}\n": "bad.yaml:1: this Secret has no metadata.name",
	} {
		_, err := readInput(&openRequest{Given: []string{folder(t, map[string]string{"bad.yaml": text})}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
	if _, err := readInput(&openRequest{Given: []string{"not-there.yaml"}}); err == nil || !strings.Contains(err.Error(), "no such file") {
		t.Errorf("%v", err)
	}
}
