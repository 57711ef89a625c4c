package sandbox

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

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/manifest"
	"stopgap.dev/sandbox/internal/protocol"
)

// userRequest is an API request made on the user's behalf, for an initial object or a workload
// step.
type userRequest struct {
	verb        string // apply, create, patch or delete
	kind        schema.GroupVersionKind
	resource    schema.GroupVersionResource
	namespace   string
	name        string
	subresource string
	body        []byte
	template    *invariant.Template // yields the body of a workload step; may be nil
	origin      string              // for error messages: FILE:LINE, or the deletion
	source      *manifest.Manifest  // nil if there is no file
}

// rejection converts the API server's error response into an input error with a source location.
func (a *userRequest) rejection(response []byte) error {
	if a.source == nil {
		return protocol.InputErrorf("%s: %s", a.origin, apiserver.ErrorMessage(response))
	}
	return a.source.FieldError(apiserver.ErrorMessage(response))
}

// send makes the request as kubectl would, with server-side apply and background deletion.
func (s *sandbox) send(a *userRequest) (int, []byte, error) { return a.sendWith(s.upstream.Admin) }

func (a *userRequest) sendWith(request func(method, path, contentType string, body []byte) (int, []byte, error)) (int, []byte, error) {
	path := apiserver.PathOf(a.resource, a.namespace, a.name, a.subresource)
	switch a.verb {
	case "delete":
		return request(http.MethodDelete, path, "application/json", []byte(`{"propagationPolicy":"Background"}`))
	case "create":
		return request(http.MethodPost, path+"?fieldValidation=Strict", "application/json", a.body)
	}
	path += "?fieldManager=kubectl&fieldValidation=Strict"
	if a.verb == "patch" || a.subresource != "" {
		return request(http.MethodPatch, path, string(types.MergePatchType), a.body)
	}
	return request(http.MethodPatch, path+"&force=true", string(types.ApplyYAMLPatchType), a.body)
}

// plan converts the workload into requests, so that invalid steps are reported before any run.
func (s *sandbox) plan(workload []manifest.Step) ([][]*userRequest, error) {
	plans := [][]*userRequest{}
	for _, w := range workload {
		var requests []*userRequest
		var err error
		switch {
		case w.GetDelete() != "":
			requests, err = s.planNamed("delete", w.GetDelete(), nil)
		case w.GetPatch() != nil:
			requests, err = s.planNamed("patch", w.GetPatch().GetObject(), w.Merge)
		default:
			requests, err = s.planApply(w.Apply)
		}
		if err != nil {
			return nil, err
		}
		for _, a := range requests {
			if a.template, err = invariant.NewTemplate(a.body); err != nil {
				return nil, protocol.InputErrorf("%s: %v", a.origin, err)
			}
		}
		plans = append(plans, requests)
	}
	return plans, nil
}

// planNamed returns a request for KIND/NAME or KIND/NAMESPACE/NAME.
func (s *sandbox) planNamed(verb, what string, body []byte) ([]*userRequest, error) {
	parts := strings.Split(what, "/")
	if len(parts) < 2 || len(parts) > 3 {
		return nil, protocol.InputErrorf("%s %s: expected KIND/NAME or KIND/NAMESPACE/NAME", verb, what)
	}
	mapping, err := s.kinds.Named(parts[0])
	if err != nil {
		return nil, protocol.InputErrorf("%s %s: %v", verb, what, err)
	}
	a := &userRequest{verb: verb, kind: mapping.GroupVersionKind, resource: mapping.Resource, name: parts[len(parts)-1], body: body, origin: verb + " " + what}
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace { // like kubectl, it ignores a namespace otherwise
		if a.namespace = s.namespace; len(parts) == 3 {
			a.namespace = parts[1]
		}
	}
	var merge map[string]json.RawMessage
	if json.Unmarshal(body, &merge); merge["status"] == nil || !s.kinds.HasStatus(a.resource) {
		return []*userRequest{a}, nil
	}
	status := *a
	if status.subresource = "status"; len(merge) == 1 {
		return []*userRequest{&status}, nil
	}
	return []*userRequest{a, &status}, nil
}

func (s *sandbox) planApply(manifests []*manifest.Manifest) ([]*userRequest, error) {
	requests := []*userRequest{}
	for _, m := range manifests {
		found, err := s.planObject(m)
		if err != nil {
			return nil, err
		}
		requests = append(requests, found...)
	}
	return requests, nil
}

