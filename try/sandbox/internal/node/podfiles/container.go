package podfiles

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/observe/facts"
)

// Container is a container of a Pod.
type Container struct {
	Pod       core.PodTemplateSpec // with its name, namespace and UID
	Spec      core.Container
	Address   string            // the Pod's; empty for loopback
	Overrides map[string]string // variables that replace those of Spec
	// Certificate holds the files of each mounted Secret that is missing or empty, or whose tls.crt
	// is empty or one of Invalid. In a cluster, cert-manager would provide them.
	Certificate map[string][]byte
	Invalid     []string
}

// reserved are the variables that describe the image or the cluster, and not the sandbox.
var reserved = regexp.MustCompile(`^(PATH|HOME|TMPDIR|KUBECONFIG|KUBERNETES_SERVICE_\w+)$`)

// Mounts reports whether the Pod has a volume for a ConfigMap or Secret.
func (c *Container) Mounts(kind, namespace, name string) bool {
	if namespace != c.Pod.Namespace {
		return false
	}
	isProjected := func(p core.VolumeProjection) bool {
		if kind == "Secret" {
			return p.Secret != nil && p.Secret.Name == name
		}
		return kind == "ConfigMap" && p.ConfigMap != nil && p.ConfigMap.Name == name
	}
	return slices.ContainsFunc(c.Pod.Spec.Volumes, func(v core.Volume) bool {
		isSecret := kind == "Secret" && v.Secret != nil && v.Secret.SecretName == name
		isConfigMap := kind == "ConfigMap" && v.ConfigMap != nil && v.ConfigMap.Name == name
		hasProjection := v.Projected != nil && slices.ContainsFunc(v.Projected.Sources, isProjected)
		return isSecret || isConfigMap || hasProjection
	})
}

func (c *Container) sources(objects []*unstructured.Unstructured) sources {
	return slices.DeleteFunc(slices.Clone(objects), func(o *unstructured.Unstructured) bool { return o.GetNamespace() != c.Pod.Namespace })
}

// certificates returns Secrets that replace those of the Pod's volumes.
func (c *Container) certificates(s sources) (secrets sources) {
	for _, v := range c.Pod.Spec.Volumes {
		if v.Secret == nil || c.Certificate == nil {
			continue
		}
		stored := s.data("Secret", v.Secret.SecretName)
		certificate, hasKey := stored[core.TLSCertKey]
		isOwnCertificate := certificate != "" && !slices.Contains(c.Invalid, certificate)
		if len(stored) > 0 && (!hasKey || isOwnCertificate) {
			continue
		}
		data := map[string]any{}
		for key, value := range stored {
			data[key] = base64.StdEncoding.EncodeToString([]byte(value))
		}
		for key, value := range c.Certificate {
			data[key] = base64.StdEncoding.EncodeToString(value)
		}
		secrets = append(secrets, &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "v1", "kind": "Secret", "metadata": map[string]any{"name": v.Secret.SecretName}, "data": data,
		}})
	}
	return secrets
}

// Variables returns the container's variables, those of the Services, and HOSTNAME. It fails if one has no source.
func (c *Container) Variables(objects []*unstructured.Unstructured) (_ map[string]string, err error) {
	s := c.sources(objects)
	var inherited map[string]string
	if links := c.Pod.Spec.EnableServiceLinks; links == nil || *links {
		if inherited, err = s.serviceVariables(); err != nil {
			return nil, err
		}
	}
	return c.variables(s, inherited)
}

// HostVariables returns those for a program that runs outside the image.
func (c *Container) HostVariables(objects []*unstructured.Unstructured) (map[string]string, error) {
	variables, err := c.Variables(objects)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(variables, func(name, _ string) bool { return reserved.MatchString(name) })
	maps.Copy(variables, c.Overrides)
	return variables, nil
}

