package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// shutdown sends SIGTERM to the controller. It starts in new Pods when it has exited, or after its grace period.
type shutdown struct{ stopFault }

func (a *shutdown) whyImpossible(w *proxy.Write) string {
	if a.Replicas.IsTerminating() {
		return "the controller was already terminating"
	}
	return a.stopFault.whyImpossible(w)
}

func (a *shutdown) inject(*proxy.Write) { a.Controller.Terminate(Restart{ReplacesPod: true}) }
