package sandbox

import (
	"strings"
	"testing"
	"time"
)

func TestATimeoutNamesItsSettingTheLastWritesAndABusyThread(t *testing.T) {
	report := timeoutReport{
		limit:        5 * time.Second,
		writes:       "made 2 writes, most recently create Job a, delete Job a",
		wasPreempted: true,
	}
	const want = "after 5s of real time (see `timeout`), " +
		"it had made 2 writes, most recently create Job a, delete Job a; " +
		"a thread had to be preempted, because it did not block"
	if got := report.String(); got != want {
		t.Errorf("report: got %q, want %q", got, want)
	}
	report.wasInterrupted = true
	if got, want := report.String(), "when it was interrupted, it had made 2"; !strings.HasPrefix(got, want) {
		t.Errorf("report after an interrupt: got %q, want the prefix %q", got, want)
	}
}
