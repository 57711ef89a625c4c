package sandbox

import (
	"slices"
	"time"

	"stopgap.dev/sandbox/internal/faults/actions"
	"stopgap.dev/sandbox/internal/node/replicas"
	"stopgap.dev/sandbox/internal/observe/convergence"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/recorder"
)

// realJump is the longest sleep in real time.
const realJump = 100 * time.Millisecond

// jumpDuringFault is the longest jump while a fault is in progress, as when a leader is losing its lock.
const jumpDuringFault = time.Second

// loop drives the run until it is over. See docs/internals/try.md#the-run-loop.
func (r *run) loop() {
	for r.settle() {
		if r.probe != nil && r.probe.Update() {
			return
		}
		if r.starts.phase == killed {
			r.restart()
			continue
		}
		hasActed := r.act() || r.recorder.ServeWaiting()
		if !hasActed && !r.isInterrupted() {
			r.jumpOrConverge()
		}
	}
}

// settle runs the system until it is idle or the controller is killed. It returns false if the run is over.
func (r *run) settle() bool {
	world := r.sandbox.world
	world.Settle(func() bool {
		r.limitGracePeriod()
		return !r.isInterrupted()
	})
	return r.check(world.Err()) && !r.isOver()
}

// act takes the most urgent action in an idle system, and reports whether there was one.
func (r *run) act() bool {
	if r.stubs.Supervise() || r.superviseReplicas() {
		return true
	}
	if r.faults.Act() || r.steps.ApplyDue() {
		return true
	}
	if isStuck := r.replicas.FollowStartup(); isStuck && !r.replicas.IsTerminating() {
		r.stop(ending(protocol.Ended_TIMEOUT))
	}
	if r.fireShortTimer() {
		return true
	}
	r.journal.Idle()
	if r.leadership.ResumeStandbys() {
		return true
	}
	r.faults.AfterShortTimers()
	if !r.replicas.HoldsCluster() && r.builtIn.StepUntilWatched() {
		return true
	}
	if hasReleasedEvents := !r.holdsEventsForPod() && r.session.Advance(); hasReleasedEvents {
		r.activity.Changed(false)
		if !r.session.DelaysWatch() { // for a periodically written kind, it releases events forever
			r.disturb()
		}
		return true
	}
	now := r.Now()
	mayConverge := r.tracker.Deadline(now).Sub(now) <= time.Second // a dump may still move the clock
	return r.stubs.Poll(mayConverge)
}

// holdsEventsForPod reports whether a fault goes on withholding watch events, because the cluster is not
// idle while a Pod starts or terminates. The limit is for Pods that are created all the time.
func (r *run) holdsEventsForPod() bool {
	until, isHeld := r.session.Deadline()
	isWithinLimit := r.Now().Before(until.Add(r.sandbox.horizon / 4))
	return isHeld && isWithinLimit && !r.replicas.AwaitsElection() && r.builtIn.AwaitsPod()
}

// superviseReplicas attends to the controller's processes, and reports whether it has acted.
func (r *run) superviseReplicas() bool {
	if r.replicas.IsTerminating() {
		if r.replicas.HasTerminated() {
			r.Crash(actions.Restart{})
		}
		return r.isInterrupted()
	}
	event, err := r.replicas.Supervise()
	r.check(err)
	switch event {
	case replicas.Nothing:
		return false
	case replicas.Exited:
		r.leadership.SteppedDown()
	case replicas.CrashLoop:
		r.leadership.SteppedDown() // a lease overrun is the better explanation
		r.stop(ending(protocol.Ended_EXITED))
	case replicas.Restarted:
	}
	return true
}

// fireShortTimer advances the clock to a timer that continues the controller's work, if there is one.
func (r *run) fireShortTimer() bool {
	jump := r.activity.Timers.Jump(r.sandbox.world.NextTimer())
	if jump > 0 {
		r.advance(jump)
	}
	return jump > 0
}

// disturb restarts the horizon after an event other than a write.
func (r *run) disturb() {
	r.tracker.Restart(r.Now())
	r.activity.Changed(true)
	r.builtIn.Unblock()
}

