package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// delayedWatch holds each batch of watch events for Fault.group_kind for Fault.seconds, and until the system
// is idle.
type delayedWatch struct{ watchFault }

func (a *delayedWatch) inject(*proxy.Write) {
	a.Session.DelayWatch(a.fault.GroupKind, a.duration(), a.fire)
}

func (a *delayedWatch) holdsUpController() bool {
	_, holdsEvents := a.Session.Deadline()
	return holdsEvents
}
