package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// slowList delays the first list or streaming list of Fault.group_kind by Fault.seconds.
type slowList struct{ processFault }

func (a *slowList) inject(*proxy.Write) { a.Session.DelayList(a.fault.GroupKind, a.duration(), a.fire) }

func (a *slowList) obstacle() string { return "the restarted controller did not list " + a.kindName() }
