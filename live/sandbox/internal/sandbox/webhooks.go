package main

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
)

// In a cluster the API server finds a webhook by its Service. Here the controller serves it on loopback, with the certificate
// that temporary.go lays out for it, so whatever names a Service is made to name that address.

// webhookPort is where controller-runtime listens if nobody says otherwise.
const webhookPort = 9443

// redirect turns the webhooks of an object to the controller. It returns the port of the last, 0 if there is none.
func (s *sandbox) redirect(o *unstructured.Unstructured, given []*manifest) (port int64) {
	turn := func(config map[string]any) {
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
					turn(config)
				}
			}
		}
	case "CustomResourceDefinition":
		if config, ok := fieldOf(o.Object, "spec", "conversion", "webhook", "clientConfig").(map[string]any); ok {
			turn(config)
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

// portBehind is the port of the Pod that a Service leads to, if the user gave that Service.
func portBehind(service map[string]any, given []*manifest) int64 {
	asked := int64(443)
	if port, ok := service["port"].(int64); ok {
		asked = port
	} else if port, ok := service["port"].(float64); ok {
		asked = int64(port)
	}
	for _, m := range given {
		if m.object.GetKind() != "Service" || m.object.GetName() != service["name"] {
			continue
		}
		ports, _ := fieldOf(m.object.Object, "spec", "ports").([]any)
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

// wantsWebhook tells whether a request failed because the controller, which serves the webhook, is not there.
func wantsWebhook(code int, answer []byte) bool {
	message := messageIn(answer)
	return code == http.StatusInternalServerError && (strings.Contains(message, "failed calling webhook") || strings.Contains(message, "conversion webhook for"))
}

// fillWith applies what only the controller's webhooks let in. The controller runs meanwhile, and none of its writes arrives: it
// has not begun yet.
func (s *sandbox) fillWith(q *openRequest, acts []*act, rest *world) error {
	if len(q.Command) == 0 {
		return inputError("%s wants a webhook, and there is no controller that could serve it", acts[0].origin)
	}
	name, err := s.worlds.save(*rest)
	if err != nil {
		return err
	}
	r, err := s.begin(&runRequest{World: name, Command: q.Command, Environment: q.Environment, Harm: harm{deaf: true}, LimitMS: 60000})
	if err != nil {
		return err
	}
	defer r.end()
	for _, port := range s.webhookPorts {
		if err := r.awaitPort(port); err != nil {
			return err
		}
	}
	for _, a := range acts {
		if err := s.sendGiven(a); err != nil {
			return err
		}
	}
	return s.letRest(rest)
}

func (r *run) awaitPort(port int64) error {
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline) && !r.ended(); time.Sleep(10 * time.Millisecond) {
		connection, err := (&net.Dialer{Timeout: time.Second}).DialContext(context.Background(), "tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err == nil {
			connection.Close()
			return nil
		}
	}
	lines := r.processes[0].output.lines(20)
	why := r.hintAt("exited", r.processes[0].code(), lines)
	if !r.ended() {
		why = "if it listens at another port, name that one in the webhook's Service"
	}
	return inputError("the controller serves no webhook at port %d: %s", port, why)
}

// defineWebhooks sends what tells the API server of webhooks before all else, and returns the rest.
func (s *sandbox) defineWebhooks(acts []*act) ([]*act, error) {
	isWebhook := func(a *act) bool { return a.kind.Group == "admissionregistration.k8s.io" }
	if !slices.ContainsFunc(acts, isWebhook) {
		return acts, nil
	}
	others := []*act{}
	for _, a := range acts {
		if !isWebhook(a) && a.kind.Kind != "Namespace" {
			others = append(others, a)
		} else if err := s.sendGiven(a); err != nil {
			return nil, err
		}
	}
	time.Sleep(webhooksKnown)
	return others, nil
}

// webhooksKnown is how long an API server may take to know of its own webhooks, which it does not tell.
const webhooksKnown = 300 * time.Millisecond
