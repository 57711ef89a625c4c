package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// prunedJob is downtime during which a cleanup tool deletes each finished Job.
type prunedJob struct{ downtimeFault }

func (a *prunedJob) inject(*proxy.Write) {
	a.BuiltIn.SetPruning(true)
	a.passDowntime()
	a.BuiltIn.SetPruning(false)
}
