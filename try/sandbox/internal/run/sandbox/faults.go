package sandbox

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/faults/leadership"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/workload"
)

// otherActor is WriteRecord.actor for the writes of a fault.
const otherActor = "another actor"

// takeoverJump is the longest jump while a leader is losing its lock.
const takeoverJump = time.Second

// A LOST_LEASE fault lasts for this many lease durations, and the next step follows after fewer.
const (
	leasesInOutage   = 3
	leasesBeforeStep = 2
)

// injector injects the faults that concern more than the controller's requests, for which the proxy is
// responsible. The run calls it at fixed points, and it implements proxy.Effects.
type injector struct {
	run   *run
	fault *protocol.Fault // may be nil
	fired bool
	// hasBegunSteps is set once ApplySteps has been called.
	hasBegunSteps bool
	// foundNoLock is set if a LOST_LEASE fault was due while no process held a lock.
	foundNoLock bool
	// hasSoughtPod is set once a fault that hits a Pod has been due.
	hasSoughtPod bool

	pause        *leadership.Pause // nil unless the fault is PAUSED_LEADER
	interference *workload.Request // is due at the next convergence point
}

// replicasFor returns the most replicas that a run with a fault has.
func replicasFor(fault *protocol.Fault) int {
	switch fault.GetKind() {
	case protocol.Fault_SECOND_PROCESS, protocol.Fault_PAUSED_LEADER:
		return 2
	}
	return 1
}

func (in *injector) injects(kind protocol.Fault_Kind) bool { return in.fault.GetKind() == kind }

// injectsInThisStep is for the kinds of fault that name a workload step.
func (in *injector) injectsInThisStep(kind protocol.Fault_Kind) bool {
	return in.injects(kind) && in.fault.GetWrite().GetStep() == in.run.state.StepsDone
}

func (in *injector) duration() time.Duration {
	return time.Duration(in.fault.GetSeconds()) * time.Second
}

func (in *injector) stepCount() int { return max(1, int(in.fault.GetSteps())) }

// hasFired returns the value of Ended.fault_fired.
func (in *injector) hasFired() bool {
	switch in.fault.GetKind() {
	case protocol.Fault_STEP_AFTER_WRITE, protocol.Fault_STEP_DURING_RETRY, protocol.Fault_STEP_DURING_DELAY:
		return in.run.steps.WasEarly()
	case protocol.Fault_KILLED_CONTAINER, protocol.Fault_DELETED_POD:
		return in.fired
	}
	return in.fired || in.run.steps.WasEarly() || in.run.session.Fired()
}

// obstacle returns the value of Ended.fault_obstacle.
func (in *injector) obstacle() string {
	if in.hasFired() {
		return ""
	}
	r, kind := in.run, strings.TrimPrefix(in.fault.GetGroupKind(), "/")
	switch in.fault.GetKind() {
	case protocol.Fault_STEP_DURING_DELAY:
		if !in.hasBegunSteps {
			return fmt.Sprintf("no watch of %s had an event before the step", kind)
		}
		fallthrough
	case protocol.Fault_EARLY_STEP, protocol.Fault_MISSED_STEPS, protocol.Fault_STEP_AFTER_WRITE, protocol.Fault_STEP_DURING_RETRY:
		if obstacle := r.steps.FirstObstacle(); obstacle != "" {
			return "the step had to wait: " + obstacle
		}
	case protocol.Fault_LOST_LEASE:
		if in.foundNoLock {
			return "no leader election lock was held at convergence"
		}
	case protocol.Fault_KILLED_CONTAINER, protocol.Fault_DELETED_POD:
		return in.podObstacle()
	case protocol.Fault_STALE_STATE:
		if !r.session.HadStaleTolerantRead() {
			return "no read of the restarted controller permitted a stale response"
		}
	case protocol.Fault_FAILED_READ:
		if !r.session.HadReadToFail() {
			return fmt.Sprintf("the controller made no such read of %s", kind)
		}
	}
	return ""
}

// rejectionWhileIdle returns how long a REJECTED_WRITE fault goes on once the controller is idle. A timer
// that is left over from an earlier reconcile would otherwise make up for a retry that is missing. A
// controller that exits on any error must not be taken to be in a crash loop.
func (in *injector) rejectionWhileIdle() time.Duration {
	if in.run.replicas.IsDown() {
		return 0
	}
	return min(15*time.Second, in.run.sandbox.horizon/4)
}

// isOver reports whether the fault, if there is one, lies in the past.
func (in *injector) isOver() bool {
	_, holdsEvents := in.run.session.Deadline()
	isActive := holdsEvents || in.interference != nil || in.run.steps.HasDue()
	return (in.injects(protocol.Fault_NONE) || in.hasFired()) && !isActive
}

// beforeStart precedes the controller's first process.
func (in *injector) beforeStart() {
	r, s := in.run, in.run.sandbox
	s.server.Storage.Skip(int64(in.fault.GetSkippedVersions()))
	if isWithinStep := r.state.RequestsDone > 0; isWithinStep && !in.injects(protocol.Fault_EARLY_STEP) {
		r.steps.Continue() // no convergence point lies within a step
	}
	switch in.fault.GetKind() {
	case protocol.Fault_RACE:
		in.fired = true
	case protocol.Fault_NO_CLUSTER_FAULTS:
		r.builtIn.DisableFaults()
		in.fired = true
	case protocol.Fault_EARLY_STEP:
		r.steps.ApplyEarly(in.stepCount(), func() { r.builtIn.Finish(r.advance) })
	case protocol.Fault_DOWNTIME:
		downtime := in.duration()
		if !s.world.Virtual() {
			downtime = min(downtime, s.horizon)
		}
		r.builtIn.PassDowntime(downtime, r.advance)
		in.fired = true
	case protocol.Fault_PAUSED_LEADER:
		in.pause = r.leadership.NewPause(r.session.Takeover, func() {
			r.watchdog.Reset(r.timeout())
			r.disturb()
		})
		r.session.Takeover.IsSecond = func(p *lockstep.Process) bool { return in.pause.IsSecond(p) }
	}
}

