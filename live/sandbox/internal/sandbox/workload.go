package main

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
)

// act is one request that the user makes.
type act struct {
	verb        string // apply, create or delete
	kind        schema.GroupVersionKind
	resource    schema.GroupVersionResource
	namespace   string
	name        string
	subresource string
	body        []byte
	origin      string    // for messages: FILE:LINE, or the words of a wish
	wrote       *manifest // nil if there is no file
}

// refused says why the API server would not do it, and where the mistake is.
func (a *act) refused(answer []byte) error {
	if a.wrote == nil {
		return inputError("%s: %s", a.origin, messageIn(answer))
	}
	return a.wrote.mistake(messageIn(answer))
}

// send makes it as kubectl does: what is applied stays the user's own, field by field, and deletions spread in the background.
func (s *sandbox) send(a *act) (int, []byte, error) {
	path := pathOf(a.resource, a.namespace, a.name, a.subresource)
	switch a.verb {
	case "delete":
		return s.request(http.MethodDelete, path, "application/json", []byte(`{"propagationPolicy":"Background"}`))
	case "create":
		return s.request(http.MethodPost, path+"?fieldValidation=Strict", "application/json", a.body)
	}
	contentType := types.ApplyYAMLPatchType
	if a.subresource != "" {
		contentType = types.MergePatchType
	}
	return s.request(http.MethodPatch, path+"?fieldManager=kubectl&force=true&fieldValidation=Strict", string(contentType), a.body)
}

// plan turns the user's wishes into requests, so that a mistake in one is told before anything runs.
func (s *sandbox) plan(wishes []wished) ([][]*act, error) {
	plans := [][]*act{}
	for _, w := range wishes {
		var acts []*act
		var err error
		if w.delete != "" {
			acts, err = s.planDelete(w.delete)
		} else {
			acts, err = s.planApply(w.apply)
		}
		if err != nil {
			return nil, err
		}
		plans = append(plans, acts)
	}
	return plans, nil
}

func (s *sandbox) planDelete(what string) ([]*act, error) {
	parts := strings.Split(what, "/")
	if len(parts) < 2 || len(parts) > 3 {
		return nil, inputError("%q cannot be deleted: it has to be KIND/NAME or KIND/NAMESPACE/NAME", what)
	}
	mapping, err := s.kinds.named(parts[0])
	if err != nil {
		return nil, err
	}
	a := &act{verb: "delete", kind: mapping.GroupVersionKind, resource: mapping.Resource, name: parts[len(parts)-1], origin: "delete " + what}
	if isNamespaced := mapping.Scope.Name() == meta.RESTScopeNameNamespace; isNamespaced {
		a.namespace = "default"
		if len(parts) == 3 {
			a.namespace = parts[1]
		}
	} else if len(parts) == 3 {
		return nil, inputError("%q cannot be deleted: a %s is in no namespace", what, mapping.GroupVersionKind.Kind)
	}
	return []*act{a}, nil
}

func (s *sandbox) planApply(manifests []*manifest) ([]*act, error) {
	acts := []*act{}
	for _, m := range manifests {
		found, err := s.planObject(m)
		if err != nil {
			return nil, err
		}
		acts = append(acts, found...)
	}
	return acts, nil
}

// planObject takes two requests for an object with a status, which has a door of its own.
func (s *sandbox) planObject(m *manifest) ([]*act, error) {
	mapping, err := s.kinds.resourceOf(m.object.GroupVersionKind())
	if err != nil {
		return nil, inputError("%s: no %s of %s is served; name the CustomResourceDefinition with --crds", m.origin(), m.object.GetKind(), m.object.GetAPIVersion())
	}
	a := act{verb: "apply", kind: mapping.GroupVersionKind, resource: mapping.Resource, name: m.object.GetName(), origin: m.origin(), wrote: m}
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace {
		a.namespace = m.object.GetNamespace()
		if a.namespace == "" {
			a.namespace = "default"
		}
	}
	if a.name == "" {
		a.verb = "create"
	}
	unstructured.RemoveNestedField(m.object.Object, "metadata", "managedFields")
	unstructured.RemoveNestedField(m.object.Object, "metadata", "resourceVersion")
	if a.body, err = json.Marshal(m.object.Object); err != nil {
		return nil, err
	}
	acts := []*act{&a}
	if status, ok := m.object.Object["status"]; ok && a.verb == "apply" && s.kinds.hasStatus(a.resource) {
		second := a
		second.subresource = "status"
		second.body, err = json.Marshal(map[string]any{"status": status})
		acts = append(acts, &second)
	}
	return acts, err
}

