package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// downtime lets the built-in controllers finish their work, and lets Fault.seconds pass.
type downtime struct{ downtimeFault }

func (a *downtime) inject(*proxy.Write) {
	a.passDowntime()
}

func (b *base) passDowntime() {
	length := b.duration()
	if !b.World.Virtual() {
		length = min(length, b.Horizon)
	}
	b.BuiltIn.PassDowntime(length, b.injector.advanceWhileDown)
}
