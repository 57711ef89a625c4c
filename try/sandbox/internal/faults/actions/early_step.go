package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// earlyStep applies the next Fault.steps steps of the workload. The built-in controllers act between them. It
// stops at a step that must wait, for example for a finalizer.
type earlyStep struct {
	base
	hasAppliedDueStep bool
}

func (a *earlyStep) inject(*proxy.Write) {
	count := int(a.fault.Steps)
	switch {
	case len(a.Replicas.All()) == 0: // no controller runs yet, so time can pass for the Pods
		a.Steps.ApplyEarly(count, func() { a.BuiltIn.Finish(a.Advance) })
	case a.Steps.IsOverdue(): // the first step is due anyway
		a.hasAppliedDueStep = a.Steps.ApplyMissed(count, a.BuiltIn.Drain)
	default:
		a.Steps.ApplyEarly(count, a.BuiltIn.Drain)
	}
}

func (a *earlyStep) hasFired() bool { return a.hasAppliedDueStep || a.Steps.WasEarly() }

func (a *earlyStep) obstacle() string {
	if obstacle := a.Steps.FirstObstacle(); obstacle != "" {
		return "the step had to wait: " + obstacle
	}
	return ""
}