// planObject returns the request that applies m, plus one for its status subresource if needed.
func (s *sandbox) planObject(m *manifest.Manifest) ([]*userRequest, error) {
	mapping, err := s.kinds.ResourceOf(m.Object.GroupVersionKind())
	if err != nil {
		return nil, protocol.InputErrorf("%s: kind %s of %s is not served; pass its CustomResourceDefinition with --crds", m.Origin(), m.Object.GetKind(), m.Object.GetAPIVersion())
	}
	a := userRequest{verb: "apply", kind: mapping.GroupVersionKind, resource: mapping.Resource, name: m.Object.GetName(), origin: m.Origin(), source: m}
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace {
		a.namespace = m.Object.GetNamespace()
		if a.namespace == "" {
			a.namespace = s.namespace
		}
	}
	if a.name == "" {
		a.verb = "create"
	} else {
		dropNulls(m.Object.Object)
	}
	unstructured.RemoveNestedField(m.Object.Object, "metadata", "managedFields")
	unstructured.RemoveNestedField(m.Object.Object, "metadata", "resourceVersion")
	if a.body, err = json.Marshal(m.Object.Object); err != nil {
		return nil, err
	}
	requests := []*userRequest{&a}
	if status, ok := m.Object.Object["status"].(map[string]any); ok && len(status) > 0 && a.verb == "apply" && s.kinds.HasStatus(a.resource) {
		second := a
		second.subresource = "status"
		second.body, err = json.Marshal(map[string]any{"status": status})
		requests = append(requests, &second)
	}
	return requests, err
}

// dropNulls removes the fields without a value, as `kubectl apply` does. Server-side apply rejects some.
func dropNulls(value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			dropNulls(item)
		}
	case map[string]any:
		for key, member := range value {
			if dropNulls(member); member == nil {
				delete(value, key)
			}
		}
	}
}

// define creates the CRDs and waits until they are served.
func (s *sandbox) define(definitions []*manifest.Manifest) error {
	for _, m := range definitions {
		mapping, err := s.kinds.ResourceOf(m.Object.GroupVersionKind())
		if err != nil {
			return protocol.InputErrorf("%s: this version of Kubernetes does not serve CustomResourceDefinitions of %s; use apiextensions.k8s.io/v1, or set `kubernetes: \"1.21\"` for v1beta1", m.Origin(), m.Object.GetAPIVersion())
		}
		unstructured.RemoveNestedField(m.Object.Object, "status")
		body, err := json.Marshal(m.Object.Object)
		if err != nil {
			return err
		}
		code, response, err := (&userRequest{verb: "apply", resource: mapping.Resource, name: m.Object.GetName(), body: body}).sendWith(s.server.Request)
		if err != nil {
			return err
		}
		if code >= http.StatusBadRequest {
			return m.FieldError(apiserver.ErrorMessage(response))
		}
	}
	for _, m := range definitions {
		if err := s.awaitServed(m); err != nil {
			return err
		}
	}
	return s.awaitKnown(definitions)
}

// awaitKnown waits until discovery lists the CRDs, which happens after they are served.
func (s *sandbox) awaitKnown(definitions []*manifest.Manifest) error {
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		if err := s.kinds.Refresh(); err != nil {
			return err
		}
		unknown := slices.IndexFunc(definitions, func(m *manifest.Manifest) bool {
			group, _, _ := unstructured.NestedString(m.Object.Object, "spec", "group")
			kind, _, _ := unstructured.NestedString(m.Object.Object, "spec", "names", "kind")
			_, err := s.kinds.ResourceOf(schema.GroupVersionKind{Group: group, Kind: kind})
			return err != nil
		})
		if unknown < 0 {
			return nil
		}
		if time.Now().After(deadline) {
			return protocol.InputErrorf("%s: the kind did not appear in API discovery", definitions[unknown].Origin())
		}
	}
}

func (s *sandbox) awaitServed(m *manifest.Manifest) error {
	group, _, _ := unstructured.NestedString(m.Object.Object, "spec", "group")
	plural, _, _ := unstructured.NestedString(m.Object.Object, "spec", "names", "plural")
	versions, _, _ := unstructured.NestedSlice(m.Object.Object, "spec", "versions")
	if only := fieldOf(m.Object.Object, "spec", "version"); len(versions) == 0 { // v1beta1
		versions = []any{map[string]any{"name": only, "served": true}}
	}
	for _, v := range versions {
		version, _ := v.(map[string]any)
		if served, _ := version["served"].(bool); !served {
			continue
		}
		name, _ := version["name"].(string)
		path := apiserver.PathOf(schema.GroupVersionResource{Group: group, Version: name, Resource: plural}, "", "", "")
		for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(5 * time.Millisecond) {
			code, response, err := s.server.Request(http.MethodGet, path+"?limit=1", "application/json", nil)
			if err != nil {
				return err
			}
			if code == http.StatusOK {
				break
			}
			if time.Now().After(deadline) {
				return protocol.InputErrorf("%s: the API server does not serve this kind: %s", m.Origin(), apiserver.ErrorMessage(response))
			}
		}
	}
	return nil
}
