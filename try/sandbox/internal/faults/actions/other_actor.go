package actions

import (
	"net/http"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/workload"
)

// These parts are shared by the actions in which someone other than the controller and the user acts.

// OtherActor is WriteRecord.actor for the writes of an action.
const OtherActor = "another actor"

// send makes a request as the other actor. If the server rejects it, as for an immutable field, send returns the
// server's message. isFault sets WriteRecord.faulted.
func (b *base) send(q *workload.Request, isFault bool) (refusal string) {
	code, response, err := q.Send(b.Admin)
	b.Disturb()
	if !b.Check(err) {
		return err.Error()
	}
	if code >= http.StatusBadRequest {
		return apiserver.ErrorMessage(response)
	}
	w := q.Record(protocol.WriteRecord_CLUSTER, code)
	w.Actor, w.Faulted = OtherActor, isFault
	b.Record(w)
	return ""
}

// childEdit is the base of an action that writes to the object of the trigger's write. It implements
// Fault.at_convergence.
type childEdit struct {
	writeFault
	postponed *workload.Request
	hasObject bool
}

func (e *childEdit) hasFired() bool { return e.hasObject }
func (e *childEdit) obstacle() string {
	return "the write was not the last change of an existing object"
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
	e.postponed, e.hasObject = q, true
	if !e.fault.AtConvergence {
		e.beforeConvergence()
	}
}

func (e *childEdit) beforeConvergence() bool {
	q := e.postponed
	if q != nil {
		e.postponed = nil
		e.send(q, false)
	}
	return q != nil
}