// jumpOrConverge follows an idle point at which nothing is left to do.
func (r *run) jumpOrConverge() {
	s := r.sandbox
	now, nextTimer := r.Now(), s.world.NextTimer()
	horizonEnd := r.tracker.Deadline(now)
	usual := min(r.tracker.Jump(now, nextTimer), s.horizon)
	jump := max(r.lengthened(usual), r.jumpToTimedWork(horizonEnd))
	waits := []time.Time{r.earliestConvergence(), r.steps.WaitsUntil(), s.kubelet.BusyUntil(), r.faults.Deadline()}
	shortEnd := r.short.Deadline(r.tracker, now)
	isEarly := !shortEnd.IsZero()
	switch {
	case isEarly:
		waits = append(waits, shortEnd)
	case s.world.Virtual():
		waits = append(waits, horizonEnd, r.activity.Retries.Deadline())
	default:
		waits = append(waits, horizonEnd)
		jump = min(jump, realJump)
	}
	if s.hasImages() && s.kubelet.HasPods() { // the Pods' timers cost more than the controller's
		jump = min(jump, max(nextTimer, time.Second))
	}
	convergesAt := slices.MaxFunc(waits, time.Time.Compare)
	if isFaultInProgress := r.faults.BeforeJump(); isFaultInProgress {
		jump = min(jump, jumpDuringFault)
		r.tracker.Restart(now)
	} else if !now.Before(convergesAt) && r.replicas.IsWorking() {
		r.converge(isEarly)
		return
	}
	release, _ := r.session.Deadline()
	for _, deadline := range append(r.replicas.Deadlines(), convergesAt, release, r.builtIn.Deadline(), r.faults.Deadline()) {
		if deadline.After(now) {
			jump = min(jump, deadline.Sub(now))
		}
	}
	r.tracker.Jumped(jump)
	r.journal.Jumped(jump)
	r.advance(r.leadership.PrepareJump(jump, nextTimer))
	r.stage.Jumped(now, r.Now().Sub(now)-usual)
}

// earliestConvergence implements RunRequest.extended_step. It returns the zero time in other steps.
func (r *run) earliestConvergence() time.Time {
	if r.request.ExtendedStep != r.state.StepsDone || !r.sandbox.world.Virtual() || r.timedWork == hasWoken {
		return time.Time{}
	}
	return r.began.Add(time.Duration(r.request.ExtendedSeconds) * time.Second)
}

// timedWork is the progress of RunRequest.awaits_timed_work.
type timedWork int

const (
	isBusy timedWork = iota
	isAsleep
	hasWoken
)

// jumpToTimedWork implements RunRequest.awaits_timed_work. It returns 0 unless the run waits beyond the horizon.
func (r *run) jumpToTimedWork(horizonEnd time.Time) time.Duration {
	switch {
	case !r.request.AwaitsTimedWork || r.earliestConvergence().IsZero():
	case !r.Now().Before(horizonEnd):
		r.timedWork = isAsleep
		return r.tracker.GrowingJump(r.Now())
	case r.timedWork == isAsleep:
		r.timedWork = hasWoken
	}
	return 0
}

// lengthened applies the shortcut of RunRequest.longest_wait_ms to a jump. The controller may be counting
// its polls, even silently, so the client repeats a run with long jumps if it finds a bug.
func (r *run) lengthened(jump time.Duration) time.Duration {
	waits := r.request.LongestWaitMs
	if len(waits) == 0 || r.request.AvoidsLongJumps || r.replicas.AwaitsElection() || r.sandbox.hasImages() {
		return jump
	}
	longestWait := time.Duration(waits[min(int(r.state.StepsDone), len(waits)-1)]) * time.Millisecond
	long := r.tracker.LongJump(r.Now(), longestWait)
	if long <= jump || !r.tracker.IsSilent(r.activity.Last, longestWait) {
		return jump
	}
	r.hasSilentTimers = true
	return long
}

// advance lets at most d pass.
func (r *run) advance(d time.Duration) {
	began := r.Now()
	isWaiting := r.replicas.IsDown() || r.replicas.AwaitsElection() || r.faults.ExcusesDelay() || r.builtIn.AwaitsPod()
	passed := r.sandbox.world.Advance(d)
	if isWaiting {
		r.stage.Waited(began, passed)
	}
	r.errors.Advance(passed)
	r.starts.busySteps = 0
}

// beginStage starts the period from a start of the controller, or from a workload step, to a convergence point.
func (r *run) beginStage() {
	now := r.Now()
	r.stage = convergence.NewStage(now)
	r.tracker.NextStep(now)
	r.journal.NextStep(now)
	r.session.NextStep()
	r.replicas.NextStep()
	r.watchdog.Reset(r.timeout())
}

