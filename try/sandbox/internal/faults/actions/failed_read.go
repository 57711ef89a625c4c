package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// failedRead responds with Fault.code (403, 404 or 504) to gets and lists of Fault.group_kind. In each workload
// step, it fails the first three distinct reads that would succeed. Informers' lists are exempt.
type failedRead struct{ base }

func (a *failedRead) inject(*proxy.Write) {
	a.Session.FailReads(a.fault.GroupKind, int32(a.fault.Code))
}

func (a *failedRead) obstacle() string {
	if a.Session.HadReadToFail() {
		return ""
	}
	return "the controller made no such read of " + a.kindName()
}

func (a *failedRead) hasFired() bool { return a.Session.Fired() }
