package sandbox

import (
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/faults/actions"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/observe/election"
	"stopgap.dev/sandbox/internal/protocol"
)

// These methods stop and start the controller, while all else goes on. With them, run implements actions.Controller.
// See docs/internals/try.md#restarts.

// phase is the state of the controller between two values of Ended.starts.
type phase int

const (
	// starting precedes the processes, while the faults at the START or AT_RESTART act.
	starting phase = iota
	// running includes the back-off after an exit, and the grace period.
	running
	// killed lasts until the loop regains control. The writer that has triggered the crash is still on the stack.
	killed
)

// starts holds a run's values of Ended.starts, and what the next one will be.
type starts struct {
	all   []*protocol.Start
	phase phase
	next  actions.Restart
	locks []string // as Ended.locks, of the earlier ones

	// The steps of the World in the grace period, and those of them since the clock last moved.
	graceSteps, busySteps int
}

func (all *starts) latest() *protocol.Start { return all.all[len(all.all)-1] }

// plan adds to the next restart. A crash may interrupt a shutdown.
func (all *starts) plan(more actions.Restart) {
	all.next.ReplacesPod = all.next.ReplacesPod || more.ReplacesPod
	all.next.Upgrades = all.next.Upgrades || more.Upgrades
	all.next.Skips += more.Skips
}

// Crash implements actions.Controller.
func (r *run) Crash(restart actions.Restart) {
	r.starts.plan(restart)
	r.starts.phase = killed
	r.replicas.Kill()
	r.sandbox.world.Disconnect()
	r.sandbox.world.Wake()
}

// Terminate implements actions.Controller.
func (r *run) Terminate(restart actions.Restart) {
	r.starts.plan(restart)
	r.replicas.Terminate()
	r.sandbox.world.Wake()
}

// upgrade implements Step.upgrade. A process that is about to start is already of the new version.
func (r *run) upgrade() {
	restart := actions.Restart{ReplacesPod: true, Upgrades: true}
	switch {
	case r.starts.phase == starting:
		r.starts.latest().OldVersion = false
		if hasOldPod := r.latest[0] != nil; hasOldPod && r.check(r.replacePods()) {
			r.resetLocks()
		}
	case r.starts.phase == killed || r.replicas.IsTerminating():
		r.starts.plan(restart)
	default:
		r.Terminate(restart)
	}
}

// IsStopped implements actions.Controller.
func (r *run) IsStopped() bool { return r.starts.phase != running }

// RunsOldVersion implements actions.Controller.
func (r *run) RunsOldVersion() bool { return r.starts.latest().OldVersion }

// Reorder implements actions.Controller.
func (r *run) Reorder(order uint32) {
	seed := r.request.Seed
	if isRestart := r.starts.phase == starting && len(r.starts.all) > 1; isRestart {
		seed ^= uint64(order)
		r.seedPrograms(seed)
	}
	r.sandbox.world.SetOrder(orderSeed(seed, order))
}

// isInterrupted reports whether the work in progress must return to the loop.
func (r *run) isInterrupted() bool { return r.starts.phase == killed || r.isOver() }

// busyStepsMax ends the grace period of a process that keeps the clock from advancing.
const busyStepsMax = 2000

// limitGracePeriod precedes each step of the World.
func (r *run) limitGracePeriod() {
	if r.starts.phase != running || !r.replicas.IsTerminating() {
		return
	}
	r.starts.graceSteps++
	r.starts.busySteps++
	if r.starts.busySteps > busyStepsMax || r.starts.graceSteps == r.options.hangs[len(r.starts.all)] {
		r.Crash(actions.Restart{})
	}
}

// hasNewHang reports whether the run has timed out in a grace period for the first time. A process that never blocks
// holds the tracer, so only a repetition can kill it in time.
func (r *run) hasNewHang() bool {
	_, isKnown := r.options.hangs[len(r.starts.all)]
	hasTimedOut := errors.Is(r.sandbox.world.Err(), lockstep.ErrAborted) && r.sandbox.interrupted.Err() == nil
	return hasTimedOut && !isKnown && r.starts.graceSteps > 0 && r.sandbox.world.Virtual()
}

// addStart begins the phase starting.
func (r *run) addStart(isOldVersion bool) {
	r.starts = starts{all: r.starts.all, locks: r.starts.locks}
	r.starts.all = append(r.starts.all, &protocol.Start{
		Position: r.faults.Position(), Snapshot: r.name, OldVersion: isOldVersion, LogLines: r.log.lines,
		Ms: r.Now().Sub(r.began).Milliseconds(),
	})
}

// startProcesses ends the phase starting.
func (r *run) startProcesses() error {
	r.beginStage()
	r.starts.phase = running
	if err := r.replicas.Add(); err != nil {
		return r.withOwnStuckPods(err)
	}
	return nil
}

// restart follows a Crash.
func (r *run) restart() {
	s, previous := r.sandbox, r.starts.latest()
	r.watchdog.Reset(r.timeout())
	s.upstream.CloseWebhooks()
	r.stubs.RecordChange() // the last effects of the old processes
	if r.saveOwnPods() {
		r.Save()
	}
	if r.isOver() {
		return
	}
	next := r.starts.next
	if next.ReplacesPod && !r.check(r.replacePods()) {
		return
	}
	s.world.Set(r.Now().Add(next.Skips))
	r.forgetProcesses(r.Now())
	r.addStart(previous.OldVersion && !next.Upgrades)
	if r.name != previous.Snapshot { // the same seed would give the same numbers
		r.seedPrograms(r.request.Seed)
	}
	r.resetLocks()
	r.faults.AtRestart()
	r.check(r.startProcesses())
}

// forgetProcesses resets all that describes the old processes.
func (r *run) forgetProcesses(now time.Time) {
	r.faults.Stopped()
	r.notePolls()
	r.journal.Restarted(now)
	r.session.Restarted()
	r.replicas.Clear()
	r.errors.Restarted()
	r.stubs.Restarted()
	r.sandbox.upstream.Restarted()
	r.short.Changed()
	clear(r.fileChanges)
	delete(r.latest, 1) // only a fault starts a second replica
}

// seedPrograms derives the random numbers of new programs from the state at the latest start.
func (r *run) seedPrograms(seed uint64) {
	if state, err := r.sandbox.snapshots.Load(r.starts.latest().Snapshot); r.check(err) {
		r.sandbox.seedPrograms(state, seed)
	}
}

// resetLocks leaves only the stored locks for which a new process competes.
func (r *run) resetLocks() {
	s := r.sandbox
	objects := s.snapshots.ByKey()
	var stored []*unstructured.Unstructured
	for _, key := range r.lockKeys() {
		// No process competes for the Lease of one Pod, or for that of a companion.
		if o := objects[key]; o != nil && !r.lineage.IsInName(o) && !s.companions.locks[election.KeyOf(o)] {
			stored = append(stored, o)
		}
	}
	r.starts.locks = sortedSet(r.starts.locks, r.locks.Leases())
	r.locks.Reset(s.network.Of(0).Hostname(), stored)
	r.leadership.Clear(r.options.cautiousFrom > 0 && len(r.starts.all) >= r.options.cautiousFrom)
}
