package sandbox

import (
	"slices"

	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// expressionState returns the current state for the user's CEL expressions.
func (r *run) expressionState(changes ...invariant.Change) invariant.State {
	state := invariant.State{Objects: r.sandbox.snapshots.Objects(), Changes: changes}
	if r.state.External != "" {
		dump, err := r.sandbox.snapshots.Blob(r.state.External)
		r.check(err)
		state.External = string(dump)
	}
	return state
}

// violations returns the invariants that a state violates.
func violations(invariants []*invariant.Invariant, state invariant.State) (all []*protocol.InvariantResult) {
	for _, r := range invariants {
		if result := r.Check(state); !result.Holds {
			all = append(all, result)
		}
	}
	return all
}

// evaluateWrite applies invariant and focus to the write in progress.
func (r *run) evaluateWrite(w *protocol.WriteRecord) {
	s := r.sandbox
	if len(s.invariants)+len(s.focus) == 0 {
		return
	}
	state := r.expressionState(r.journal.versions...)
	w.Violations = violations(s.invariants, state)
	w.OutOfFocus = len(s.focus) > 0 && len(state.Changes) > 0 &&
		!slices.ContainsFunc(s.focus, func(e *invariant.Invariant) bool { return e.Selects(state) })
}

// evaluateConverged applies both kinds of invariant and the rules' states to a convergence point.
func (r *run) evaluateConverged(point *protocol.Converged) {
	s, state := r.sandbox, r.expressionState()
	point.Violations = violations(slices.Concat(s.invariants, s.convergedInvariants), state)
	for _, one := range s.states {
		if one.Require(state).Holds {
			point.States = append(point.States, one.Text)
		}
	}
}