// addSecondProcess injects a SECOND_PROCESS fault if it is due, and reports whether it was. A controller
// without leader election is not meant to run twice.
func (in *injector) addSecondProcess() bool {
	r := in.run
	isDue := in.injects(protocol.Fault_SECOND_PROCESS) && len(r.replicas.All()) == 1 && r.leadership.IsElected()
	if isDue {
		in.fired = r.check(r.replicas.Add())
	}
	return isDue
}

// earliestConvergence lets a run without faults stay in one step for as long as a faulty run did. It
// returns the zero time in other steps.
func (in *injector) earliestConvergence() time.Time {
	if !in.injectsInThisStep(protocol.Fault_NONE) || !in.run.sandbox.world.Virtual() {
		return time.Time{}
	}
	return in.run.began.Add(in.duration())
}

// beginLockOutage starts a LOST_LEASE fault at a convergence point, and reports whether it was due.
func (in *injector) beginLockOutage() bool {
	r := in.run
	lease, isHeld := r.leadership.LeaseDuration()
	hasBegun := !r.session.LocksFailUntil.IsZero()
	if !in.injectsInThisStep(protocol.Fault_LOST_LEASE) || hasBegun {
		return false
	}
	if !isHeld {
		in.foundNoLock = true
		return false
	}
	r.session.LocksFailUntil = r.Now().Add(leasesInOutage * lease)
	r.steps.Wait(leasesBeforeStep * lease)
	return true
}

func (in *injector) isLockOutage() bool { return in.run.Now().Before(in.run.session.LocksFailUntil) }

// missSteps injects a MISSED_STEPS fault if it is due. The next step must be.
func (in *injector) missSteps() {
	if r := in.run; in.injectsInThisStep(protocol.Fault_MISSED_STEPS) {
		r.session.Suspend()
		in.fired = r.steps.ApplyMissed(in.stepCount(), r.builtIn.Drain)
	}
}

// applyStepsIfWaiting injects the steps of a fault that has made the controller wait, and reports whether
// they were due. The system must be idle.
func (in *injector) applyStepsIfWaiting() bool {
	session := in.run.session
	_, holdsEvents := session.Deadline()
	awaitsRetry := in.injects(protocol.Fault_STEP_DURING_RETRY) && session.Fired()
	awaitsEvents := in.injectsInThisStep(protocol.Fault_STEP_DURING_DELAY) && holdsEvents
	if in.hasBegunSteps || !(awaitsRetry || awaitsEvents) {
		return false
	}
	in.ApplySteps()
	return true
}

// ApplySteps implements proxy.Effects.
func (in *injector) ApplySteps() {
	in.hasBegunSteps = true
	in.run.steps.ApplyEarly(in.stepCount(), in.run.builtIn.Drain)
}

// StepCluster implements proxy.Effects.
func (in *injector) StepCluster() {
	if in.run.builtIn.Step() {
		in.fired = true
	}
}

// Terminate implements proxy.Effects.
func (in *injector) Terminate() { in.run.replicas.Terminate() }

// Touch implements proxy.Effects.
func (in *injector) Touch(groupKind, namespace, name string) {
	r, s := in.run, in.run.sandbox
	s.upstream.Touch(groupKind, namespace, name)
	if _, err := s.snapshots.Refresh(); r.check(err) {
		r.journal.Skip(s.snapshots.ByKey())
		r.Save()
	}
}

// Interfere implements proxy.Effects.
func (in *injector) Interfere(w *protocol.WriteRecord) {
	if in.hitsPod() {
		in.hitPod()
		return
	}
	r := in.run
	changes := r.journal.Versions()
	at := slices.IndexFunc(changes, func(c invariant.Change) bool {
		return c.After != nil && c.After.GetKind() == w.Kind && c.After.GetName() == w.Name
	})
	if at < 0 {
		return
	}
	if in.injects(protocol.Fault_UNDONE_WRITE) {
		var err error
		in.interference, err = workload.Undo(r.sandbox.kinds, changes[at])
		r.check(err)
	} else {
		in.interference = workload.Deletion(r.sandbox.kinds, changes[at].After)
	}
	if !in.fault.AtConvergence {
		in.sendInterference()
	}
}

// sendInterference makes the other actor's request, and reports whether one was due. The server may reject
// it, as for an immutable field.
func (in *injector) sendInterference() bool {
	r, q := in.run, in.interference
	if q == nil {
		return false
	}
	in.interference = nil
	code, _, err := q.Send(r.admin)
	r.disturb()
	if r.check(err) && code < http.StatusBadRequest {
		w := q.Record(protocol.WriteRecord_CLUSTER, code)
		w.Actor, w.Faulted = otherActor, in.hitsPod()
		r.Record(w)
	}
	return true
}
