package sandbox

import (
	"context"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/protocol"
)

func TestATimeoutNamesItsSettingTheLastWritesAndABusyThread(t *testing.T) {
	interrupted, interrupt := context.WithCancel(t.Context())
	r := &run{
		sandbox: &sandbox{world: &lockstep.World{WasPreempted: true}, interrupted: interrupted},
		request: &protocol.RunRequest{TimeoutMs: 5000},
		startup: startup{phase: beforeFirstRequest + 1},
		journal: journal{own: []string{"create Job a", "delete Job a"}},
	}
	const want = "after 5s of real time (see `timeout`), it had made 2 writes, most recently create Job a, delete Job a; " +
		"a thread computed for ten seconds without a system call"
	if got := r.detailAt(protocol.Ended_TIMEOUT); got != want {
		t.Error(got)
	}
	interrupt()
	if got := r.detailAt(protocol.Ended_TIMEOUT); !strings.HasPrefix(got, "when it was interrupted, it had made 2") {
		t.Error(got)
	}
}
