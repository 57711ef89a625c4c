package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// crash kills the controller's processes, so the trigger's write gets no response. They start again at once, with
// Fault.replaces_pod in new Pods, after the clock has skipped Fault.seconds.
type crash struct{ stopFault }

func (a *crash) inject(*proxy.Write) {
	a.Controller.Crash(Restart{ReplacesPod: a.fault.ReplacesPod, Skips: a.duration()})
}
