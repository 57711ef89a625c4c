package sandbox

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
)

// isWebhookUnavailable reports whether a request failed because a webhook could not be called.
func isWebhookUnavailable(code int, response []byte) bool {
	message := apiserver.ErrorMessage(response)
	return code == http.StatusInternalServerError && (strings.Contains(message, "failed calling webhook") || strings.Contains(message, "conversion webhook for"))
}

// populateWithWebhooks applies the initial objects that need the controller's webhooks. It runs the
// controller meanwhile, with its writes blocked.
func (s *sandbox) populateWithWebhooks(q *protocol.OpenRequest, requests []*userRequest, state *protocol.Snapshot) error {
	if len(q.Command) == 0 {
		return protocol.InputErrorf("%s needs a webhook, but no controller command was given", requests[0].origin)
	}
	if err := s.saveExternal(state); err != nil {
		return err
	}
	name, err := s.saveNow(state)
	if err != nil {
		return err
	}
	r, err := s.begin(&protocol.RunRequest{
		Snapshot: name, Command: q.Command, Environment: q.Environment, TimeoutMs: 60000,
		Fault: &protocol.Fault{Kind: protocol.Fault_BLACKHOLE_WRITES},
	})
	if err != nil {
		return err
	}
	defer r.end()
	for _, port := range s.webhookPorts {
		if err := r.awaitPort(port); err != nil {
			return err
		}
	}
	for _, a := range requests {
		if err := s.applyInitial(a); err != nil {
			return err
		}
	}
	return s.converge(state)
}

// awaitPort lets time pass until the controller listens on a port and has no short timers left.
func (r *run) awaitPort(port int64) error {
	r.Lock()
	defer r.Unlock()
	p := r.replicas[0].process
	for state, ok := r.awaitIdle(); ok && !p.Exited(); state, ok = r.awaitIdle() {
		waited := r.Now().Sub(r.began)
		if jump := r.activity.shortJump(state.NextTimer); jump > 0 {
			r.advance(jump)
		} else if slices.Contains(process.ListeningPorts(), int(port)) {
			return nil
		} else if waited < startupHorizons*r.sandbox.horizon {
			r.advance(100*time.Millisecond + waited/4)
		} else {
			break
		}
	}
	reason := "if it listens on another port, set that as targetPort in the webhook's Service; to test without webhooks, leave out their configurations"
	if p.Exited() {
		reason = r.hintAt(protocol.Ended_EXITED, p.ExitCode(), p.Output.Lines(20))
	}
	return protocol.InputErrorf("the controller serves no webhook at port %d: %s", port, reason)
}
