package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// lostResponse responds to a stored write with 504 Timeout.
type lostResponse struct{ writeFault }

func (a *lostResponse) inject(w *proxy.Write) { w.Error = proxy.Timeout() }
