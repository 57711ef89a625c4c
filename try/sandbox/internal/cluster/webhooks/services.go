// Package webhooks connects the API server to the controller's admission and conversion webhooks. In a
// cluster, the API server reaches a webhook through its Service. Here such a Service leads to the controller
// on loopback, unless it selects a real Pod. The sandbox provides a certificate if nothing else does. The
// package also runs the controller during set-up, if the initial objects need its webhooks.
//
// See docs/internals/try.md#the-control-plane.
package webhooks

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/pki"
	"stopgap.dev/sandbox/internal/run/manifest"
)

const (
	defaultServicePort = 443
	defaultTargetPort  = 9443 // controller-runtime's
)

// Services describes the Services of the webhooks in the user's files.
type Services struct {
	Certificate, Key []byte // PEM; valid for all of them
	// Routes has HOST:TARGET_PORT for each webhook, including those of the workload's steps.
	Routes []string
	// Invalid has the certificates for them that are among the inputs, but that the API server would reject.
	Invalid []string

	inputs     []*unstructured.Unstructured // all objects in the files
	namespaces []string
	ports      []int64 // the target ports of the controller's webhooks that exist before the first workload step
}

// Trust issues a certificate for the Services of the webhooks in input, and makes each webhook trust it, unless the
// inputs provide one that is valid now. A program with its own certificate replaces the caBundle. companions are
// the workloads that run beside the controller.
func Trust(input *manifest.Input, authority *pki.Authority, companions []*manifest.Manifest, now time.Time) (*Services, error) {
	s := &Services{inputs: input.AllObjects()}
	shipped := shippedIn(s.inputs)
	initial := len(input.CRDs) + len(input.Objects) + len(input.Deployments)
	names := []string{"webhook-service"}
	for i, o := range s.inputs {
		for _, config := range serviceConfigs(o) {
			service := serviceOf(config)
			host, port := service.Name+"."+service.Namespace+".svc", targetPort(s.inputs, service)
			trust(config, host, shipped, authority.Certificate, now)
			names = append(names, host)
			s.Routes = append(s.Routes, fmt.Sprint(host, ":", port))
			s.namespaces = append(s.namespaces, service.Namespace)
			isOwn := len(deploymentsBehind(service.Name, input.Objects, companions)) == 0
			if i < initial && isOwn && !slices.Contains(s.ports, port) {
				s.ports = append(s.ports, port)
			}
		}
	}
	for _, c := range shipped {
		if slices.ContainsFunc(names, c.isFor) && !c.isValidAt(now) {
			s.Invalid = append(s.Invalid, c.text)
			input.SkipCertificate(c.secret, now)
		}
	}
	var err error
	if s.Certificate, s.Key, err = authority.Certify(slices.Compact(names)...); err != nil {
		return nil, fmt.Errorf("issuing the webhooks' certificate: %w", err)
	}
	return s, nil
}

// AppearIn reports whether a workload step applies a webhook, which Trust must then have seen.
func AppearIn(steps []manifest.Step) bool {
	hasWebhook := func(m *manifest.Manifest) bool { return len(serviceConfigs(m.Object)) > 0 }
	return slices.ContainsFunc(steps, func(step manifest.Step) bool { return slices.ContainsFunc(step.Apply, hasWebhook) })
}

// TargetPort returns the controller's port for a call to a Service. The stored objects precede the
// inputs, because the controller may create its own Service.
func (s *Services) TargetPort(stored []*unstructured.Unstructured, to apiserver.Service) uint16 {
	return uint16(targetPort(slices.Concat(stored, s.inputs), to))
}

// SelectorOf returns the selector of a stored Service, which matches nothing if there is none.
func SelectorOf(stored []*unstructured.Unstructured, to apiserver.Service) labels.Selector {
	for _, o := range stored {
		if o.GetKind() == "Service" && o.GetName() == to.Name && o.GetNamespace() == to.Namespace {
			return selectorOf(o)
		}
	}
	return labels.Nothing()
}

func selectorOf(service *unstructured.Unstructured) labels.Selector {
	selector, _, _ := unstructured.NestedStringMap(service.Object, "spec", "selector")
	if len(selector) == 0 {
		return labels.Nothing()
	}
	return labels.SelectorFromSet(selector)
}

// selects reports whether a Service selects the Pods of a workload.
func selects(service, workload *unstructured.Unstructured) bool {
	podLabels, _, _ := unstructured.NestedStringMap(workload.Object, "spec", "template", "metadata", "labels")
	return selectorOf(service).Matches(labels.Set(podLabels))
}

