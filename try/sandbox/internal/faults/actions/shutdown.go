package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// shutdown sends SIGTERM to the controller. The run ends when the controller exits, or after its grace period.
type shutdown struct{ base }

func (a *shutdown) inject(*proxy.Write) { a.Replicas.Terminate() }
