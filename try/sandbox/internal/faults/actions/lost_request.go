package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// lostRequest responds to a write with 504 Timeout, without storing it.
type lostRequest struct{ writeFault }

func (a *lostRequest) inject(w *proxy.Write) { w.Error = proxy.Timeout() }
