package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// staleState serves the state after Fault.stale_writes to the first reads of Fault.group_kind that permit a stale
// response. It also refuses streaming lists, which are consistent.
type staleState struct{ watchFault }

func (a *staleState) whyImpossible(w *proxy.Write) string {
	if a.fault.StaleWrites > a.Journal.Count() {
		return "the run had not reached the stale state"
	}
	return a.watchFault.whyImpossible(w)
}

func (a *staleState) inject(*proxy.Write) {
	a.Session.ServeStale(a.fault.GroupKind, a.VersionAfter(a.fault.StaleWrites), a.fire)
}

func (a *staleState) obstacle() string {
	if a.Session.HadStaleTolerantRead() {
		return ""
	}
	return "no read of the restarted controller permitted a stale response"
}
