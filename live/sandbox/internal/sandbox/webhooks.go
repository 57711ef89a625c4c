package sandbox

import (
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/manifest"
	"stopgap.dev/sandbox/internal/protocol"
)

// In a cluster, the API server reaches a webhook through its Service. Here the controller serves it
// on loopback with the certificate in its TMPDIR, so Service references are rewritten to URLs.

// webhookPort is controller-runtime's default.
const webhookPort = 9443

// redirect points an object's webhooks at the controller. It returns the last one's port, or 0.
func (s *sandbox) redirect(o *unstructured.Unstructured, given []*manifest.Manifest) (port int64) {
	rewrite := func(config map[string]any) {
		service, ok := config["service"].(map[string]any)
		if !ok {
			return
		}
		port = portBehind(service, given)
		path, _ := service["path"].(string)
		delete(config, "service")
		config["url"] = fmt.Sprintf("https://127.0.0.1:%d/%s", port, strings.TrimPrefix(path, "/"))
		config["caBundle"] = base64.StdEncoding.EncodeToString(s.authority.text)
	}
	switch o.GetKind() {
	case "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration":
		webhooks, _ := o.Object["webhooks"].([]any)
		for _, one := range webhooks {
			if webhook, ok := one.(map[string]any); ok {
				if config, ok := webhook["clientConfig"].(map[string]any); ok {
					rewrite(config)
				}
			}
		}
	case "CustomResourceDefinition":
		if config, ok := fieldOf(o.Object, "spec", "conversion", "webhook", "clientConfig").(map[string]any); ok {
			rewrite(config)
		}
	}
	return port
}

// fieldOf is a nested field as it is, not a copy.
func fieldOf(in any, path ...string) any {
	for _, name := range path {
		fields, _ := in.(map[string]any)
		in = fields[name]
	}
	return in
}

// portBehind returns the Service's numeric targetPort if it is among given, and webhookPort
// otherwise.
func portBehind(service map[string]any, given []*manifest.Manifest) int64 {
	asked := int64(443)
	if port, ok := service["port"].(int64); ok {
		asked = port
	} else if port, ok := service["port"].(float64); ok {
		asked = int64(port)
	}
	for _, m := range given {
		if m.Object.GetKind() != "Service" || m.Object.GetName() != service["name"] {
			continue
		}
		ports, _ := fieldOf(m.Object.Object, "spec", "ports").([]any)
		for _, one := range ports {
			if fmt.Sprint(fieldOf(one, "port")) != fmt.Sprint(asked) {
				continue
			}
			switch target := fieldOf(one, "targetPort").(type) {
			case int64:
				return target
			case float64:
				return int64(target)
			}
		}
	}
	return webhookPort
}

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

// defineWebhooks applies Namespaces and webhook configurations, and returns the other requests.
func (s *sandbox) defineWebhooks(requests []*userRequest) ([]*userRequest, error) {
	isWebhook := func(a *userRequest) bool { return a.kind.Group == "admissionregistration.k8s.io" }
	if !slices.ContainsFunc(requests, isWebhook) {
		return requests, nil
	}
	others := []*userRequest{}
	for _, a := range requests {
		if !isWebhook(a) && a.kind.Kind != "Namespace" {
			others = append(others, a)
		} else if err := s.applyInitial(a); err != nil {
			return nil, err
		}
	}
	time.Sleep(webhooksKnown)
	return others, nil
}

// webhooksKnown is the time allowed for the API server to load webhook configurations.
const webhooksKnown = 300 * time.Millisecond
