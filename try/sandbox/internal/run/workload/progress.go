package workload

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// Clock is the time of the run; see lockstep.Clock.
type Clock interface {
	Now() time.Time
	Virtual() bool
}

// Recorder records the user's writes.
type Recorder interface {
	// Observe notes the effect of a write, which belongs to the step that is current now.
	Observe(*protocol.WriteRecord) bool
	// Record completes that write, and takes a snapshot.
	Record(*protocol.WriteRecord)
	// Save takes a snapshot without a write.
	Save()
}

// RunConfig connects a workload to a run.
type RunConfig struct {
	State   *protocol.Snapshot // holds the position in the workload
	Clock   Clock
	Horizon time.Duration
	// IsReference is set for a run without faults. Only there does a rejected
	// request show that the input is invalid.
	IsReference bool
	Conditions  map[int]*invariant.Invariant // as in invariant.Checks

	API         API
	Objects     func() []*unstructured.Unstructured
	Expressions func() invariant.State // returns the values for a step's templates
	Recorder    Recorder
	RunClient   func(*protocol.Client) (failure string)
	Upgrade     func()      // begins to replace the controller
	OnStep      func()      // follows each completed step
	Fail        func(error) // ends the run
}

// Progress applies the steps of one run.
type Progress struct {
	steps  Steps
	config RunConfig

	due             int    // steps to apply as soon as possible
	isOverdue       bool   // the system has converged before the next step
	obstacle        string // why the last attempt to apply it failed
	isApplying      bool   // ApplyDue is running
	hasClientFailed bool   // it is not run again

	condition condition
	early     *Attempt // that of the steps that are due early; may be nil
}

// Attempt is the outcome so far of one call of ApplyEarly.
type Attempt struct {
	WasEarly bool   // one of its steps was completed without a convergence point before it
	Obstacle string // the first reason why one had to wait
}

// NewProgress continues a workload at the position in c.State. No step is due yet.
func NewProgress(steps Steps, c RunConfig) *Progress { return &Progress{steps: steps, config: c} }

// Left returns the number of steps that are not completed.
func (p *Progress) Left() int { return len(p.steps) - int(p.config.State.StepsDone) }

// NextRequests returns the requests of the next step, with their expressions evaluated now. It omits a request whose
// expression has no value, and does not apply the step.
func (p *Progress) NextRequests() (requests []*Request) {
	if p.Left() == 0 {
		return nil
	}
	for _, q := range p.steps[p.config.State.StepsDone].requests {
		if expanded, err := p.expand(q); err == nil {
			requests = append(requests, expanded)
		}
	}
	return requests
}

func (p *Progress) expand(q *Request) (_ *Request, err error) {
	expanded := *q // other runs share the request
	if q.template != nil {
		expanded.body, err = q.template.Expand(p.config.Expressions())
	}
	return &expanded, err
}

// Obstacle returns why the last attempt to apply the next step failed, or "".
func (p *Progress) Obstacle() string { return p.obstacle }

func (p *Progress) setObstacle(obstacle string) {
	p.obstacle = obstacle
	p.noteWait(obstacle)
}

func (p *Progress) noteWait(obstacle string) {
	if p.early != nil {
		p.early.Obstacle = cmp.Or(p.early.Obstacle, obstacle)
	}
}

// IsOverdue reports whether the system has converged since the last completed step.
func (p *Progress) IsOverdue() bool { return p.isOverdue }

// WaitsUntil returns the time before which there is no further step or convergence point.
func (p *Progress) WaitsUntil() time.Time { return time.UnixMilli(p.config.State.AdvanceUntilMs) }

// Wait postpones that time to at least d from now.
func (p *Progress) Wait(d time.Duration) {
	p.config.State.AdvanceUntilMs = max(p.config.State.AdvanceUntilMs, p.config.Clock.Now().Add(d).UnixMilli())
}

// Continue makes the next step due, as after a convergence point. There must be one.
func (p *Progress) Continue() {
	if p.Left() == 0 {
		panic("workload: Continue after the last step")
	}
	p.due, p.isOverdue, p.early = 1, true, nil
}

// ApplyEarly applies up to count steps in a row, and calls between after each but the last. Those that
// must wait remain due. It keeps attempt up to date until the next call or convergence point.
func (p *Progress) ApplyEarly(attempt *Attempt, count int, between func()) {
	p.due, p.early = max(p.due, min(count, p.Left())), attempt
	for p.ApplyDue() && p.due > 0 {
		between()
	}
}

// ApplyMissed is ApplyEarly after Continue. Once a step is completed, those that must wait follow the next
// convergence point as usual.
func (p *Progress) ApplyMissed(attempt *Attempt, count int, between func()) {
	p.ApplyEarly(attempt, count, between)
	if !p.isOverdue {
		p.due = 0
	}
}

