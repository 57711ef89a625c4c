package actions

import (
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// These are the bases of the actions that hit the controller's own processes or connections.

// processFault lasts at most until the next restart. It has fired once it has called fire.
type processFault struct {
	base
	fired bool
}

func (a *processFault) fire()                 { a.fired = true }
func (a *processFault) hasFired() bool        { return a.fired }
func (a *processFault) endsWithProcess() bool { return true }

// watchFault withholds watch events.
type watchFault struct{ processFault }

func (a *watchFault) whyImpossible(*proxy.Write) string {
	if a.Session.MayHoldEvents() {
		return "an earlier fault was withholding watch events"
	}
	return ""
}

// replicaFault starts a second replica.
type replicaFault struct{ processFault }

func (a *replicaFault) replicas() int { return 2 }

func (a *replicaFault) whyImpossible(*proxy.Write) string {
	for _, earlier := range a.injector.active {
		if earlier.replicas() > 1 {
			return "an earlier fault had the second process"
		}
	}
	return ""
}

// writeFault needs a write of the controller as its trigger.
type writeFault struct{ base }

func (a *writeFault) whyImpossible(w *proxy.Write) string {
	if w == nil || w.By != protocol.WriteRecord_CONTROLLER {
		return "its trigger was no write of the controller"
	}
	return ""
}

// stopFault stops the controller, which then starts again.
type stopFault struct{ base }

func (a *stopFault) whyImpossible(*proxy.Write) string {
	if a.Controller.IsStopped() {
		return "the controller was already down"
	}
	return ""
}

// downtimeFault needs a controller that is about to start.
type downtimeFault struct{ base }

func (a *downtimeFault) whyImpossible(*proxy.Write) string {
	if !a.isAtStart() {
		return "the controller was not about to start"
	}
	return ""
}

func (b *base) isAtStart() bool {
	moment := b.fault.Trigger.GetMoment()
	return moment == protocol.Trigger_START || moment == protocol.Trigger_AT_RESTART
}
