package actions

import (
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// These methods begin the armed fault at its moment. With them, Injector implements proxy.Interceptor.

// armed returns the next fault if its trigger has this moment, and otherwise nil.
func (in *Injector) armed(moment protocol.Trigger_Moment) *injection {
	if in.begun == len(in.all) || in.all[in.begun].moment() != moment || in.run != nil && in.run.IsOver() {
		return nil
	}
	return in.all[in.begun]
}

// isDueInStep reports whether the next fault has this moment, in the current step.
func (in *Injector) isDueInStep(moment protocol.Trigger_Moment) bool {
	one := in.armed(moment)
	return one != nil && one.step() == in.run.State.StepsDone
}

// AtStart precedes the controller's first process.
func (in *Injector) AtStart() {
	for in.begun < len(in.all) && in.all[in.begun].isAtFirstStart() && !in.run.IsOver() {
		in.begin(nil)
	}
}

// AtRestart follows Stopped, and precedes the controller's next process.
func (in *Injector) AtRestart() {
	for in.armed(protocol.Trigger_AT_RESTART) != nil {
		in.begin(nil)
	}
}

// BeforeWrite implements proxy.Interceptor. Once a fault has failed the write, the next one waits for the retry.
func (in *Injector) BeforeWrite(w *proxy.Write) {
	for shown := 0; ; {
		for ; shown < len(in.active); shown++ {
			in.active[shown].beforeWrite(w)
		}
		one := in.armed(protocol.Trigger_BEFORE_WRITE)
		if one == nil || w.Error != nil || !one.target.is(w.WriteRecord, w.WouldChange) {
			return
		}
		if one.position != nil { // at a webhook's write during the dry run
			return
		}
		w.Faulted = true
		if in.begin(w); one.stopsController() {
			return
		}
	}
}

// LosesRequest implements proxy.Interceptor.
func (in *Injector) LosesRequest(w *proxy.Write) bool {
	one := in.armed(protocol.Trigger_BEFORE_WRITE)
	return one != nil && one.Action == "lost-request" && one.target.is(w.WriteRecord, w.WouldChange)
}

// BeforeRecord implements proxy.Interceptor.
func (in *Injector) BeforeRecord(w *proxy.Write) {
	if one := in.armed(protocol.Trigger_AFTER_WRITE); one != nil && !one.killsController() && one.target.is(w.WriteRecord, w.GetChanged) {
		w.Faulted = true
	}
}

// AfterWrite implements proxy.Interceptor.
func (in *Injector) AfterWrite(w *proxy.Write) {
	in.beginAfter(w)
	for _, a := range in.active {
		a.afterWrite(w)
	}
}

// AfterOtherWrite follows a recorded write of any writer but the controller, before that writer goes on.
func (in *Injector) AfterOtherWrite(w *protocol.WriteRecord) {
	one := in.armed(protocol.Trigger_AFTER_WRITE)
	if one == nil {
		return
	}
	isWithinStep := w.By == protocol.WriteRecord_USER && w.Step == in.run.State.StepsDone
	if !isWithinStep || one.target.GetOccurrence() > 0 { // 0 names the last request of a step
		in.beginAfter(&proxy.Write{WriteRecord: w})
	}
}

// beginAfter begins the faults at a write. After one that stops the controller, the same target names a later write.
func (in *Injector) beginAfter(w *proxy.Write) {
	for {
		one := in.armed(protocol.Trigger_AFTER_WRITE)
		if one == nil || one.target.found != w.WriteRecord {
			return
		}
		if in.begin(w); one.stopsController() {
			return
		}
	}
}

func (in *Injector) beginIfHeldUp() bool {
	if in.begun == 0 || !in.isDueInStep(protocol.Trigger_WHILE_HELD_UP) {
		return false
	}
	earlier := in.all[in.begun-1]
	isHeldUp := earlier.isActive && earlier.action.holdsUpController()
	if isHeldUp {
		in.begin(nil)
	}
	return isHeldUp
}

// IsDueWhileIdle reports whether WhileIdle must follow this convergence point, in place of the next step.
func (in *Injector) IsDueWhileIdle() bool { return in.isDueInStep(protocol.Trigger_WHILE_IDLE) }

// WhileIdle begins the fault. It requires IsDueWhileIdle.
func (in *Injector) WhileIdle() { in.begin(nil) }

// IsDueAfterConvergence reports whether the run must go on for AfterConvergence, even without a further step.
func (in *Injector) IsDueAfterConvergence() bool {
	return in.isDueInStep(protocol.Trigger_AFTER_CONVERGENCE)
}

// AfterConvergence follows a convergence point. The next step, if there is one, is due but not applied.
func (in *Injector) AfterConvergence() {
	for in.IsDueAfterConvergence() || in.isDueInStep(protocol.Trigger_BEFORE_STEP) && !in.all[in.begun].isAtFirstStart() {
		in.begin(nil)
	}
}
