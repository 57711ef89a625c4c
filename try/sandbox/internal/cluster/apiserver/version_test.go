package apiserver

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnUnsupportedVersionIsNotStarted(t *testing.T) {
	for version, want := range map[string]string{
		"v1.20.3": "is Kubernetes 1.20, but the oldest supported version is 1.21", "v1.21.2": "exited during startup", "v0.0.0-master": "exited during startup",
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "kube-apiserver"), []byte("#!/bin/sh\necho Kubernetes "+version), 0o700); err != nil {
			t.Fatal(err)
		}
		if _, err := Start(t.Context(), Options{Dir: dir, Assets: dir}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", version, err, want)
		}
	}
}
