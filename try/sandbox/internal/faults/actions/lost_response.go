package actions

import (
	"strings"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// lostResponse responds to a stored write with 504 Timeout. After an SQL commit, it closes the connection instead.
type lostResponse struct{ writeFault }

// isCommit reports whether the write has a command tag of PostgreSQL.
func isCommit(w *proxy.Write) bool {
	tag := w.GetSubresource()
	return w.By == protocol.WriteRecord_EXTERNAL && w.Verb == "change" && tag != "" && tag == strings.ToUpper(tag)
}

func (a *lostResponse) whyImpossible(w *proxy.Write) string {
	if w != nil && isCommit(w) && w.Actor == "" {
		return ""
	}
	return a.writeFault.whyImpossible(w)
}

func (a *lostResponse) inject(w *proxy.Write) {
	if w.Error = proxy.Timeout(); isCommit(w) {
		a.loseCommitResponse(w)
	}
}

func (b *base) loseCommitResponse(w *proxy.Write) {
	w.Faulted = true
	b.Session.LoseCommitResponse()
	b.Disturb()
}

// lostResponseOfPod is lost-response with Fault.pod. It closes the connection of the Pod that has just committed.
type lostResponseOfPod struct{ clusterFault }

func (a *lostResponseOfPod) inject(w *proxy.Write) {
	for _, pod := range a.pods() {
		if w != nil && isCommit(w) && strings.HasPrefix(w.Actor+"/", nameOf(pod)+"/") {
			a.hit(pod)
			a.loseCommitResponse(w)
			return
		}
	}
	a.skip("Pod %s made no such commit", a.fault.Pod)
}
