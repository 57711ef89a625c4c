package manifest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/protocol"
)

const configMap = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n"

func readApplied(path string) (*Input, error) {
	return ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{path}}})
}

func TestFollowsLinksToDirectoriesOnce(t *testing.T) {
	root := writeFiles(t, map[string]string{"real/tasks.yaml": definition, "outer/README.md": ""})
	for link, target := range map[string]string{"link": "real", "outer/inner": "../real", "real/loop": "."} {
		if err := os.Symlink(target, filepath.Join(root, link)); err != nil {
			t.Fatal(err)
		}
	}
	for _, path := range []string{"link", "outer"} {
		in, err := ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Crds: []string{filepath.Join(root, path)}}})
		if err != nil || len(in.CRDs) != 1 {
			t.Errorf("%s: got %v and %v, want one CRD", path, in, err)
		}
	}
}

func TestRefusesAnObjectThatWouldBeDropped(t *testing.T) {
	for text, want := range map[string]string{
		strings.Replace(configMap, "apiVersion", "apiversion", 1): "a.yaml:1: this object has no apiVersion",
		strings.Replace(configMap, "kind", "Kind", 1):             "a.yaml:1: this object has no kind",
		configMap + configMap:                                     "a.yaml:4",
	} {
		_, err := readApplied(filepath.Join(writeFiles(t, map[string]string{"a.yaml": text}), "a.yaml"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestOnlyADirectoryWithoutManifestsCountsAsSkipped(t *testing.T) {
	for file, want := range map[string]bool{"notes.txt": true, "values.yaml": false} {
		in, err := readApplied(writeFiles(t, map[string]string{file: "kind: small"}))
		if err != nil || len(in.Skipped) != 1 || in.Skipped[0].HasObjects != want {
			t.Errorf("%s: got %v and %v", file, in, err)
		}
	}
}

func TestAnErrorAboutASecretGivesOnlyItsPlace(t *testing.T) {
	const secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData:\n  key: *hunter2\n"
	_, err := readApplied(filepath.Join(writeFiles(t, map[string]string{"a.yaml": secret}), "a.yaml"))
	if err == nil || strings.Contains(err.Error(), "hunter2") || !strings.Contains(err.Error(), "a.yaml:") {
		t.Errorf("got %v", err)
	}
}
