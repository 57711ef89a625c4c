package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// upgrade is a crash of the old version, after which the new one starts in new Pods.
type upgrade struct{ stopFault }

func (a *upgrade) whyImpossible(w *proxy.Write) string {
	if !a.Controller.RunsOldVersion() {
		return "the old version was not running"
	}
	return a.stopFault.whyImpossible(w)
}

func (a *upgrade) inject(*proxy.Write) {
	a.Controller.Crash(Restart{ReplacesPod: true, Upgrades: true, Skips: a.duration()})
}
