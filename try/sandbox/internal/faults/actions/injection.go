package actions

import (
	"fmt"

	"stopgap.dev/sandbox/internal/protocol"
)

// injection is one fault of a run, and what has become of it.
type injection struct {
	*protocol.Fault
	action action
	target target

	position *protocol.Position // nil before the trigger
	isActive bool
	// These are the result unless it is active.
	fired    bool
	obstacle string

	writesBefore uint32 // the writes that were recorded while it had not fired
}

func newInjection(fault *protocol.Fault) (*injection, error) {
	newAction := all[fault.GetAction()]
	if newAction == nil {
		return nil, fmt.Errorf("the sandbox has no action %q; see internal/faults/actions/actions.go", fault.GetAction())
	}
	one := &injection{Fault: fault, action: newAction()}
	if fault.Call != "" {
		one.action = new(failedCall)
	} else if fault.Action == "lost-response" && fault.Pod != "" {
		one.action = new(lostResponseOfPod)
	}
	if moment := one.moment(); moment == protocol.Trigger_BEFORE_WRITE || moment == protocol.Trigger_AFTER_WRITE {
		one.target.WriteTarget = fault.Trigger.Write
	}
	return one, nil
}

func (one *injection) moment() protocol.Trigger_Moment { return one.Trigger.GetMoment() }

// step returns the number of workload steps that are applied at the trigger.
func (one *injection) step() int32 {
	switch {
	case one.target.WriteTarget != nil:
		return one.target.Step
	case one.moment() == protocol.Trigger_BEFORE_STEP:
		return max(0, one.Trigger.Step-1)
	}
	return one.Trigger.GetStep()
}

// isAtFirstStart reports whether the trigger precedes the controller's first process.
func (one *injection) isAtFirstStart() bool {
	return one.moment() == protocol.Trigger_START || one.moment() == protocol.Trigger_BEFORE_STEP && one.Trigger.Step == 0
}

// killsController reports whether the trigger's write stays as it would be without the fault; see WriteRecord.faulted.
func (one *injection) killsController() bool {
	switch one.action.(type) {
	case *crash, *upgrade:
		return true
	}
	return false
}

func (one *injection) stopsController() bool {
	_, isShutdown := one.action.(*shutdown)
	return isShutdown || one.killsController()
}

func (one *injection) hasFired() bool { return one.fired || one.isActive && one.action.hasFired() }

// end makes the result of an active fault final.
func (one *injection) end() {
	one.fired, one.isActive = one.hasFired(), false
	if !one.fired {
		one.obstacle = one.action.obstacle()
	}
}

// arm follows the beginning of the fault before this one, when stepsDone steps are applied. It notes the obstacle
// that remains if the trigger does not occur.
func (one *injection) arm(earlier *injection, stepsDone int32) {
	switch {
	case one.moment() == protocol.Trigger_AT_RESTART:
		one.obstacle = "the controller did not restart after " + earlier.Action
	case one.isAtFirstStart():
		one.obstacle = "the controller had started before " + earlier.Action
	case one.moment() == protocol.Trigger_WHILE_HELD_UP:
		one.obstacle = earlier.Action + " did not hold up the controller before the step"
	case one.step() < stepsDone || one.target.hasPassed() && !earlier.stopsController():
		one.obstacle = "its moment had passed before " + earlier.Action
	}
}
