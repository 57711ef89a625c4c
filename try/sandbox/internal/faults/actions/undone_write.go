package actions

import (
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/run/workload"
)

// undoneWrite restores the fields that a write has changed.
type undoneWrite struct{ childEdit }

func (a *undoneWrite) inject(w *proxy.Write) {
	change, exists := a.changeBy(w)
	if !exists {
		return
	}
	if undo, err := workload.Undo(a.Kinds, change); a.Check(err) {
		a.sendOrPostpone(undo)
	}
}