func (c *Container) variables(s sources, inherited map[string]string) (map[string]string, error) {
	variables := map[string]string{}
	maps.Copy(variables, inherited)
	if c.Pod.Name != "" {
		variables["HOSTNAME"] = c.Pod.Name
	}
	for _, from := range c.Spec.EnvFrom {
		var data map[string]string
		if from.ConfigMapRef != nil {
			data = s.data("ConfigMap", from.ConfigMapRef.Name)
		} else if from.SecretRef != nil {
			data = s.data("Secret", from.SecretRef.Name)
		}
		for key, value := range data {
			variables[from.Prefix+key] = value
		}
	}
	maps.Copy(variables, c.Overrides)
	for _, v := range c.Spec.Env {
		if _, isOverridden := c.Overrides[v.Name]; isOverridden {
			continue
		}
		var err error
		switch from := v.ValueFrom; {
		case from == nil:
			variables[v.Name] = Expand(v.Value, variables)
		case from.FieldRef != nil:
			variables[v.Name] = c.field(from.FieldRef.FieldPath)
		case from.ResourceFieldRef != nil:
			c.addResource(v.Name, from.ResourceFieldRef, variables)
		case from.SecretKeyRef != nil:
			err = s.addKey(v.Name, "Secret", from.SecretKeyRef.Name, from.SecretKeyRef.Key, from.SecretKeyRef.Optional, variables)
		case from.ConfigMapKeyRef != nil:
			err = s.addKey(v.Name, "ConfigMap", from.ConfigMapKeyRef.Name, from.ConfigMapKeyRef.Key, from.ConfigMapKeyRef.Optional, variables)
		}
		if err != nil {
			return nil, err
		}
	}
	return variables, nil
}

func (s sources) addKey(variable, kind, name, key string, optional *bool, variables map[string]string) error {
	if value, found := s.data(kind, name)[key]; found {
		variables[variable] = value
	} else if optional == nil || !*optional {
		return fmt.Errorf("the variable %s needs the key %s of the %s %s; apply that object, or set the variable with env", variable, key, kind, name)
	}
	return nil
}

// field implements the downward API. As in a cluster, a missing label or annotation is empty.
func (c *Container) field(path string) string {
	path, key, hasKey := strings.Cut(strings.TrimSuffix(path, "']"), "['")
	entries := func(all map[string]string) string {
		if hasKey {
			return all[key]
		}
		var lines []string
		for _, name := range slices.Sorted(maps.Keys(all)) {
			lines = append(lines, fmt.Sprintf("%s=%q", name, all[name]))
		}
		return strings.Join(lines, "\n")
	}
	const loopback = "127.0.0.1"
	address := cmp.Or(c.Address, loopback)
	return map[string]string{
		"metadata.name": c.Pod.Name, "metadata.namespace": c.Pod.Namespace, "metadata.uid": string(c.Pod.UID),
		"metadata.labels": entries(c.Pod.Labels), "metadata.annotations": entries(c.Pod.Annotations),
		"spec.serviceAccountName": c.Pod.Spec.ServiceAccountName, "spec.nodeName": cmp.Or(c.Pod.Spec.NodeName, facts.DefaultNodes[0]),
		"status.podIP": address, "status.podIPs": address, "status.hostIP": loopback, "status.hostIPs": loopback,
	}[path]
}

// addResource sets a variable to a request or limit, if the container has that one.
func (c *Container) addResource(variable string, ref *core.ResourceFieldSelector, variables map[string]string) {
	list, name, _ := strings.Cut(ref.Resource, ".")
	amount, found := map[string]core.ResourceList{"limits": c.Spec.Resources.Limits, "requests": c.Spec.Resources.Requests}[list][core.ResourceName(name)]
	divisor := ref.Divisor.MilliValue()
	if divisor <= 0 {
		divisor = 1000
	}
	if found {
		variables[variable] = strconv.FormatInt((amount.MilliValue()+divisor-1)/divisor, 10)
	}
}
