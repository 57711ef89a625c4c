package main

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
)

// kinds knows which resource serves which kind, as the server tells it.
type kinds struct {
	client *discovery.DiscoveryClient
	mapper meta.RESTMapper
}

func newKinds(config *rest.Config) (*kinds, error) {
	client, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		return nil, err
	}
	k := &kinds{client: client}
	return k, k.learn()
}

// learn asks the server anew, after custom kinds were added.
func (k *kinds) learn() error {
	groups, err := restmapper.GetAPIGroupResources(k.client)
	if err != nil {
		return err
	}
	k.mapper = restmapper.NewShortcutExpander(restmapper.NewDiscoveryRESTMapper(groups), k.client, nil)
	return nil
}

// kindOf is the kind of a resource. A controller may have brought the resource's definition itself.
func (k *kinds) kindOf(resource schema.GroupVersionResource) string {
	kind, err := k.mapper.KindFor(resource)
	if err != nil && k.learn() == nil {
		kind, err = k.mapper.KindFor(resource)
	}
	if err != nil {
		return resource.Resource
	}
	return kind.Kind
}

func (k *kinds) resourceOf(kind schema.GroupVersionKind) (*meta.RESTMapping, error) {
	if kind.Version == "" {
		return k.mapper.RESTMapping(kind.GroupKind())
	}
	return k.mapper.RESTMapping(kind.GroupKind(), kind.Version)
}

// named finds a kind by any name that people use for it: StatefulSet, statefulsets, sts, databases.example.dev.
func (k *kinds) named(name string) (*meta.RESTMapping, error) {
	resource := schema.ParseGroupResource(strings.ToLower(name)).WithVersion("")
	kind, err := k.mapper.KindFor(resource)
	if err != nil {
		return nil, inputError("no kind is called %q; kinds of your own come with --crds", name)
	}
	return k.resourceOf(kind)
}

// pathOf is an object's path in the API; of all objects in a namespace if it has no name.
func pathOf(resource schema.GroupVersionResource, namespace, name, subresource string) string {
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

// hasStatus tells whether the status of a resource is written by itself.
func (k *kinds) hasStatus(resource schema.GroupVersionResource) bool {
	resources, err := k.client.ServerResourcesForGroupVersion(resource.GroupVersion().String())
	if err != nil {
		return false
	}
	return slices.ContainsFunc(resources.APIResources, func(r metav1.APIResource) bool { return r.Name == resource.Resource+"/status" })
}
