package apiserver

import (
	"cmp"
	"os"
	"testing"
	"time"
)

func TestStartRetriesAServerThatIsNotReady(t *testing.T) {
	defer func(original []time.Duration) { startTimeouts = original }(startTimeouts)
	startTimeouts = append([]time.Duration{500 * time.Millisecond}, startTimeouts...)
	assets := cmp.Or(os.Getenv("KUBEBUILDER_ASSETS"), "../../../../../.stopgap/kubernetes/bin")
	s, err := Start(t.Context(), Options{Dir: t.TempDir(), Assets: assets})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop()
	if err := s.checkReady(); err != nil {
		t.Errorf("readiness after Start: got %v, want no error", err)
	}
}
