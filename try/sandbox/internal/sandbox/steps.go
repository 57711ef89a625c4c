package sandbox

import (
	"bytes"
	"fmt"
	"net/http"
	"time"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// steps is a run's progress through the workload.
type steps struct {
	due       int    // steps to apply as soon as possible
	isOverdue bool   // the system has converged before the next step
	obstacle  string // why the last attempt to apply it failed
}

func (r *run) stepsLeft() int { return len(r.sandbox.workload) - int(r.state.StepsDone) }

// continueWorkload follows a convergence point. A step that cannot be applied is retried for one
// more horizon.
func (r *run) continueWorkload() {
	if !r.beginLockOutage() && r.stepsLeft() == 0 {
		r.stop(ending(protocol.Ended_FINISHED))
		return
	}
	if r.beginStage(); r.stepsLeft() == 0 {
		return
	}
	r.steps.due, r.steps.isOverdue = 1, true
	if r.injects(protocol.Fault_MISSED_STEPS) && r.fault.GetWrite().GetStep() == r.state.StepsDone {
		r.session.Suspend()
		r.applyEarlySteps()
		if r.fired = !r.steps.isOverdue; r.fired {
			r.steps.due = 0
		}
	}
}

// applyEarlySteps applies the fault's steps in a row. Those that must wait remain due.
func (r *run) applyEarlySteps() {
	r.steps.due = min(max(1, int(r.fault.Steps)), r.stepsLeft())
	for r.applyDueStep() && r.steps.due > 0 {
		r.drainCluster()
	}
}

// applyDueStep reports whether it has completed any request of a step.
func (r *run) applyDueStep() (hasActed bool) {
	if r.steps.due == 0 || r.Now().Before(r.advanceEnd()) {
		return false
	}
	requests := r.sandbox.workload[r.state.StepsDone][r.state.RequestsDone:]
	if r.steps.obstacle = r.unfinishedDeletion(requests); r.steps.obstacle != "" {
		return false
	}
	if len(requests) == 0 {
		r.beginAdvance()
		r.completeStep()
		r.save()
	}
	for i, a := range requests {
		w := r.sendForUser(a)
		if w == nil {
			return i > 0
		}
		r.Observe(w)
		if r.state.RequestsDone++; i == len(requests)-1 {
			r.completeStep()
		}
		r.Record(w)
	}
	return true
}

// beginAdvance starts the next step if it lets time pass. In real time it lasts at most a horizon.
func (r *run) beginAdvance() {
	s := r.sandbox
	d := s.input.Workload[r.state.StepsDone].Advance
	if !s.world.Virtual() {
		d = min(d, s.horizon)
	}
	if d > 0 {
		r.state.AdvanceUntilMs = r.Now().Add(d).UnixMilli()
	}
}

// advanceEnd returns the time before which there is no further step or convergence point.
func (r *run) advanceEnd() time.Time { return time.UnixMilli(r.state.AdvanceUntilMs) }

func (r *run) completeStep() {
	r.fired = r.fired || !r.steps.isOverdue
	r.state.StepsDone, r.state.RequestsDone = r.state.StepsDone+1, 0
	r.steps = steps{due: r.steps.due - 1}
	r.beginStage()
}

// unfinishedDeletion describes a terminating object that the requests would write to, or returns
// "". The user waits for it, as kubectl delete does, unless the request takes part in the deletion.
func (r *run) unfinishedDeletion(requests []*userRequest) string {
	for _, o := range r.sandbox.snapshots.Objects() {
		if o.GetDeletionTimestamp() == nil {
			continue
		}
		for _, a := range requests {
			isTarget := o.GroupVersionKind().GroupKind() == a.kind.GroupKind() && o.GetNamespace() == a.namespace && o.GetName() == a.name
			deletes := a.verb == "delete" || a.verb == "patch" && bytes.Contains(a.body, []byte(`"finalizers"`))
			if !deletes && (isTarget || o.GetKind() == "Namespace" && o.GetName() == a.namespace) {
				return fmt.Sprintf("%s is still terminating, with finalizers %v", invariant.NameOf(o), o.GetFinalizers())
			}
		}
	}
	return ""
}

// sendForUser returns the record of a request, or nil if it failed. An early deletion waits for its
// object to exist. Only a rejection in a fault-free run shows that the input is invalid.
func (r *run) sendForUser(a *userRequest) *protocol.WriteRecord {
	if a.template != nil {
		var err error
		if a.body, err = a.template.Expand(r.expressionState()); err != nil {
			r.steps.obstacle = fmt.Sprintf("%s: %v", a.origin, err)
			return nil
		}
	}
	code, response, err := r.sandbox.send(a)
	if !r.check(err) {
		return nil
	}
	if code < http.StatusBadRequest || code == http.StatusNotFound && a.verb == "delete" && r.steps.isOverdue {
		return &protocol.WriteRecord{
			By: protocol.WriteRecord_USER, Verb: a.verb, Group: a.kind.Group, Kind: a.kind.Kind,
			Namespace: a.namespace, Name: a.name, Subresource: a.subresource, Code: int32(code),
		}
	}
	r.steps.obstacle = apiserver.ErrorMessage(response)
	if r.request.Snapshot == r.sandbox.start && r.injects(protocol.Fault_NONE) && !isWebhookUnavailable(code, response) {
		r.stop(a.rejection(response))
	}
	return nil
}
