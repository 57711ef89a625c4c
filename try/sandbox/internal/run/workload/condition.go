package workload

import "stopgap.dev/sandbox/internal/observe/invariant"

// These methods implement Step.when.

// condition is the state of the next step's expression.
type condition struct {
	wasEvaluated bool
	hasHeld      bool   // the step is due from then on
	problem      string // the error of the last evaluation, if any
}

// nextCondition returns nil unless there is a next step, and it has `when`.
func (p *Progress) nextCondition() *invariant.Invariant {
	if p.Left() == 0 {
		return nil
	}
	return p.config.Conditions[int(p.config.State.StepsDone)]
}

// Evaluate follows each change of the state. It takes the objects that have changed, and applies no step.
func (p *Progress) Evaluate(changes []invariant.Change) {
	expression := p.nextCondition()
	if expression == nil || p.condition.hasHeld {
		return
	}
	state := p.config.Expressions()
	state.Changes = changes
	p.condition.wasEvaluated = true
	p.condition.hasHeld, p.condition.problem = expression.HoldsForAny(state)
}

// ApplyIfHeld attempts the next step if its expression has held.
func (p *Progress) ApplyIfHeld() {
	if p.condition.hasHeld {
		p.ApplyDue()
	}
}

// whyNotHeld returns the obstacle of a step whose expression has never held in the reference run, or "". In other
// runs, a fault may rightly have kept it from holding.
func (p *Progress) whyNotHeld() string {
	switch {
	case !p.config.IsReference || p.condition.hasHeld || p.nextCondition() == nil:
		return ""
	case p.condition.problem != "":
		return "its `when` never held; its last evaluation failed: " + p.condition.problem
	}
	return "its `when` never held"
}
