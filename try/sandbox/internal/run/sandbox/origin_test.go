package sandbox

import (
	"slices"
	"testing"

	"stopgap.dev/sandbox/internal/protocol"
)

func TestAnInexactRepetitionNamesWhatDiffers(t *testing.T) {
	snapshot := func(timeMs int64, digest string) *protocol.Snapshot {
		return &protocol.Snapshot{
			TimeMs:  timeMs,
			Objects: map[string]string{"/a": "same", "/b": digest},
			Origin:  &protocol.Origin{Number: 1},
		}
	}
	for other, want := range map[*protocol.Snapshot][]string{
		snapshot(1, "x"): nil,
		snapshot(2, "x"): {"time_ms"},
		snapshot(1, "y"): {"objects", "first at /b"},
	} {
		if got := differingParts(snapshot(1, "x"), other); !slices.Equal(got, want) {
			t.Errorf("differing parts of %v: got %q, want %q", other, got, want)
		}
	}
}

func TestAnInexactRepetitionQuotesADifferingLog(t *testing.T) {
	read := func(digest string) ([]byte, error) { return []byte("starting\n" + digest), nil }
	before := map[string]string{"a": "same", "b": "segment 1"}
	for digest, want := range map[string]string{
		"segment 1": "",
		"segment 2": `; a container printed "segment 1", and now "segment 2"`,
	} {
		if got := differingLogLine(before, map[string]string{"a": "same", "b": digest}, read); got != want {
			t.Errorf("differing line for %q: got %q, want %q", digest, got, want)
		}
	}
}
