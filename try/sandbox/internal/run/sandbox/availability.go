package sandbox

import (
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/actions"
	"stopgap.dev/sandbox/internal/protocol"
)

// These methods gather the facts for try/oracles/checks/availability.h.

// disruptedBy returns the value of WriteRecord.disrupted for the write that the journal has observed.
func (r *run) disruptedBy(w *protocol.WriteRecord) (groups []*protocol.PodGroup) {
	isBuiltIn := w.By == protocol.WriteRecord_CLUSTER && w.Actor != actions.OtherActor
	if w.By != protocol.WriteRecord_CONTROLLER && !isBuiltIn {
		return nil
	}
	for _, change := range r.journal.Versions() {
		groups = append(groups, controllers.Disrupted(change.Before, change.After, w.Actor, r.sandbox.snapshots.Objects)...)
	}
	return groups
}

func (r *run) describeAvailability(point *protocol.Converged) {
	point.PodGroups = controllers.PodGroups(r.sandbox.snapshots.Objects())
	point.RenewedLocks, point.AbandonedLocks = r.leadership.Liveness()
}
