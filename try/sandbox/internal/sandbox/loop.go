package sandbox

import (
	"time"

	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/protocol"
)

const (
	realJump     = 100 * time.Millisecond // the longest sleep in real time
	takeoverJump = time.Second            // the longest jump while a paused leader is replaced
)

// stage is the period from the start of a run, or from a workload step, to a convergence point.
type stage struct {
	began time.Time
	waits []wait
	exits int
	// overshoot is the part of the last jump by which a long one exceeded the usual one. If a change
	// follows, it may have been due that much earlier.
	overshoot wait
}

// wait is a jump during which the controller was down or waiting for a lock.
type wait struct {
	began  time.Time
	length time.Duration
}

// loop drives the run until it is over. See docs/internals/run-loop.md.
func (r *run) loop() {
	for r.settle() {
		if !r.act() && !r.serveClient() && r.ctx.Err() == nil {
			r.jumpOrConverge()
		}
	}
}

// settle runs the system until it is idle. It returns false if the run is over.
func (r *run) settle() bool {
	goesOn := func() bool { return r.ctx.Err() == nil }
	r.sandbox.world.Settle(goesOn)
	return r.check(r.sandbox.world.Err()) && goesOn()
}

// act takes the most urgent action in an idle system, and reports whether there was one.
func (r *run) act() bool {
	if r.superviseStubs() || r.paused != nil && r.paused.atIdle() || r.superviseReplicas() || r.applyDueStep() {
		return true
	}
	r.followStartup()
	if jump := r.activity.timers.Jump(r.sandbox.world.NextTimer()); jump > 0 {
		r.advance(jump)
		return true
	}
	clear(r.journal.repeats)
	if r.resumeStandbys() {
		return true
	}
	if r.session.EndRejection() {
		r.disturb()
	}
	if !r.holdsCluster() && r.clusterActs() {
		return true
	}
	if r.session.Advance() {
		// A delayed watch of a periodically written kind releases events forever.
		if r.activity.changed(false); !r.injects(protocol.Fault_DELAYED_WATCH) {
			r.disturb()
		}
		return true
	}
	mayConverge := !r.Now().Before(r.tracker.Deadline(r.Now()).Add(-time.Second)) // the clock may still move
	return r.pollExternal(mayConverge)
}

// disturb restarts the horizon after an event other than a write.
func (r *run) disturb() {
	r.tracker.Restart(r.Now())
	r.activity.changed(true)
}

func (r *run) jumpOrConverge() {
	now, nextTimer := r.Now(), r.sandbox.world.NextTimer()
	deadline := r.tracker.Deadline(now)
	usual := min(r.tracker.Jump(now, nextTimer), r.sandbox.horizon)
	jump := usual
	if !r.AwaitsElection() {
		jump = max(jump, r.tracker.LongJump(now, r.activity.last, time.Duration(r.request.LongestWaitMs)*time.Millisecond))
	}
	if !r.sandbox.world.Virtual() {
		jump = min(jump, realJump)
	} else if retry := r.activity.retries.Deadline(); retry.After(deadline) {
		deadline = retry
	}
	for _, earliest := range []time.Time{r.earliestConvergence(), r.advanceEnd()} {
		if earliest.After(deadline) {
			deadline = earliest
		}
	}
	jump = r.lockOutageJump(jump)
	if r.paused != nil && r.paused.pending() {
		jump = min(jump, takeoverJump)
		r.tracker.Restart(now)
	} else if !now.Before(deadline) && r.isRunning() {
		r.converge()
		return
	}
	held, _ := r.session.Deadline()
	for _, at := range append(r.replicaDeadlines(), deadline, held, r.builtIn.deadline) {
		if at.After(now) {
			jump = min(jump, at.Sub(now))
		}
	}
	r.tracker.Jumped(jump)
	r.journal.attempts.Jumped(jump)
	r.advance(r.protectLeader(jump, nextTimer))
	r.stage.overshoot = wait{now, max(0, r.Now().Sub(now)-usual)}
}

// earliestConvergence lets a run without faults stay in one step for as long as a faulty run did.
func (r *run) earliestConvergence() time.Time {
	if !r.injects(protocol.Fault_NONE) || r.fault.GetWrite().GetStep() != r.state.StepsDone || !r.sandbox.world.Virtual() {
		return time.Time{}
	}
	return r.began.Add(time.Duration(r.fault.GetSeconds()) * time.Second)
}

func (r *run) advance(jump time.Duration) {
	began, isWaiting := r.Now(), len(r.running()) == 0 || r.AwaitsElection()
	if jump = r.sandbox.world.Advance(jump); isWaiting {
		r.stage.waits = append(r.stage.waits, wait{began, jump})
	}
	r.errors.Advance(jump)
}

func (r *run) beginStage() {
	r.stage = stage{began: r.Now()}
	r.tracker.NextStep(r.stage.began)
	r.session.NextStep()
	r.journal.attempts = convergence.NewTracker(r.sandbox.horizon, r.stage.began)
	r.watchdog.Reset(r.timeout())
}

// converge reports a convergence point, and then continues the workload or ends the run.
func (r *run) converge() {
	now := r.Now()
	if r.checkRenewals(); r.ctx.Err() != nil {
		return
	}
	if r.request.RecordAt != "" {
		r.awaitClient()
		return
	}
	if r.interference != nil {
		r.interfere()
		return
	}
	if r.observeHealth() && r.tracker.MayBeProgressing(now) {
		r.tracker.Restart(now)
		return
	}
	if r.steps.isOverdue { // this point was reported before
		r.stop(ending(protocol.Ended_FINISHED))
		return
	}
	r.flush()
	s := r.sandbox
	// The snapshot is that of the last change. A newer one would give restarts an extra horizon.
	point := &protocol.Converged{
		Snapshot: r.name, Step: r.state.StepsDone, Writes: r.journal.sent, DelayMs: r.delay(now).Milliseconds(),
		LogLines: r.log.count(),
	}
	r.evaluateConverged(point)
	for _, p := range r.tracker.Periodic(now) {
		point.Periodic = append(point.Periodic, &protocol.PeriodicChange{GroupKind: p.GroupKind, Namespace: p.Namespace, Name: p.Name, Paths: p.Paths})
	}
	s.out.Send(point)
	r.journal.hasConverged = true
	r.continueWorkload()
}

// delay returns the value of Converged.delay_ms.
func (r *run) delay(now time.Time) time.Duration {
	from, last := r.stage.began, r.tracker.LastChange(now)
	if released := r.session.LastRelease(); released.After(from) {
		from = released
	}
	delay := last.Sub(from)
	for _, w := range r.stage.waits {
		if !w.began.Before(from) && w.began.Before(last) {
			delay -= w.length
		}
	}
	return max(0, delay)
}
