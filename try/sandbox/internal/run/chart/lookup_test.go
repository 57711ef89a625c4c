package chart

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLookupFindsOnlyTheInstalledCRDs(t *testing.T) {
	const (
		crds = `lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" `
		own  = `(` + crds + `"tasks.example.dev")`
	)
	earlier := filepath.Join(t.TempDir(), "crds.yaml")
	text := strings.NewReplacer("tasks", "apps", "Task", "App", "served: true", "served: true, storage: true").Replace(definition)
	if err := os.WriteFile(earlier, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	for expression, want := range map[string]string{
		own + ".spec.names.kind":                                                      "Task",
		own + ".spec.names.listKind":                                                  "TaskList",
		"(last " + own + ".status.conditions).type":                                   "Established",
		`(` + crds + `"apps.example.dev").status.storedVersions`:                      "[v1]",
		crds + `"absent.example.dev"`:                                                 "map[]",
		`len (` + crds + `"").items`:                                                  "2",
		`(first (` + crds + `"").items).metadata.name`:                                "apps.example.dev",
		`(last (` + crds + `"").items).kind`:                                          "CustomResourceDefinition",
		`last (list (set ` + own + `.spec "group" "changed") ` + own + `.spec.group)`: "example.dev",
		`lookup "v1" "Secret" "default" "tasks.example.dev"`:                          "map[]",
		`(lookup "v1" "Pod" "default" "").items`:                                      "[]",
		`(lookup "example.dev/v1" "App" "" "").kind`:                                  "AppList",
		`lookup "absent.dev/v1" "App" "" ""`:                                          "map[]",
		strings.Replace(own, "/v1", "/v1beta1", 1):                                    "map[]",
	} {
		o := chartWith(t, listOf(expression))
		o.CRDs = []string{earlier}
		if got := rendered(t, o)[0]; got != want {
			t.Errorf("%s: got %s, want %s", expression, got, want)
		}
	}
}

func TestLookupConvertsACRDForAnOldServer(t *testing.T) {
	o := chartWith(t, listOf(`(lookup "apiextensions.k8s.io/v1beta1" "CustomResourceDefinition" "" "tasks.example.dev").spec.version`))
	o.Kubernetes = "1.21"
	if got := rendered(t, o)[0]; got != "v1" {
		t.Errorf("spec.version: got %s, want v1", got)
	}
}