// converge reports a convergence point, and then continues the workload or ends the run. If isEarly,
// only the short horizon has passed.
func (r *run) converge(isEarly bool) {
	now := r.Now()
	r.leadership.CheckRenewals()
	if r.isOver() || r.builtIn.RetryBeforeConvergence() {
		return
	}
	if r.request.RecordAt != "" {
		r.awaitClient()
		return
	}
	if r.faults.BeforeConvergence() {
		return
	}
	r.addView()
	if r.tracker.MayBeProgressing(now) && r.hasWorkLeft() {
		r.tracker.Restart(now)
		return
	}
	if isEarly && (!r.sandbox.kubelet.IsSettled() || r.hasWorkLeft()) {
		r.declineShortHorizon()
		return
	}
	if r.steps.IsOverdue() { // the step has been retried for a horizon since this point was reported
		r.stop(ending(protocol.Ended_FINISHED))
		return
	}
	point := &protocol.Converged{}
	r.describeAvailability(point)                                               // no lock is renewed during the verification
	if point.VerifyFailure = r.verify(); isEarly && point.VerifyFailure != "" { // the application may yet recover
		r.declineShortHorizon()
		return
	}
	if r.isInterrupted() || r.replicas.IsTerminating() { // a fault has followed a write during the verification
		return
	}
	if r.saveOwnPods() || r.hasHiddenState() { // the programs have gone on since the last change
		r.Save()
	}
	if r.isOver() {
		return
	}
	r.reportConverged(now, point)
	r.leadership.Converged()
	r.continueWorkload()
}

func (r *run) declineShortHorizon() {
	r.short.Decline(r.tracker, r.Now())
	r.views = r.views[:len(r.views)-1]
}

func (r *run) reportConverged(now time.Time, point *protocol.Converged) {
	r.flush()
	longestWait := max(r.tracker.LongestWait()+time.Second, r.short.Period())
	r.short.Derive(longestWait)
	for len(r.longestWaitMs) <= int(r.state.StepsDone) {
		r.longestWaitMs = append(r.longestWaitMs, longestWait.Milliseconds())
	}
	point.Snapshot = r.name // usually that of the last change
	point.Step = r.state.StepsDone
	point.Writes = r.journal.Flushed()
	point.DelayMs = r.stage.Delay(r.session.LastRelease(), r.tracker.LastChange(now)).Milliseconds()
	point.LogLines = r.log.lines
	point.RunningPods = r.runningPods()
	point.View = uint32(len(r.views) - 1)
	if lease, isHeld := r.leadership.LeaseDuration(); isHeld {
		point.LeaseMs = lease.Milliseconds()
	}
	r.sandbox.checks.CheckConverged(point, r.expressionState(), &r.premises)
	for _, p := range r.tracker.Periodic(now) {
		point.Periodic = append(point.Periodic, &protocol.PeriodicChange{GroupKind: p.GroupKind, Namespace: p.Namespace, Name: p.Name, Paths: p.Paths})
	}
	r.send(point)
	r.faults.Converged()
}

// continueWorkload follows a convergence point.
func (r *run) continueWorkload() {
	if r.faults.IsDueWhileIdle() {
		r.beginStage()
		r.faults.WhileIdle()
		return
	}
	isFaultDue := r.faults.IsDueAfterConvergence()
	hasSteps := r.steps.Left() > 0
	if !hasSteps && !isFaultDue {
		r.stop(ending(protocol.Ended_FINISHED))
		return
	}
	if r.faults.EndsRun() {
		r.stop(ending(protocol.Ended_CUT))
		return
	}
	r.beginStage()
	if hasSteps {
		r.steps.Continue()
	}
	r.faults.AfterConvergence()
}

// awaitClient replaces continueWorkload for RunRequest.record_at. It serves the client until that writes.
func (r *run) awaitClient() {
	s := r.sandbox
	r.watchdog.Stop()
	if r.recorder == nil {
		var err error
		r.recorder, err = recorder.Start(recorder.Config{
			Socket:      socketIn(s.dir),
			Upstream:    s.upstream,
			Kinds:       s.kinds,
			Objects:     s.snapshots.Objects,
			Out:         s.out,
			BeforeWrite: r.beginStage,
			Record:      r.Record,
		})
		if !r.check(err) {
			return
		}
		r.session.StoreEvents()
		s.out.Send(&protocol.Paused{Address: r.request.RecordAt, Kubeconfig: s.server.KubeconfigAt(r.request.RecordAt)})
	}
	r.recorder.AwaitWrite()
}
