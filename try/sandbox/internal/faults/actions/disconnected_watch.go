package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// disconnectedWatch stops the watch events for Fault.group_kind. Once the system is idle, it closes these
// watches, and responds with 410 Gone to attempts to resume them.
type disconnectedWatch struct{ watchFault }

func (a *disconnectedWatch) inject(*proxy.Write) { a.Session.Disconnect(a.fault.GroupKind, a.fire) }
