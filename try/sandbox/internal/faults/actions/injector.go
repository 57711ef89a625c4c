package actions

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// Injector injects at most one fault, and its background. The run calls its methods at fixed points of the loop; see
// docs/internals/try.md#the-run-loop. It implements proxy.Interceptor.
type Injector struct {
	run        *Run
	fault      *protocol.Fault
	actions    []action  // that of Trigger.during, if any, and then the fault's own
	background *Injector // nil without Fault.background
	begun      int       // the number of actions whose inject has been called

	writesBefore uint32 // see CountWrite
}

// NewInjector accepts a nil or empty fault. It returns an error for an unknown action.
func NewInjector(fault *protocol.Fault) (*Injector, error) {
	in := &Injector{fault: fault}
	for _, name := range []string{fault.GetTrigger().GetDuring(), fault.GetAction()} {
		if name == "" {
			continue
		}
		if all[name] == nil {
			return nil, fmt.Errorf("the sandbox has no action %q; see internal/faults/actions/actions.go", name)
		}
		in.actions = append(in.actions, all[name]())
	}
	var err error
	if fault.GetBackground() != nil {
		in.background, err = NewInjector(fault.Background)
	}
	return in, err
}

// Replicas returns the largest number of the controller's replicas that run at once. Only this method may
// precede Start.
func (in *Injector) Replicas() int {
	most := 1
	for _, a := range in.actions {
		most = max(most, a.replicas())
	}
	return most
}

// Start precedes the controller's first process.
func (in *Injector) Start(r *Run) {
	in.run = r
	for _, a := range in.actions {
		a.attach(r, in.fault)
	}
	if in.background != nil {
		in.background.Start(r)
	}
	if in.awaits(protocol.Trigger_START) || in.awaitsStep(0) {
		in.beginNext(nil)
	}
}

func (in *Injector) active() []action {
	if in.background == nil {
		return in.actions[:in.begun]
	}
	return slices.Concat(in.background.active(), in.actions[:in.begun])
}

// first returns the Injector whose trigger comes first. With a background, the other trigger is a write.
func (in *Injector) first() *Injector { return cmp.Or(in.background, in) }

func (in *Injector) awaitsStep(step int32) bool {
	return in.awaits(protocol.Trigger_BEFORE_STEP) && in.fault.Trigger.Step == step
}

func (in *Injector) beginNext(w *proxy.Write) {
	in.begun++
	in.actions[in.begun-1].inject(w)
}

// awaits reports whether the trigger has this moment, and has not occurred yet.
func (in *Injector) awaits(moment protocol.Trigger_Moment) bool {
	return len(in.actions) > 0 && in.begun == 0 && in.fault.GetTrigger().GetMoment() == moment
}

func (in *Injector) isInStep() bool {
	trigger := in.fault.GetTrigger()
	return cmp.Or(trigger.GetWrite().GetStep(), trigger.GetStep()) == in.run.State.StepsDone
}

// BeforeWrite implements proxy.Interceptor.
func (in *Injector) BeforeWrite(w *proxy.Write) {
	if w.IsTarget && in.awaits(protocol.Trigger_BEFORE_WRITE) {
		in.beginNext(w)
	}
	for _, a := range in.active() {
		a.beforeWrite(w)
	}
}

// AfterWrite implements proxy.Interceptor.
func (in *Injector) AfterWrite(w *proxy.Write) {
	if w.IsTarget && in.awaits(protocol.Trigger_AFTER_WRITE) {
		in.beginNext(w)
	}
	for _, a := range in.active() {
		a.afterWrite(w)
	}
}

// Act is called whenever all programs are idle, before any timer fires. It reports whether it has done
// anything.
func (in *Injector) Act() bool {
	isDuringOther := len(in.actions) == 2 && in.begun == 1
	if isDuringOther && in.isInStep() && in.actions[0].holdsUpController() {
		in.beginNext(nil)
		return true
	}
	return slices.ContainsFunc(in.active(), action.act)
}

// AfterShortTimers is called whenever all programs are idle, and no timer is about to continue their work.
func (in *Injector) AfterShortTimers() {
	for _, a := range in.active() {
		a.afterShortTimers()
	}
}

// BeforeJump is called before the clock jumps or the system converges. It reports whether an action is in
// progress that the controller must notice as in real time. The jump is then short, and there is no convergence.
func (in *Injector) BeforeJump() bool { return slices.ContainsFunc(in.active(), action.beforeJump) }

// ExcusesDelay reports whether the time that passes now is left out of Converged.delay_ms.
func (in *Injector) ExcusesDelay() bool { return slices.ContainsFunc(in.active(), action.excusesDelay) }

// BeforeConvergence is called when the system would converge. It reports whether it has done anything, which
// postpones the convergence.
func (in *Injector) BeforeConvergence() bool {
	return slices.ContainsFunc(in.active(), action.beforeConvergence)
}

// Deadline returns a time that no jump may pass, and before which the system must not converge. It may be zero.
func (in *Injector) Deadline() time.Time {
	for _, a := range in.active() {
		if deadline := a.deadline(); !deadline.IsZero() { // only a fault of the cluster has one
			return deadline
		}
	}
	return time.Time{}
}

// EndsRun reports whether the steps after this convergence point must be omitted.
func (in *Injector) EndsRun() bool { return slices.ContainsFunc(in.active(), action.endsRun) }

// Impact returns the value of Observations.impact.
func (in *Injector) Impact() *protocol.Impact { return in.run.impact }

// IsDueWhileIdle reports whether WhileIdle must follow this convergence point, in place of the next step.
func (in *Injector) IsDueWhileIdle() bool {
	return in.first().awaits(protocol.Trigger_WHILE_IDLE) && in.first().isInStep()
}

// WhileIdle begins the action. It requires IsDueWhileIdle.
func (in *Injector) WhileIdle() { in.first().beginNext(nil) }

// IsDueAfterConvergence reports whether the run must go on for AfterConvergence, even without a further step.
func (in *Injector) IsDueAfterConvergence() bool {
	return in.awaits(protocol.Trigger_AFTER_CONVERGENCE) && in.isInStep()
}

// AfterConvergence follows a convergence point. The next step, if there is one, is due but not applied.
func (in *Injector) AfterConvergence() {
	if first := in.first(); first.IsDueAfterConvergence() || first.awaitsStep(in.run.State.StepsDone+1) {
		first.beginNext(nil)
	}
}

// HasFired returns the value of Ended.fault_fired.
func (in *Injector) HasFired() bool {
	if in.background != nil && !in.background.HasFired() {
		return false
	}
	return in.begun > 0 && in.begun == len(in.actions) && in.actions[in.begun-1].hasFired()
}

// CountWrite is called before each write is recorded.
func (in *Injector) CountWrite() {
	if !in.HasFired() {
		in.writesBefore++
	}
}

// WritesBefore returns the value of Observations.writes_before_fault.
func (in *Injector) WritesBefore() uint32 { return in.writesBefore }

// Obstacle returns the value of Ended.fault_obstacle.
func (in *Injector) Obstacle() string {
	switch {
	case in.background != nil && !in.background.HasFired():
		return in.background.Obstacle()
	case in.begun == 0 || in.HasFired():
		return ""
	case in.begun < len(in.actions):
		return fmt.Sprintf("%s did not hold up the controller before the step", in.fault.Trigger.During)
	}
	return in.actions[in.begun-1].obstacle()
}
