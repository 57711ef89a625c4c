package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// failedCall is failed-read or rejected-write with Fault.call. An HTTP call gets Fault.code, an SQL statement is
// canceled, and any other command is lost with its connection. In each workload step, that happens once in each of the
// first three external states that the call meets.
type failedCall struct{ processFault }

func (a *failedCall) inject(*proxy.Write) {
	a.Session.FailCalls(a.fault.Call, int32(a.fault.Code), a.fire)
}

func (a *failedCall) obstacle() string { return "the controller made no such call" }
