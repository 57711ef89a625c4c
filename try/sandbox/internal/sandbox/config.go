package sandbox

import (
	"fmt"
	"time"

	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/protocol"
)

// runConfig holds the checks that all runs share.
type runConfig struct {
	clockWarning string // why the requested virtual clock is unavailable
	horizon      time.Duration

	invariants          []*invariant.Invariant
	convergedInvariants []*invariant.Invariant
	expectations        []*invariant.Invariant
	stepExpectations    map[int][]*invariant.Invariant
	states              []*invariant.Invariant // of the rules
	focus               []*invariant.Invariant
}

// openWorld checks the virtual clock's program. If that fails, runs use real time.
func (s *sandbox) openWorld(q *protocol.OpenRequest) error {
	day, err := time.Parse(time.DateOnly, q.Campaign.GetDate())
	if err != nil {
		return protocol.InputErrorf("date: %v", err)
	}
	s.world = lockstep.Real()
	if !q.Campaign.GetRealTime() {
		if virtual, err := lockstep.Open(q.Clock, s.isolated); err == nil {
			s.world = virtual
		} else {
			s.clockWarning = fmt.Sprintf("runs use real time, so they are not reproducible and long timers are not tested: %v", err)
		}
	}
	s.world.Set(convergence.StartTime(day))
	return nil
}

// configureRuns reads the horizon and the checks. The CRDs must be defined.
func (s *sandbox) configureRuns(c *protocol.Campaign) (err error) {
	horizon := c.GetHorizon()
	if !s.world.Virtual() {
		horizon = c.GetRealHorizon()
	}
	if s.horizon, err = time.ParseDuration(horizon); err != nil {
		return err
	}
	if s.invariants, err = s.compile("invariant", c.GetInvariant()); err != nil {
		return err
	}
	if s.convergedInvariants, err = s.compile("converged-invariant", c.GetConvergedInvariant()); err != nil {
		return err
	}
	var states []string
	for _, rule := range c.GetRules() {
		states = append(states, rule.GetMatch().GetState()...)
	}
	if s.states, err = s.compile("state", states); err != nil {
		return err
	}
	if s.focus, err = s.compile("focus", c.GetFocus()); err != nil {
		return err
	}
	s.stepExpectations = map[int][]*invariant.Invariant{}
	done := 0
	for _, step := range c.GetSteps() {
		if step.GetExpect() == "" {
			done++
			continue
		}
		compiled, err := s.compile("expect", []string{step.GetExpect()})
		if err != nil {
			return err
		}
		s.stepExpectations[done] = append(s.stepExpectations[done], compiled...)
	}
	s.expectations, err = s.compile("expect", c.GetExpect())
	return err
}

// compile compiles the CEL values of a key and resolves their kinds.
func (s *sandbox) compile(key string, texts []string) ([]*invariant.Invariant, error) {
	all, err := invariant.Compile(key, texts)
	for _, r := range all {
		if r.Kind == "" {
			continue
		}
		mapping, err := s.kinds.Named(r.Kind)
		if err != nil {
			return nil, protocol.InputErrorf("invalid %s %q: %v", key, r.Text, err)
		}
		r.Kind = mapping.GroupVersionKind.Kind
	}
	return all, err
}
