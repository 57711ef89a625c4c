package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// failedRead responds with Fault.code (403, 404 or 504) to gets and lists of Fault.group_kind. In each workload
// step, it fails the first three distinct reads that would succeed. Informers' lists are exempt.
type failedRead struct {
	processFault
	failure *proxy.ReadFailure
}

func (a *failedRead) inject(*proxy.Write) {
	a.failure = a.Session.FailReads(a.fault.GroupKind, int32(a.fault.Code), a.fire)
}

func (a *failedRead) obstacle() string {
	if a.failure.HadRead {
		return ""
	}
	return "the controller made no such read of " + a.kindName()
}
