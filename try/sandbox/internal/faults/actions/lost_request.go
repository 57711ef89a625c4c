package actions

import (
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// lostRequest responds to a write with 504 Timeout, without storing it.
type lostRequest struct{ base }

func (a *lostRequest) attach(r *Run, fault *protocol.Fault) {
	a.base.attach(r, fault)
	r.Session.LosesTarget = true
}

func (a *lostRequest) inject(w *proxy.Write) { w.Error = proxy.Timeout() }
