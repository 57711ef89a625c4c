package sandbox

import (
	"cmp"
	"fmt"
	"time"

	"stopgap.dev/sandbox/internal/clock"
	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/idle"
	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// The horizons of an OpenRequest that states none.
const (
	defaultHorizon     = 15 * time.Minute
	defaultRealHorizon = 10 * time.Second
)

// runConfig holds the clock and the checks that all runs share.
type runConfig struct {
	clock        *clock.Clock
	clockWarning string // why the requested virtual clock is unavailable
	detector     *idle.Detector
	horizon      time.Duration

	invariants          []*invariant.Invariant
	convergedInvariants []*invariant.Invariant
	expectations        []*invariant.Invariant
	stepExpectations    map[int][]*invariant.Invariant
	allowedOutcomes     []*invariant.Invariant
	focus               []*invariant.Invariant
	allowUnready        []string
	allowErrors         []string
}

// openClock starts the virtual clock's program. If that is "" or fails, runs use real time.
func (s *sandbox) openClock(program string) {
	s.clock = clock.Real()
	if program != "" {
		if virtual, err := clock.Open(program); err == nil {
			s.clock = virtual
		} else {
			s.clockWarning = fmt.Sprintf("runs use real time, so long timers are not tested: %v", err)
		}
	}
	s.clock.Set(convergence.StartTime(time.Now()))
	s.detector = idle.NewDetector(s.clock)
}

// configureRuns reads the horizon and the checks. The CRDs must be defined.
func (s *sandbox) configureRuns(q *protocol.OpenRequest) (err error) {
	s.horizon = cmp.Or(time.Duration(q.HorizonMs)*time.Millisecond, defaultHorizon)
	if !s.clock.Virtual() {
		s.horizon = cmp.Or(time.Duration(q.RealHorizonMs)*time.Millisecond, defaultRealHorizon)
	}
	s.allowUnready, s.allowErrors = q.AllowUnready, q.AllowErrors
	if s.invariants, err = s.compile("--invariant", q.Invariants); err != nil {
		return err
	}
	if s.convergedInvariants, err = s.compile("--converged-invariant", q.ConvergedInvariants); err != nil {
		return err
	}
	if s.allowedOutcomes, err = s.compile("--allow-outcome", q.AllowedOutcomes); err != nil {
		return err
	}
	if s.focus, err = s.compile("--focus", q.Focus); err != nil {
		return err
	}
	s.stepExpectations = map[int][]*invariant.Invariant{}
	for _, e := range q.StepExpectations {
		compiled, err := s.compile("--expect", []string{e.Expression})
		if err != nil {
			return err
		}
		s.stepExpectations[int(e.Step)] = append(s.stepExpectations[int(e.Step)], compiled...)
	}
	s.expectations, err = s.compile("--expect", q.Expectations)
	return err
}

// compile compiles the CEL values of a flag and resolves their kinds.
func (s *sandbox) compile(flag string, texts []string) ([]*invariant.Invariant, error) {
	all, err := invariant.Compile(flag, texts)
	for _, r := range all {
		if r.Kind == "" {
			continue
		}
		mapping, err := s.kinds.Named(r.Kind)
		if err != nil {
			return nil, protocol.InputErrorf("invalid %s %q: %v", flag, r.Text, err)
		}
		r.Kind = mapping.GroupVersionKind.Kind
	}
	return all, err
}
