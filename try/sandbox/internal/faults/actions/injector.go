package actions

import (
	"slices"
	"time"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// Injector injects the faults of a run in their order. Only the first that has not begun is armed, and no fault has
// an effect before its trigger. The run calls its methods at fixed points of the loop; see
// docs/internals/try.md#the-run-loop. triggers.go has the methods that begin a fault.
type Injector struct {
	run       *Run
	all       []*injection
	begun     int      // the number of triggers that have occurred
	active    []action // of those, apart from the impossible and the ended ones
	converged uint32   // counts the convergence points
}

// NewInjector returns an error for an unknown action.
func NewInjector(faults []*protocol.Fault) (*Injector, error) {
	in := &Injector{}
	for _, fault := range faults {
		one, err := newInjection(fault)
		if err != nil {
			return nil, err
		}
		in.all = append(in.all, one)
	}
	return in, nil
}

// Replicas returns the largest number of the controller's replicas that run at once.
func (in *Injector) Replicas() int {
	most := 1
	for _, one := range in.all {
		most = max(most, one.action.replicas())
	}
	return most
}

// InitialOrder returns the Fault.order of a race that begins the run, and thus also applies to the stubs, or 0.
func (in *Injector) InitialOrder() uint32 {
	if first := in.armed(protocol.Trigger_START); first != nil && first.Action == "race" {
		return first.Order
	}
	return 0
}

// Attach must precede all methods but Replicas and InitialOrder.
func (in *Injector) Attach(r *Run) { in.run, r.injector = r, in }

// Begun returns the number of faults whose trigger has occurred.
func (in *Injector) Begun() int { return in.begun }

// Position returns the present moment of the run.
func (in *Injector) Position() *protocol.Position {
	return &protocol.Position{Writes: in.run.Journal.Count(), Converged: in.converged}
}

// Converged counts a convergence point.
func (in *Injector) Converged() { in.converged++ }

// CountWrite is called before each write is added to the journal.
func (in *Injector) CountWrite(w *protocol.WriteRecord) {
	for _, one := range in.all {
		if !one.hasFired() {
			one.writesBefore++
		}
		one.target.count(w, in.run.Journal.Count()+1)
	}
}

// Stopped ends the faults of the controller's processes, which are gone. Occurrences count from here.
func (in *Injector) Stopped() {
	for _, one := range in.all {
		if one.isActive && one.action.endsWithProcess() {
			one.end()
		}
		one.target.seen = 0
	}
	in.active = slices.DeleteFunc(in.active, action.endsWithProcess)
}

// Act is called whenever all programs are idle, before any timer fires. It reports whether it has done
// anything.
func (in *Injector) Act() bool {
	return in.beginIfHeldUp() || slices.ContainsFunc(in.active, action.act)
}

// advanceWhileDown is Run.Advance outside the loop. A fault of the cluster keeps to its times meanwhile.
func (in *Injector) advanceWhileDown(d time.Duration) {
	if left := in.Deadline().Sub(in.run.World.Now()); left > 0 {
		d = min(d, left)
	}
	in.run.Advance(d)
	for _, a := range in.active {
		if failsCluster(a) {
			a.act()
		}
	}
}

// AfterShortTimers is called whenever all programs are idle, and no timer is about to continue their work.
func (in *Injector) AfterShortTimers() {
	for _, a := range in.active {
		a.afterShortTimers()
	}
}

// BeforeJump is called before the clock jumps or the system converges. It reports whether an action is in
// progress that the controller must notice as in real time. The jump is then short, and there is no convergence.
func (in *Injector) BeforeJump() bool { return slices.ContainsFunc(in.active, action.beforeJump) }

// ExcusesDelay reports whether the time that passes now is left out of Converged.delay_ms.
func (in *Injector) ExcusesDelay() bool { return slices.ContainsFunc(in.active, action.excusesDelay) }

// BeforeConvergence is called when the system would converge. It reports whether it has done anything, which
// postpones the convergence.
func (in *Injector) BeforeConvergence() bool {
	return slices.ContainsFunc(in.active, action.beforeConvergence)
}

// Deadline returns a time that no jump may pass, and before which the system must not converge. It may be zero.
func (in *Injector) Deadline() time.Time {
	for _, a := range in.active {
		if deadline := a.deadline(); !deadline.IsZero() { // only a fault of the cluster has one
			return deadline
		}
	}
	return time.Time{}
}

// EndsRun reports whether the steps after this convergence point must be omitted.
func (in *Injector) EndsRun() bool { return slices.ContainsFunc(in.active, action.endsRun) }

// Impact returns the value of Observations.impact.
func (in *Injector) Impact() *protocol.Impact { return in.run.impact }

// Finish ends all faults, and returns the value of Ended.injections.
func (in *Injector) Finish() (all []*protocol.Injection) {
	for i, one := range in.all {
		if one.isActive {
			one.end()
		}
		if i > in.begun && in.all[in.begun].obstacle != "" {
			one.obstacle = "the fault before it did not begin"
		}
		all = append(all, &protocol.Injection{
			Position: one.position, Fired: one.fired, Obstacle: one.obstacle, WritesBeforeEffect: one.writesBefore,
		})
	}
	in.active = nil
	return all
}

// begin starts the armed fault. w is the trigger's write, or nil if the trigger has none.
func (in *Injector) begin(w *proxy.Write) {
	one := in.all[in.begun]
	one.position = in.Position()
	if one.moment() == protocol.Trigger_AFTER_WRITE {
		one.position.Writes = one.target.writes // a built-in controller may have written since
	}
	if in.begun++; in.begun < len(in.all) {
		in.all[in.begun].arm(one, in.run.State.StepsDone)
	}
	one.action.attach(in.run, one.Fault)
	if one.obstacle = one.action.whyImpossible(w); one.obstacle != "" {
		return
	}
	one.isActive, in.active = true, append(in.active, one.action)
	one.action.inject(w)
}
