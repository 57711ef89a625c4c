package sandbox

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/controllers"
	"stopgap.dev/sandbox/internal/health"
	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// Accessed implements proxy.Host.
func (r *run) Accessed(a health.Access) { r.errors.Accessed(a) }

// Responded implements proxy.Host.
func (r *run) Responded(request string, code int, body []byte) {
	r.errors.Responded(request, code, body)
}

// observeHealth examines a convergence point and reports whether the controller has work left.
func (r *run) observeHealth() bool {
	s, done := r.sandbox, int(r.state.StepsDone)
	objects := s.snapshots.Objects()
	obstacles := sync.OnceValue(func() map[types.UID]string { return controllers.Obstacles(objects) })
	unfinished := r.readiness.Observe(objects, s.workload.IsDeletion(done), func(uid types.UID) string {
		return cmp.Or(r.builtIn.Rejection(uid), obstacles()[uid])
	})
	last := len(s.workload) // expectations apply before the final deletions
	for s.workload.IsDeletion(last) {
		last--
	}
	expected := s.checks.StepExpectations[done]
	if done == last {
		expected = slices.Concat(expected, s.checks.Expectations)
	}
	if len(expected) > 0 {
		r.unmet[done] = unmetExpectations(expected, r.expressionState())
	}
	return unfinished || len(r.unmet[done]) > 0
}

func unmetExpectations(expected []*invariant.Invariant, state invariant.State) (unmet []string) {
	for _, e := range expected {
		result := e.Require(state)
		if result.Holds {
			continue
		}
		reason := "expect '" + e.Text + "' does not hold"
		for _, detail := range []string{result.Object, result.Error} {
			if detail != "" {
				reason += ": " + detail
			}
		}
		unmet = append(unmet, reason)
	}
	return unmet
}

func (r *run) healthAt(reason protocol.Ended_Reason) *protocol.Health {
	conditions, unready := r.readiness.Report()
	h := &protocol.Health{Conditions: append(conditions, r.stubs.StatelessNote()...), Unstated: r.readiness.Unstated(), Untouched: r.readiness.Untouched(), Unreachable: r.unreachable}
	if reason != protocol.Ended_FINISHED {
		r.errors.Failed()
		h.Problems = r.errors.Problems()
		return h
	}
	h.Problems = append(r.errors.Problems(), unready...)
	add := func(text string) {
		h.Problems = append(h.Problems, &protocol.Problem{Kind: protocol.Problem_UNMET, Text: text})
	}
	for _, step := range slices.Sorted(maps.Keys(r.unmet)) {
		for _, text := range r.unmet[step] {
			add(text)
		}
	}
	if r.steps.Left() > 0 {
		add(fmt.Sprintf("workload step %d cannot be applied: %s", r.state.StepsDone+1, r.steps.Obstacle()))
	}
	return h
}