// IsUnavailable reports whether a request failed because a webhook could not be called.
func IsUnavailable(code int, response []byte) bool {
	if code != http.StatusInternalServerError {
		return false
	}
	message := apiserver.ErrorMessage(response)
	return strings.Contains(message, "failed calling webhook") || strings.Contains(message, "conversion webhook for")
}

// SkipUnserved removes the bundle's admission webhooks that only idle Deployments would serve.
func SkipUnserved(input *manifest.Input, idle []*manifest.Manifest) {
	all := slices.Clone(input.Objects)
	isRunning := func(deployment *manifest.Manifest) bool { return !slices.Contains(idle, deployment) }
	mayBeServed := func(config map[string]any) bool {
		servers := deploymentsBehind(serviceOf(config).Name, all, input.Deployments)
		return len(servers) == 0 || slices.ContainsFunc(servers, isRunning)
	}
	input.Objects = slices.DeleteFunc(input.Objects, func(m *manifest.Manifest) bool {
		configs := serviceConfigs(m.Object)
		isUnserved := m.Source == manifest.InBundle && len(configs) > 0 && !slices.ContainsFunc(configs, mayBeServed)
		if isUnserved {
			input.SkipWebhook(m)
		}
		return isUnserved
	})
}

// deploymentsBehind returns the deployments that the named Service among objects selects.
func deploymentsBehind(service string, objects, deployments []*manifest.Manifest) (selected []*manifest.Manifest) {
	at := slices.IndexFunc(objects, func(m *manifest.Manifest) bool { return m.Title() == "Service/"+service })
	if at < 0 {
		return nil
	}
	for _, d := range deployments {
		if selects(objects[at].Object, d.Object) {
			selected = append(selected, d)
		}
	}
	return selected
}

// serviceConfigs returns an object's webhook client configurations that refer to a Service.
func serviceConfigs(o *unstructured.Unstructured) (configs []map[string]any) {
	var candidates []any
	switch o.GetKind() {
	case "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration":
		for _, webhook := range itemsOf(o.Object, "webhooks") {
			candidates = append(candidates, fieldOf(webhook, "clientConfig"))
		}
	case "CustomResourceDefinition":
		candidates = []any{
			fieldOf(o.Object, "spec", "conversion", "webhook", "clientConfig"), // v1
			fieldOf(o.Object, "spec", "conversion", "webhookClientConfig"),     // v1beta1
		}
	}
	for _, candidate := range candidates {
		if config, _ := candidate.(map[string]any); config["service"] != nil {
			configs = append(configs, config)
		}
	}
	return configs
}

func serviceOf(config map[string]any) apiserver.Service {
	return apiserver.Service{
		Namespace: fmt.Sprint(fieldOf(config, "service", "namespace")),
		Name:      fmt.Sprint(fieldOf(config, "service", "name")),
		Port:      cmp.Or(integer(fieldOf(config, "service", "port")), defaultServicePort),
	}
}

// targetPort returns the container port behind a Service's port, or the default if it is unknown.
func targetPort(objects []*unstructured.Unstructured, to apiserver.Service) int64 {
	for _, o := range objects {
		isInNamespace := o.GetNamespace() == "" || o.GetNamespace() == to.Namespace
		if o.GetKind() != "Service" || o.GetName() != to.Name || !isInNamespace {
			continue
		}
		for _, port := range itemsOf(o.Object, "spec", "ports") {
			if integer(fieldOf(port, "port")) != to.Port {
				continue
			}
			target := fieldOf(port, "targetPort")
			if name, isName := target.(string); isName {
				selected := slices.DeleteFunc(slices.Clone(objects), func(other *unstructured.Unstructured) bool { return !selects(o, other) })
				return namedPort(slices.Concat(selected, objects), name)
			}
			return cmp.Or(integer(target), to.Port)
		}
	}
	return defaultTargetPort
}

func namedPort(objects []*unstructured.Unstructured, name string) int64 {
	for _, o := range objects {
		for _, container := range itemsOf(o.Object, "spec", "template", "spec", "containers") {
			for _, port := range itemsOf(container, "ports") {
				if fieldOf(port, "name") == name {
					return integer(fieldOf(port, "containerPort"))
				}
			}
		}
	}
	return defaultTargetPort
}

// fieldOf returns a nested field without copying it, or nil.
func fieldOf(in any, path ...string) any {
	for _, name := range path {
		fields, _ := in.(map[string]any)
		in = fields[name]
	}
	return in
}

func itemsOf(in any, path ...string) []any {
	items, _ := fieldOf(in, path...).([]any)
	return items
}

// integer converts a port number of any numeric type. It returns 0 for other values.
func integer(value any) int64 {
	n, _ := strconv.ParseInt(fmt.Sprint(value), 10, 64)
	return n
}
