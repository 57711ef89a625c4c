package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// busyCluster lets the built-in controllers take one action after each of the controller's writes.
type busyCluster struct {
	base
	fired bool
}

func (a *busyCluster) inject(*proxy.Write) {}

func (a *busyCluster) afterWrite(w *proxy.Write) {
	if !w.IsLock && a.BuiltIn.Step() {
		a.fired = true
	}
}

func (a *busyCluster) hasFired() bool { return a.fired }
