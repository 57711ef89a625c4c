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

func TestAServerGetsOnlyTheGatesThatItKnows(t *testing.T) {
	for minor, want := range map[int]string{
		21: "APIServerIdentity", 35: "APIServerIdentity", 36: "UnknownVersionInteroperabilityProxy",
		37: "WebhookRoundTripLoadBalancing", 0: "ShardedListAndWatch",
	} {
		if gates := (&Server{Minor: minor}).featureGates(); !strings.HasSuffix(gates, want+"=false") {
			t.Errorf("1.%d: got %s, want %s last", minor, gates, want)
		}
	}
}
