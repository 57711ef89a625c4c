package apiserver

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"unicode"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"

	"stopgap.dev/sandbox/internal/protocol"
)

// Request calls the API directly, bypassing the proxy, and returns the HTTP status and body. An
// error status is not returned as an error.
func (s *Server) Request(method, path, contentType string, body []byte) (int, []byte, error) {
	q, err := http.NewRequest(method, URL+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	q.Header.Set("Content-Type", contentType)
	q.Header.Set("Accept", "application/json")
	response, err := s.Client.Do(q)
	if err != nil {
		return 0, nil, fmt.Errorf("the API server: %w", err)
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, nil, fmt.Errorf("reading the API server's response: %w", err)
	}
	return response.StatusCode, content, nil
}

// ErrorMessage returns the message of a JSON or protobuf Status response. For any other response it
// returns the printable characters.
func ErrorMessage(response []byte) string {
	o, _, err := scheme.Codecs.UniversalDeserializer().Decode(response, nil, nil)
	if status, ok := o.(*metav1.Status); err == nil && ok && status.Message != "" {
		return status.Message
	}
	return strings.Map(func(c rune) rune {
		if unicode.IsPrint(c) {
			return c
		}
		return -1
	}, string(response))
}

// Kinds maps between kinds and resources, using API discovery. It is safe for concurrent use.
type Kinds struct {
	client *discovery.DiscoveryClient
	latest atomic.Value // a meta.RESTMapper
}

// NewKinds loads discovery information from the server at config.
func NewKinds(config *rest.Config) (*Kinds, error) {
	client, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		return nil, err
	}
	k := &Kinds{client: client}
	return k, k.Refresh()
}

// Refresh reloads discovery information. Call it after creating CRDs.
func (k *Kinds) Refresh() error {
	groups, err := restmapper.GetAPIGroupResources(k.client)
	if err != nil {
		return err
	}
	k.latest.Store(restmapper.NewDiscoveryRESTMapper(groups))
	return nil
}

func (k *Kinds) mapper() meta.RESTMapper { return k.latest.Load().(meta.RESTMapper) }

// KindOf returns a resource's kind, or the resource name if it is unknown. It refreshes on a miss,
// because a controller may create its own CRDs.
func (k *Kinds) KindOf(resource schema.GroupVersionResource) string {
	kind, err := k.mapper().KindFor(resource)
	if err != nil && k.Refresh() == nil {
		kind, err = k.mapper().KindFor(resource)
	}
	if err != nil {
		return resource.Resource
	}
	return kind.Kind
}

// ServerVersion returns the server's Git version, or "unknown".
func (k *Kinds) ServerVersion() string {
	info, err := k.client.ServerVersion()
	if err != nil {
		return "unknown"
	}
	return info.GitVersion
}

// ResourceOf returns a kind's mapping. An empty version selects the preferred one.
func (k *Kinds) ResourceOf(kind schema.GroupVersionKind) (*meta.RESTMapping, error) {
	if kind.Version == "" {
		return k.mapper().RESTMapping(kind.GroupKind())
	}
	return k.mapper().RESTMapping(kind.GroupKind(), kind.Version)
}

// Named resolves a name as kubectl does: StatefulSet, statefulsets, sts, databases.example.dev. An
// unknown name yields an input error.
func (k *Kinds) Named(name string) (*meta.RESTMapping, error) {
	resource := schema.ParseGroupResource(strings.ToLower(name)).WithVersion("")
	// The expander repeats discovery on every call, so other methods must not use it.
	kind, err := restmapper.NewShortcutExpander(k.mapper(), k.client, nil).KindFor(resource)
	if err != nil {
		kind, err = k.kindCalled(resource.GroupResource())
	}
	if err != nil {
		return nil, protocol.InputErrorf("unknown kind %q; pass custom kinds with --crds", name)
	}
	return k.ResourceOf(kind)
}

// kindCalled finds a kind by its own name, from which the singular name of a CRD may differ. The group may be empty.
func (k *Kinds) kindCalled(name schema.GroupResource) (schema.GroupVersionKind, error) {
	groups, err := restmapper.GetAPIGroupResources(k.client)
	if err != nil {
		return schema.GroupVersionKind{}, err
	}
	for _, group := range groups {
		if name.Group != "" && name.Group != group.Group.Name {
			continue
		}
		for _, version := range group.Group.Versions {
			for _, resource := range group.VersionedResources[version.Version] {
				if strings.EqualFold(resource.Kind, name.Resource) && !strings.Contains(resource.Name, "/") {
					return schema.GroupVersionKind{Group: group.Group.Name, Version: version.Version, Kind: resource.Kind}, nil
				}
			}
		}
	}
	return schema.GroupVersionKind{}, &meta.NoResourceMatchError{PartialResource: name.WithVersion("")}
}

// PathOf returns the URL path of an object, or of its collection if name is empty.
func PathOf(resource schema.GroupVersionResource, namespace, name, subresource string) string {
	path := "/apis/" + resource.Group + "/" + resource.Version
	if resource.Group == "" {
		path = "/api/" + resource.Version
	}
	if namespace != "" {
		path += "/namespaces/" + namespace
	}
	path += "/" + resource.Resource
	for _, part := range []string{name, subresource} {
		if part != "" {
			path += "/" + part
		}
	}
	return path
}

// HasStatus reports whether a resource has a status subresource.
func (k *Kinds) HasStatus(resource schema.GroupVersionResource) bool {
	resources, err := k.client.ServerResourcesForGroupVersion(resource.GroupVersion().String())
	if err != nil {
		return false
	}
	return slices.ContainsFunc(resources.APIResources, func(r metav1.APIResource) bool { return r.Name == resource.Resource+"/status" })
}
