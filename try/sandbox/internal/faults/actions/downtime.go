package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// downtime lets the built-in controllers finish their work, and lets Fault.seconds pass.
type downtime struct{ base }

func (a *downtime) inject(*proxy.Write) {
	length := a.duration()
	if !a.World.Virtual() {
		length = min(length, a.Horizon)
	}
	a.BuiltIn.PassDowntime(length, a.Advance)
}
