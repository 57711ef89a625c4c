package actions

import (
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/run/workload"
)

// deletedChild deletes the object of a write.
type deletedChild struct{ childEdit }

func (a *deletedChild) inject(w *proxy.Write) {
	if change, exists := a.changeBy(w); exists {
		a.sendOrPostpone(workload.Deletion(a.Kinds, change.After))
	}
}
