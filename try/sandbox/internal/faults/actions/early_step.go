package actions

import (
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/run/workload"
)

// earlyStep applies the next Fault.steps steps of the workload. The built-in controllers act between them. It
// stops at a step that must wait, for example for a finalizer.
type earlyStep struct {
	base
	attempt           *workload.Attempt
	hasAppliedDueStep bool
}

func (a *earlyStep) whyImpossible(*proxy.Write) string {
	if a.Steps.Left() == 0 {
		return "no step was left"
	}
	return ""
}

func (a *earlyStep) inject(*proxy.Write) {
	count, left, isDue := int(a.fault.Steps), a.Steps.Left(), a.Steps.IsOverdue()
	a.attempt = &workload.Attempt{}
	between := a.BuiltIn.Drain
	if a.Controller.IsStopped() { // so time can pass for the Pods
		between = func() { a.BuiltIn.Finish(a.injector.advanceWhileDown) }
	}
	if isDue {
		a.Steps.ApplyMissed(a.attempt, count, between)
		a.hasAppliedDueStep = a.Steps.Left() < left
	} else {
		a.Steps.ApplyEarly(a.attempt, count, between)
	}
}

func (a *earlyStep) hasFired() bool { return a.hasAppliedDueStep || a.attempt.WasEarly }

func (a *earlyStep) obstacle() string {
	if a.attempt.Obstacle != "" {
		return "the step had to wait: " + a.attempt.Obstacle
	}
	return ""
}
