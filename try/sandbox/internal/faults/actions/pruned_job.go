package actions

import (
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
)

// prunedJob is downtime during which a cleanup tool deletes each finished Job.
type prunedJob struct{ base }

func (a *prunedJob) inject(*proxy.Write) {
	a.BuiltIn.SetFaults(controllers.Faults{PruneJobs: true})
	a.passDowntime()
	a.BuiltIn.SetFaults(controllers.Faults{})
}