// withNamespaces puts namespaces first, and adds those that are used and not given.
func withNamespaces(given []*manifest) []*manifest {
	isNamespace := func(m *manifest) bool { return m.object.GetKind() == "Namespace" && m.object.GetAPIVersion() == "v1" }
	namespaces, others := []*manifest{}, []*manifest{}
	names := []string{"default", "kube-system"}
	for _, m := range given {
		if isNamespace(m) {
			namespaces = append(namespaces, m)
		} else {
			others = append(others, m)
			names = append(names, m.object.GetNamespace())
		}
	}
	for _, name := range names {
		if name != "" && !slices.ContainsFunc(namespaces, func(m *manifest) bool { return m.object.GetName() == name }) {
			o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "Namespace", "metadata": map[string]any{"name": name}}}
			namespaces = append(namespaces, &manifest{file: "namespace " + name, line: 1, object: o})
		}
	}
	return append(namespaces, others...)
}

// define creates custom kinds, and waits until they are served.
func (s *sandbox) define(definitions []*manifest) error {
	resource := schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}
	for _, m := range definitions {
		if m.object.GetAPIVersion() != "apiextensions.k8s.io/v1" {
			return inputError("%s: CustomResourceDefinitions have to be of apiextensions.k8s.io/v1, the only version that is still served", m.origin())
		}
		unstructured.RemoveNestedField(m.object.Object, "status")
		body, err := json.Marshal(m.object.Object)
		if err != nil {
			return err
		}
		code, answer, err := s.send(&act{verb: "apply", resource: resource, name: m.object.GetName(), body: body})
		if err != nil {
			return err
		}
		if code >= http.StatusBadRequest {
			return m.mistake(messageIn(answer))
		}
	}
	for _, m := range definitions {
		if err := s.awaitServed(m); err != nil {
			return err
		}
	}
	return s.awaitKnown(definitions)
}

// awaitKnown waits until discovery tells of them, which comes a little later.
func (s *sandbox) awaitKnown(definitions []*manifest) error {
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		if err := s.kinds.learn(); err != nil {
			return err
		}
		unknown := slices.IndexFunc(definitions, func(m *manifest) bool {
			group, _, _ := unstructured.NestedString(m.object.Object, "spec", "group")
			kind, _, _ := unstructured.NestedString(m.object.Object, "spec", "names", "kind")
			_, err := s.kinds.resourceOf(schema.GroupVersionKind{Group: group, Kind: kind})
			return err != nil
		})
		if unknown < 0 {
			return nil
		}
		if time.Now().After(deadline) {
			return inputError("%s: the API server does not know this kind", definitions[unknown].origin())
		}
	}
}

func (s *sandbox) awaitServed(m *manifest) error {
	group, _, _ := unstructured.NestedString(m.object.Object, "spec", "group")
	plural, _, _ := unstructured.NestedString(m.object.Object, "spec", "names", "plural")
	versions, _, _ := unstructured.NestedSlice(m.object.Object, "spec", "versions")
	for _, v := range versions {
		version, _ := v.(map[string]any)
		if served, _ := version["served"].(bool); !served {
			continue
		}
		name, _ := version["name"].(string)
		path := pathOf(schema.GroupVersionResource{Group: group, Version: name, Resource: plural}, "", "", "")
		for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(5 * time.Millisecond) {
			code, answer, err := s.request(http.MethodGet, path+"?limit=1", "application/json", nil)
			if err != nil {
				return err
			}
			if code == http.StatusOK {
				break
			}
			if time.Now().After(deadline) {
				return inputError("%s: the API server does not serve this kind: %s", m.origin(), messageIn(answer))
			}
		}
	}
	return nil
}
