package sandbox

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/manifest"
)

// In a cluster, the API server reaches a webhook through its Service. Here every such Service leads
// to the controller on loopback.

// defaultWebhookPort is controller-runtime's default.
const defaultWebhookPort = 9443

// trustWebhooks puts a certificate for the inputs' webhook Services into the controller's TMPDIR,
// and makes the webhooks trust it. A controller with its own certificate replaces the caBundle.
func (s *sandbox) trustWebhooks(input *manifest.Input) error {
	all := slices.Concat(input.CRDs, input.Objects, input.Deployments)
	initial := len(all)
	for _, step := range input.Workload {
		all = append(all, step.Apply...)
	}
	for _, m := range all {
		s.inputs = append(s.inputs, m.Object)
	}
	names := []string{"webhook-service"}
	for i, m := range all {
		for _, config := range serviceConfigs(m.Object) {
			config["caBundle"] = base64.StdEncoding.EncodeToString(s.authority.Certificate)
			namespace, name := fmt.Sprint(fieldOf(config, "service", "namespace")), fmt.Sprint(fieldOf(config, "service", "name"))
			names, s.webhookNamespaces = append(names, name+"."+namespace+".svc"), append(s.webhookNamespaces, namespace)
			port := targetPort(s.inputs, namespace, name, cmp.Or(integer(fieldOf(config, "service", "port")), 443))
			if i < initial && !slices.Contains(s.webhookPorts, port) {
				s.webhookPorts = append(s.webhookPorts, port)
			}
		}
	}
	certificate, key, err := s.authority.Certify(slices.Compact(names)...)
	if err != nil {
		return err
	}
	s.pods.certificate = map[string][]byte{"tls.crt": certificate, "tls.key": key, "ca.crt": s.authority.Certificate}
	s.temporary, err = isolate.NewTempDir(filepath.Join(s.private, "tmp"), s.isolated, certificate, key)
	return err
}

// skipWebhooksOf removes the bundle's admission webhooks that only idle Deployments would serve.
func (s *sandbox) skipWebhooksOf(idle []*manifest.Manifest) {
	all := slices.Clone(s.input.Objects)
	isUnserved := func(config map[string]any) bool {
		at := slices.IndexFunc(all, func(m *manifest.Manifest) bool {
			return m.Title() == fmt.Sprint("Service/", fieldOf(config, "service", "name"))
		})
		if at < 0 {
			return false
		}
		selector, _, _ := unstructured.NestedStringMap(all[at].Object.Object, "spec", "selector")
		servers := slices.DeleteFunc(slices.Clone(s.input.Deployments), func(d *manifest.Manifest) bool {
			own, _, _ := unstructured.NestedStringMap(d.Object.Object, "spec", "template", "metadata", "labels")
			return !labels.SelectorFromSet(selector).Matches(labels.Set(own))
		})
		return len(servers) > 0 && !slices.ContainsFunc(servers, func(d *manifest.Manifest) bool { return !slices.Contains(idle, d) })
	}
	s.input.Objects = slices.DeleteFunc(s.input.Objects, func(m *manifest.Manifest) bool {
		configs := serviceConfigs(m.Object)
		if m.Source != manifest.InBundle || len(configs) == 0 || slices.ContainsFunc(configs, func(c map[string]any) bool { return !isUnserved(c) }) {
			return false
		}
		s.input.SkipWebhook(m)
		return true
	})
}

// serviceConfigs returns an object's webhook client configurations that refer to a Service.
func serviceConfigs(o *unstructured.Unstructured) (configs []map[string]any) {
	var webhooks []any
	switch o.GetKind() {
	case "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration":
		webhooks = itemsOf(o.Object, "webhooks")
	case "CustomResourceDefinition":
		conversion := fieldOf(o.Object, "spec", "conversion")
		webhooks = []any{fieldOf(conversion, "webhook"), map[string]any{"clientConfig": fieldOf(conversion, "webhookClientConfig")}} // v1 and v1beta1
	}
	for _, webhook := range webhooks {
		if config, _ := fieldOf(webhook, "clientConfig").(map[string]any); config["service"] != nil {
			configs = append(configs, config)
		}
	}
	return configs
}

// targetPort returns the container port behind a Service's port, or the default if it is unknown.
func targetPort(objects []*unstructured.Unstructured, namespace, name string, port int64) int64 {
	for _, o := range objects {
		if o.GetKind() != "Service" || o.GetName() != name || cmp.Or(o.GetNamespace(), namespace) != namespace {
			continue
		}
		for _, one := range itemsOf(o.Object, "spec", "ports") {
			if integer(fieldOf(one, "port")) != port {
				continue
			}
			if named, ok := fieldOf(one, "targetPort").(string); ok {
				return namedPort(objects, named)
			}
			return cmp.Or(integer(fieldOf(one, "targetPort")), port)
		}
	}
	return defaultWebhookPort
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
	return defaultWebhookPort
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
