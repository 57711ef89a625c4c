package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// staleState serves Fault.snapshot to the first reads of Fault.group_kind that permit a stale response. It
// also refuses streaming lists, which are consistent.
type staleState struct{ base }

func (a *staleState) inject(*proxy.Write) { a.Session.ServeStale(a.fault.GroupKind, a.StaleVersion) }

func (a *staleState) obstacle() string {
	if a.Session.HadStaleTolerantRead() {
		return ""
	}
	return "no read of the restarted controller permitted a stale response"
}

func (a *staleState) hasFired() bool { return a.Session.Fired() }
