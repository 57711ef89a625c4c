package actions

import (
	"net/http"
	"slices"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/workload"
)

// These parts are shared by the actions in which someone other than the controller and the user acts.

// OtherActor is WriteRecord.actor for the writes of an action.
const OtherActor = "another actor"

// send makes a request as the other actor. The server may reject it, as for an immutable field. isFault
// sets WriteRecord.faulted.
func (b *base) send(q *workload.Request, isFault bool) {
	code, _, err := q.Send(b.Admin)
	b.Disturb()
	if b.Check(err) && code < http.StatusBadRequest {
		w := q.Record(protocol.WriteRecord_CLUSTER, code)
		w.Actor, w.Faulted = OtherActor, isFault
		b.Record(w)
	}
}

// runningPod returns the Pod that Fault.pod and Fault.pod_index name, or nil.
func (b *base) runningPod() *protocol.RunningPod {
	running := slices.DeleteFunc(b.Kubelet.RunningPods(), func(pod *protocol.RunningPod) bool {
		return !proxy.MatchesPattern(b.fault.Pod, pod.Name)
	})
	if int(b.fault.PodIndex) >= len(running) || b.IsOver() {
		return nil
	}
	return running[b.fault.PodIndex]
}

// childEdit is the base of an action that writes to the object of the trigger's write. It implements
// Fault.at_convergence.
type childEdit struct {
	base
	postponed *workload.Request
}

// changeBy returns the versions of the object before and after w, which is the last write.
func (e *childEdit) changeBy(w *proxy.Write) (change invariant.Change, exists bool) {
	for _, c := range e.Journal.Versions() {
		if c.After != nil && c.After.GetKind() == w.Kind && c.After.GetName() == w.Name {
			return c, true
		}
	}
	return invariant.Change{}, false
}

func (e *childEdit) sendOrPostpone(q *workload.Request) {
	e.postponed = q
	if !e.fault.AtConvergence {
		e.beforeConvergence()
	}
}

func (e *childEdit) isPending() bool { return e.postponed != nil }

func (e *childEdit) beforeConvergence() bool {
	q := e.postponed
	if q != nil {
		e.postponed = nil
		e.send(q, false)
	}
	return q != nil
}
