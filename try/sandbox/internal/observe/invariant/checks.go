package invariant

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"stopgap.dev/sandbox/internal/protocol"
)

// Kinds resolves the name of a kind as kubectl does; see apiserver.Kinds.
type Kinds interface {
	Named(name string) (*meta.RESTMapping, error)
}

// Checks holds the expressions of a campaign.
type Checks struct {
	Expectations     []*Invariant
	StepExpectations map[int][]*Invariant // by the number of preceding steps
	Conditions       map[int]*Invariant   // the values of Step.when, likewise

	invariants          []*Invariant
	convergedInvariants []*Invariant
	states              []*Invariant // of the rules
	focus               []*Invariant
}

// NewChecks compiles the expressions of a campaign. Its CRDs must be defined. All errors are input errors.
func NewChecks(campaign *protocol.Campaign, kinds Kinds) (c *Checks, err error) {
	c = &Checks{StepExpectations: map[int][]*Invariant{}, Conditions: map[int]*Invariant{}}
	if c.invariants, err = resolve(kinds, "invariant", campaign.GetInvariant()); err != nil {
		return nil, err
	}
	if c.convergedInvariants, err = resolve(kinds, "converged-invariant", campaign.GetConvergedInvariant()); err != nil {
		return nil, err
	}
	var states []string
	for _, rule := range campaign.GetRules() {
		states = append(states, rule.GetMatch().GetState()...)
	}
	if c.states, err = resolve(kinds, "state", states); err != nil {
		return nil, err
	}
	if c.focus, err = resolve(kinds, "focus", campaign.GetFocus()); err != nil {
		return nil, err
	}
	done := 0
	for _, step := range campaign.GetSteps() {
		if step.When != nil {
			if c.Conditions[done], err = conditionOf(step, kinds); err != nil {
				return nil, protocol.InputErrorf("step %d: %v", done+1, err)
			}
		}
		if step.GetExpect() == "" {
			done++
			continue
		}
		compiled, err := resolve(kinds, "expect", []string{step.GetExpect()})
		if err != nil {
			return nil, err
		}
		c.StepExpectations[done] = append(c.StepExpectations[done], compiled...)
	}
	if c.Expectations, err = resolve(kinds, "expect", campaign.GetExpect()); err != nil {
		return nil, err
	}
	return c, nil
}

func conditionOf(step *protocol.Step, kinds Kinds) (*Invariant, error) {
	if step.GetExpect() != "" || step.GetRun() != nil {
		return nil, errors.New("`expect` and `run` need a converged cluster, so they cannot have `when`")
	}
	compiled, err := resolve(kinds, "when", []string{step.GetWhen()})
	if err != nil {
		return nil, err
	}
	return compiled[0], nil
}

// resolve compiles the values of a key, and replaces the names of their kinds with the canonical ones.
func resolve(kinds Kinds, key string, texts []string) ([]*Invariant, error) {
	all, compileErr := Compile(key, texts)
	for _, one := range all {
		if one.Kind == "" {
			continue
		}
		mapping, err := kinds.Named(one.Kind)
		if err != nil {
			return nil, protocol.InputErrorf("invalid %s %q: %v", key, one.Text, err)
		}
		if strings.Contains(one.Kind, ".") {
			one.group = mapping.GroupVersionKind.Group
		}
		one.Kind = mapping.GroupVersionKind.Kind
		one.premises = slices.Insert(one.premises, 0, premise{one.Kind, func(s State) bool { return slices.ContainsFunc(s.Objects, one.isAbout) }})
	}
	return all, compileErr
}

// HasWriteChecks reports whether CheckWrite has anything to evaluate.
func (c *Checks) HasWriteChecks() bool { return len(c.invariants) > 0 || len(c.focus) > 0 }

// ReadCreated reports whether any expression needs State.Created.
func (c *Checks) ReadCreated() bool {
	all := slices.Concat(c.invariants, c.convergedInvariants, c.states, c.focus, c.Expectations, slices.Collect(maps.Values(c.Conditions)))
	for _, ofStep := range c.StepExpectations {
		all = append(all, ofStep...)
	}
	return slices.ContainsFunc(all, (*Invariant).readsCreated)
}

// CheckWrite sets w.Violations and w.OutOfFocus from the state after that write, and adds to the run's premises.
func (c *Checks) CheckWrite(w *protocol.WriteRecord, state State, premises *Premises) {
	premises.note(c.invariants, state)
	w.Violations = violations(c.invariants, state)
	selects := func(focus *Invariant) bool { return focus.Selects(state) }
	w.OutOfFocus = len(c.focus) > 0 && len(state.Changes) > 0 && !slices.ContainsFunc(c.focus, selects)
}

// CheckConverged sets point.Violations and point.States from the state at that point, and adds to the run's premises.
func (c *Checks) CheckConverged(point *protocol.Converged, state State, premises *Premises) {
	all := slices.Concat(c.invariants, c.convergedInvariants)
	premises.note(all, state)
	point.Violations = violations(all, state)
	for _, one := range c.states {
		if one.Require(state).Holds {
			point.States = append(point.States, one.Text)
		}
	}
}

func violations(invariants []*Invariant, state State) (all []*protocol.InvariantResult) {
	for _, one := range invariants {
		all = append(all, one.violations(state)...)
	}
	return all
}
