package sandbox

import (
	"slices"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/node/stubs"
	"stopgap.dev/sandbox/internal/observe/health"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// Accessed implements proxy.Host.
func (r *run) Accessed(a health.Access) { r.errors.Accessed(a) }

// Responded implements proxy.Host.
func (r *run) Responded(request string, code int, body []byte) {
	r.errors.Responded(request, code, body)
	if request == "create tokenreviews" {
		r.reviewsTokens.Store(true)
	}
}

// addView records the state of the idle cluster.
func (r *run) addView() {
	r.missing.AddIdleCluster(r.sandbox.snapshots.Objects(), r.Now())
	r.views = append(r.views, r.view())
	if isAfterDeletion := r.wholeWorkload().IsDeletion(int(r.state.StepsDone)); !isAfterDeletion { // which may keep a Pod waiting
		for _, o := range r.sandbox.snapshots.Objects() {
			r.observePod(o)
		}
	}
}

func (r *run) view() *protocol.ClusterView {
	s, step := r.sandbox, int(r.state.StepsDone)
	view := &protocol.ClusterView{
		Step:            r.state.StepsDone,
		FollowsDeletion: r.wholeWorkload().IsDeletion(step),
		Objects:         health.ViewsOf(s.snapshots.Objects(), s.snapshots.Hidden(), s.given.Has),
		BlockedWrites:   r.errors.BlockedWrites(),
		PodGroups:       controllers.PodGroups(s.snapshots.Objects()),
		Services:        controllers.Services(s.snapshots.Objects()),
	}
	r.describePods(view)
	if r.achievements.IsEmpty() {
		return view
	}
	state := r.expressionState()
	r.achievements.Reached(state)
	if r.options.variant != nil { // each of its states should be that of a creation
		step = 0
	}
	for _, one := range s.expectationsAfter(step) {
		if result := one.Explain(state); result.Holds {
			view.Met = append(view.Met, &protocol.MetExpectation{
				Text: one.Text, Kind: one.Kind, IsAchieved: r.achievements.Has(one), VacuousUids: r.achievements.VacuousUIDs(one, state),
			})
		} else {
			view.Unmet = append(view.Unmet, result)
		}
	}
	if followsFinalDeletion := view.FollowsDeletion && r.steps.Left() == 0; followsFinalDeletion {
		for _, one := range s.checks.Expectations {
			for _, o := range one.Violators(state) {
				view.LapsedUids = append(view.LapsedUids, string(o.GetUID()))
			}
		}
	}
	for _, one := range s.checks.Expectations {
		view.FinalExpectations = append(view.FinalExpectations, one.Explain(state))
	}
	return view
}

// noteGivenState follows the start of the run and each write of the user.
func (r *run) noteGivenState() {
	if !r.achievements.IsEmpty() {
		r.achievements.Given(r.expressionState())
	}
}

// hasWorkLeft asks the client, because only its oracles decide what a status means.
func (r *run) hasWorkLeft() bool {
	r.sandbox.out.Send(&protocol.Question{Views: r.views})
	select {
	case q := <-r.sandbox.requests:
		if answer := q.GetAnswer(); answer != nil {
			return answer.HasWorkLeft
		}
		r.stop(protocol.InputErrorf("the request after a question must be an answer"))
	case <-r.ctx.Done():
	}
	return true // the run is over, and must not report a convergence point
}

// expectationsAfter returns the expectations that apply after this many workload steps. Those of the
// campaign apply before the final deletions.
func (s *sandbox) expectationsAfter(step int) []*invariant.Invariant {
	beforeFinalDeletions := len(s.workload)
	for s.workload.IsDeletion(beforeFinalDeletions) {
		beforeFinalDeletions--
	}
	if step == beforeFinalDeletions {
		return slices.Concat(s.checks.StepExpectations[step], s.checks.Expectations)
	}
	return s.checks.StepExpectations[step]
}

// observations returns the value of Ended.observations.
func (r *run) observations() *protocol.Observations {
	all := r.errors.Observations()
	all.Views, all.Impact = r.views, r.faults.Impact()
	all.Premises = r.sandbox.checks.Describe(r.premises)
	all.MissingFeatures = append(r.missing.Sorted(r.sandbox.cluster.HasManager()), r.sandbox.pods.SkippedContainers()...)
	if r.reviewsTokens.Load() {
		all.MissingFeatures = append(all.MissingFeatures,
			&protocol.MissingFeature{Name: "the expiry and renewal of a Pod's token", Remedy: "test it on a real cluster"},
			&protocol.MissingFeature{Name: "the user's UID and extra fields in admission", Remedy: "test it on a real cluster"})
	}
	all.RealImages, all.SimulatedImages, all.UnusedImages = r.realImages, r.simulatedImages, r.sandbox.kubelet.UnusedImages()
	all.StuckPods = r.stuckPods()
	r.stubs.Describe(all, stubs.Context{IsReference: r.isReference(), MayUseUnixSocket: r.mayUseUnixSocket(all.StuckPods)})
	if r.steps.Left() > 0 {
		all.BlockedStep = &protocol.BlockedStep{Number: r.state.StepsDone + 1, Error: r.steps.Obstacle()}
	}
	return all
}
