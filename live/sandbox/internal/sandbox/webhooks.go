package sandbox

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/apiserver"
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
	name, err := s.snapshots.Save(state)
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

func (r *run) awaitPort(port int64) error {
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline) && !r.ended(); time.Sleep(10 * time.Millisecond) {
		connection, err := (&net.Dialer{Timeout: time.Second}).DialContext(context.Background(), "tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err == nil {
			connection.Close()
			return nil
		}
	}
	lines := r.processes[0].Output.Lines(20)
	reason := r.hintAt(protocol.Ended_EXITED, r.processes[0].ExitCode(), lines)
	if !r.ended() {
		reason = "if it listens on another port, set that as targetPort in the webhook's Service"
	}
	return protocol.InputErrorf("the controller serves no webhook at port %d: %s", port, reason)
}
