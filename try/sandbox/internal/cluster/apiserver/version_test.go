package apiserver

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnUnsupportedVersionIsNotStarted(t *testing.T) {
	for version, want := range map[string]string{
		"v1.20.3":       "is Kubernetes 1.20, but the oldest supported version is 1.21",
		"v1.21.2":       "exited during startup",
		"v0.0.0-master": "exited during startup",
	} {
		dir := t.TempDir()
		script := []byte("#!/bin/sh\necho Kubernetes " + version)
		if err := os.WriteFile(filepath.Join(dir, "kube-apiserver"), script, 0o700); err != nil {
			t.Fatal(err)
		}
		_, err := Start(t.Context(), Options{Dir: dir, Assets: dir})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Start of %s: got %v, want an error with %q", version, err, want)
		}
	}
}
