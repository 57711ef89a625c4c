package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// race lets Fault.order decide the order of requests, responses, watch events and new programs' threads, for the rest
// of the run. AT_RESTART, it also changes the random numbers of the new process.
type race struct{ base }

func (a *race) inject(*proxy.Write) { a.Controller.Reorder(a.fault.Order) }