// ApplyDue attempts the next step if it is due, and reports whether it has made any progress.
func (p *Progress) ApplyDue() (hasActed bool) {
	if !p.condition.wasEvaluated { // no write has followed the start or the last step
		p.Evaluate(nil)
	}
	if p.due == 0 && !p.condition.hasHeld || p.config.Clock.Now().Before(p.WaitsUntil()) {
		return false
	}
	if p.isApplying { // the controller runs during its webhooks and during a client, and may trigger a fault
		p.noteWait("the user was already applying it")
		return false
	}
	if obstacle := p.whyNotHeld(); obstacle != "" {
		p.setObstacle(obstacle)
		return false
	}
	p.isApplying = true
	defer func() { p.isApplying = false }()
	state := p.config.State
	next := p.steps[state.StepsDone]
	if next.client != nil {
		return p.runClient(next.client)
	}
	if next.isUpgrade {
		p.config.Upgrade()
		p.completeWith("upgrade", "Controller")
		return true
	}
	requests := next.requests[state.RequestsDone:]
	p.setObstacle(unfinishedDeletion(p.config.Objects(), requests))
	if p.obstacle != "" {
		return false
	}
	if len(requests) == 0 {
		p.beginAdvance(next.advance)
		p.complete()
		p.config.Recorder.Save()
		return true
	}
	for i, q := range requests {
		w := p.send(q)
		if w == nil {
			return i > 0
		}
		p.config.Recorder.Observe(w)
		state.RequestsDone++
		if isLast := i == len(requests)-1; isLast {
			p.complete()
		}
		p.config.Recorder.Record(w)
	}
	return true
}

// runClient waits for a convergence point, because the client's result must not depend on a fault's timing.
func (p *Progress) runClient(client *protocol.Client) (hasActed bool) {
	if p.hasClientFailed {
		return false
	}
	if !p.isOverdue {
		p.setObstacle("a client runs only in a converged cluster")
		return false
	}
	if failure := p.config.RunClient(client); failure != "" {
		p.hasClientFailed = true
		p.setObstacle("its client failed: " + failure)
		return true
	}
	p.completeWith("run", "Client")
	return true
}

// completeWith records a step that makes no request.
func (p *Progress) completeWith(verb, kind string) {
	w := &protocol.WriteRecord{By: protocol.WriteRecord_USER, Verb: verb, Kind: kind, Code: http.StatusOK}
	p.config.Recorder.Observe(w)
	p.complete()
	p.config.Recorder.Record(w)
}

// beginAdvance starts a step that lets time pass. In real time it lasts at most a horizon.
func (p *Progress) beginAdvance(d time.Duration) {
	if !p.config.Clock.Virtual() {
		d = min(d, p.config.Horizon)
	}
	if d > 0 {
		p.Wait(d)
	}
}

func (p *Progress) complete() {
	if p.early != nil && !p.isOverdue {
		p.early.WasEarly = true
	}
	p.config.State.StepsDone++
	p.config.State.RequestsDone = 0
	p.due, p.condition = max(0, p.due-1), condition{}
	p.isOverdue, p.obstacle = false, ""
	p.isApplying = false // the step's last write may lead to the next one
	p.config.OnStep()
}

// unfinishedDeletion describes a terminating object that the requests would write to, or returns
// "". The user waits for it, as kubectl delete does, unless the request takes part in the deletion.
func unfinishedDeletion(objects []*unstructured.Unstructured, requests []*Request) string {
	for _, o := range objects {
		if o.GetDeletionTimestamp() == nil {
			continue
		}
		for _, q := range requests {
			if q.needs(o) && !q.helpsDeletion() {
				return fmt.Sprintf("%s is still terminating, with finalizers %v", invariant.NameOf(o), o.GetFinalizers())
			}
		}
	}
	return ""
}

// needs reports whether o is the object of the request, or its Namespace.
func (q *Request) needs(o *unstructured.Unstructured) bool {
	isTarget := o.GroupVersionKind().GroupKind() == q.kind.GroupKind() && o.GetNamespace() == q.namespace && o.GetName() == q.name
	isNamespace := o.GetKind() == "Namespace" && o.GetName() == q.namespace
	return isTarget || isNamespace
}

func (q *Request) helpsDeletion() bool {
	editsFinalizers := q.verb == patchVerb && bytes.Contains(q.body, []byte(`"finalizers"`))
	return q.verb == deleteVerb || editsFinalizers
}

// send returns the record of a request, or nil if it failed.
func (p *Progress) send(q *Request) *protocol.WriteRecord {
	q, err := p.expand(q)
	if err != nil {
		p.setObstacle(fmt.Sprintf("%s: %v", q.origin, err))
		return nil
	}
	code, response, err := q.Send(p.config.API)
	if err != nil {
		p.config.Fail(err)
		return nil
	}
	// An early deletion waits for its object to exist.
	isAlreadyGone := q.verb == deleteVerb && code == http.StatusNotFound && p.isOverdue
	if code < http.StatusBadRequest || isAlreadyGone {
		return q.Record(protocol.WriteRecord_USER, code)
	}
	p.setObstacle(apiserver.ErrorMessage(response))
	if p.config.IsReference && !webhooks.IsUnavailable(code, response) {
		p.config.Fail(q.rejection(response))
	}
	return nil
}
