package workload

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/manifest"
)

// The real time that the API server gets to serve a new kind, and the time between two checks.
const (
	definitionTimeout = 10 * time.Second
	definitionPoll    = 5 * time.Millisecond
)

// Define creates CRDs, and waits until they are served and kinds knows them.
func Define(api API, kinds *apiserver.Kinds, definitions []*manifest.Manifest) error {
	for _, m := range definitions {
		if err := createDefinition(api, kinds, m); err != nil {
			return err
		}
	}
	return AwaitDefined(api, kinds, definitions)
}

// AwaitDefined is like Define for CRDs that are stored already.
func AwaitDefined(api API, kinds *apiserver.Kinds, definitions []*manifest.Manifest) error {
	for _, m := range definitions {
		for _, resource := range servedResources(m.Object) {
			if err := awaitServed(api, m, resource); err != nil {
				return err
			}
		}
	}
	return awaitKnown(kinds, definitions)
}

func createDefinition(api API, kinds Kinds, m *manifest.Manifest) error {
	mapping, err := kinds.ResourceOf(m.Object.GroupVersionKind())
	if err != nil {
		return protocol.InputErrorf("%s: this version of Kubernetes does not serve CustomResourceDefinitions of %s; "+
			"use apiextensions.k8s.io/v1, or set `kubernetes: \"1.21\"` for v1beta1", m.Origin(), m.Object.GetAPIVersion())
	}
	unstructured.RemoveNestedField(m.Object.Object, "status")
	q := &Request{verb: applyVerb, resource: mapping.Resource, name: m.Object.GetName(), source: m}
	if q.body, err = json.Marshal(m.Object.Object); err != nil {
		return fmt.Errorf("encoding %s: %w", m.Origin(), err)
	}
	code, response, err := q.Send(api)
	if err != nil {
		return err
	}
	if code >= http.StatusBadRequest {
		return q.rejection(response)
	}
	return nil
}

func specField(definition *unstructured.Unstructured, path ...string) string {
	text, _, _ := unstructured.NestedString(definition.Object, append([]string{"spec"}, path...)...)
	return text
}

// servedResources returns a CRD's resource in each served version.
func servedResources(definition *unstructured.Unstructured) (all []schema.GroupVersionResource) {
	resource := schema.GroupResource{Group: specField(definition, "group"), Resource: specField(definition, "names", "plural")}
	versions, _, _ := unstructured.NestedSlice(definition.Object, "spec", "versions")
	if len(versions) == 0 { // v1beta1
		return append(all, resource.WithVersion(specField(definition, "version")))
	}
	for _, item := range versions {
		version, _ := item.(map[string]any)
		if isServed, _ := version["served"].(bool); isServed {
			name, _ := version["name"].(string)
			all = append(all, resource.WithVersion(name))
		}
	}
	return all
}

func awaitServed(api API, m *manifest.Manifest, resource schema.GroupVersionResource) error {
	uri := apiserver.PathOf(resource, "", "", "") + "?limit=1"
	deadline := time.Now().Add(definitionTimeout)
	for {
		code, response, err := api(http.MethodGet, uri, "application/json", nil)
		if err != nil {
			return fmt.Errorf("listing %s: %w", resource.Resource, err)
		}
		if code == http.StatusOK {
			return nil
		}
		if time.Now().After(deadline) {
			return protocol.InputErrorf("%s: the API server does not serve this kind: %s", m.Origin(), apiserver.ErrorMessage(response))
		}
		time.Sleep(definitionPoll)
	}
}

// awaitKnown waits until discovery lists the CRDs, which happens after they are served.
func awaitKnown(kinds *apiserver.Kinds, definitions []*manifest.Manifest) error {
	isUnknown := func(m *manifest.Manifest) bool {
		kind := schema.GroupVersionKind{Group: specField(m.Object, "group"), Kind: specField(m.Object, "names", "kind")}
		_, err := kinds.ResourceOf(kind)
		return err != nil
	}
	deadline := time.Now().Add(definitionTimeout)
	for {
		if err := kinds.Refresh(); err != nil {
			return fmt.Errorf("reading API discovery: %w", err)
		}
		unknown := slices.IndexFunc(definitions, isUnknown)
		if unknown < 0 {
			return nil
		}
		if time.Now().After(deadline) {
			return protocol.InputErrorf("%s: the kind did not appear in API discovery", definitions[unknown].Origin())
		}
		time.Sleep(definitionPoll)
	}
}
