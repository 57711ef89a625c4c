package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// race has nothing to do: the run has passed Fault.order to its lockstep.World.
type race struct{ base }

func (a *race) inject(*proxy.Write) {}
