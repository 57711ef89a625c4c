package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// conflict gives the object of a write a new resourceVersion, as another writer would.
type conflict struct{ writeFault }

func (a *conflict) inject(w *proxy.Write) { a.Touch(w.GroupKind(), w.Namespace, w.Name) }
