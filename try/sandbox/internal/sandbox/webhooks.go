package sandbox

import (
	"fmt"
	"net/http"
	"net/netip"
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
// controller meanwhile, with its writes blocked. Only if that fails may it install a certificate.
// Changes to the external state cannot be blocked, so they are undone: the first run must make them
// again, where faults can hit them.
func (s *sandbox) populateWithWebhooks(q *protocol.OpenRequest, requests []*userRequest, state *protocol.Snapshot) error {
	if len(s.pods.processes) == 0 {
		return protocol.InputErrorf("%s needs a webhook, but no controller command was given", requests[0].origin)
	}
	if err := s.saveExternal(state, true); err != nil {
		return err
	}
	name, err := s.saveNow(state)
	if err != nil {
		return err
	}
	s.needsCertificate = false
	err = s.admitInitial(q, name, requests, false)
	if err != nil && s.needsCertificate {
		err = s.admitInitial(q, name, requests, true)
	}
	if err != nil {
		return err
	}
	state.TimeMs = s.world.Now().UnixMilli() + 1
	return s.beginSetUp(state, q.Campaign)
}

// admitInitial is one attempt of populateWithWebhooks, from the snapshot with the given name. It
// leaves the built-in controllers' work to the first run, because a Pod's effects must not be undone.
func (s *sandbox) admitInitial(q *protocol.OpenRequest, name string, requests []*userRequest, mayCertify bool) (err error) {
	s.mayCertify = mayCertify
	r, err := s.begin(&protocol.RunRequest{
		Snapshot: name, Command: s.pods.processes[0].Command, Environment: q.Environment, TimeoutMs: 60000,
		Fault: &protocol.Fault{Kind: protocol.Fault_BLACKHOLE_WRITES}, Seed: uint64(q.Campaign.GetSeed()),
	}, false)
	if err != nil {
		return err
	}
	defer func() {
		r.end()
		err = r.withLog(err)
	}()
	for _, port := range s.webhookPorts {
		if err := r.awaitPort(port); err != nil {
			return err
		}
	}
	for _, a := range requests {
		if err := r.applyWhenServed(a); err != nil {
			return err
		}
	}
	_, err = s.snapshots.Refresh()
	return err
}

// installsCertificate reports whether a write stores the controller's certificate or makes the API
// server trust it. It is false once the first object is sent, so that no reconcile has an effect.
func (s *sandbox) installsCertificate(resource, namespace, name string) bool {
	isCertificate := s.isMounted("Secret", namespace, name) || slices.Contains(s.webhookNamespaces, namespace)
	if !(resource == "secrets" && isCertificate || resource == "customresourcedefinitions" || strings.HasSuffix(resource, "webhookconfigurations")) {
		return false
	}
	s.needsCertificate = true
	return s.mayCertify
}

// applyWhenServed sends an initial object. The first one may wait for the controller to get ready.
func (r *run) applyWhenServed(a *userRequest) error {
	s := r.sandbox
	for wait := 100 * time.Millisecond; ; wait *= 2 {
		isFirst := s.mayCertify
		s.mayCertify = false
		if err := s.applyInitial(a); !isNoWebhook(err) || !isFirst || wait > s.horizon/8 || len(s.webhookPorts) == 0 {
			if isNoWebhook(err) {
				return protocol.InputErrorf("%v", err)
			}
			return err
		}
		s.mayCertify = true
		r.advance(wait)
		if err := r.awaitPort(s.webhookPorts[0]); err != nil {
			return err
		}
	}
}

// awaitPort lets time pass until the controller listens on a port and has no short timers left.
func (r *run) awaitPort(port int64) error {
	one, restarted := r.replicas[0], false
	for r.settle() && !(one.process.Exited() && restarted) {
		waited := r.Now().Sub(r.began)
		if one.process.Exited() { // some controllers exit after issuing their certificate
			restarted = true
			one.process.Kill()
			r.check(r.launch(one))
		} else if jump := r.activity.timers.Jump(r.sandbox.world.NextTimer()); jump > 0 {
			r.advance(jump)
		} else if one.listensAt(port) {
			return nil
		} else if waited < startupHorizons*r.sandbox.horizon {
			r.advance(100*time.Millisecond + waited/4)
		} else {
			break
		}
	}
	reason := fmt.Sprintf("it still does not listen there after %v", r.Now().Sub(r.began).Round(time.Minute))
	if p := one.process; p.Exited() {
		reason = fmt.Sprintf("it exited with code %d%s", p.ExitCode(), r.sandbox.pods.initNote())
	}
	lines := append([]string{reason}, one.output.Summary(10)...)
	return protocol.InputErrorf("the controller serves no webhook at port %d, the targetPort of its Service: %s", port, strings.Join(lines, "\n  "))
}

func (one *replica) listensAt(port int64) (isListening bool) {
	one.network.Do(func() error {
		isListening = slices.ContainsFunc(process.ListeningAddresses(), func(a netip.AddrPort) bool { return int64(a.Port()) == port })
		return nil
	})
	return isListening
}
