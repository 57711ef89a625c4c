package chart

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
)

// withoutResource has the kinds of client-go's objects that a server does not list in their own group.
var withoutResource = []string{"Eviction", "PodStatusResult", "RangeAllocation", "Scale", "TokenRequest"}

// subresources has their kinds, which a server lists in the group of their parent.
var subresources = []string{
	"apps/v1/Scale", "v1/Eviction", "v1/NodeProxyOptions", "v1/PodAttachOptions", "v1/PodExecOptions", "v1/PodPortForwardOptions",
	"v1/PodProxyOptions", "v1/Scale", "v1/ServiceProxyOptions", "v1/TokenRequest",
}

// apiVersions returns what Helm discovers in a cluster of a version such as "1.34" with crds: each
// GROUP/VERSION and GROUP/VERSION/KIND, sorted. A chart is rendered before a server runs.
func apiVersions(version string, crds []*unstructured.Unstructured) ([]string, error) {
	var minor int
	if _, err := fmt.Sscanf(version, "1.%d", &minor); err != nil {
		return nil, fmt.Errorf("%q is no version of Kubernetes", version)
	}
	kinds := []schema.GroupVersionKind{ // client-go has no types for these
		{Group: "apiextensions.k8s.io", Version: "v1", Kind: definitionKind},
		{Group: "apiregistration.k8s.io", Version: "v1", Kind: "APIService"},
	}
	for kind, goType := range scheme.Scheme.AllKnownTypes() {
		_, isObject := goType.FieldByName("ObjectMeta")
		if isObject && !slices.Contains(withoutResource, kind.Kind) && isServed(kind, reflect.New(goType).Interface(), minor) {
			kinds = append(kinds, kind)
		}
	}
	if minor <= 24 { // client-go has dropped these
		kinds = append(kinds, schema.GroupVersionKind{Group: "policy", Version: "v1beta1", Kind: "PodSecurityPolicy"},
			schema.GroupVersionKind{Group: "autoscaling", Version: "v2beta1", Kind: "HorizontalPodAutoscaler"})
	}
	if minor <= 25 {
		kinds = append(kinds, schema.GroupVersionKind{Group: "autoscaling", Version: "v2beta2", Kind: "HorizontalPodAutoscaler"})
	}
	for _, crd := range crds {
		kinds = append(kinds, servedKindsOf(crd)...)
	}
	names := slices.Clone(subresources)
	for _, kind := range kinds {
		names = append(names, kind.GroupVersion().String(), kind.GroupVersion().String()+"/"+kind.Kind)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// isServed reports whether an API server with its default flags has a built-in kind.
func isServed(kind schema.GroupVersionKind, object any, minor int) bool {
	const firstWithoutNewBetas = 24
	introduced := 0
	if o, ok := object.(interface{ APILifecycleIntroduced() (int, int) }); ok {
		_, introduced = o.APILifecycleIntroduced()
	}
	if o, ok := object.(interface{ APILifecycleRemoved() (int, int) }); ok {
		if _, removed := o.APILifecycleRemoved(); removed <= minor {
			return false
		}
	}
	isOff := strings.Contains(kind.Version, "alpha") || strings.Contains(kind.Version, "beta") && introduced >= firstWithoutNewBetas
	return introduced <= minor && !isOff
}

func servedKindsOf(crd *unstructured.Unstructured) (kinds []schema.GroupVersionKind) {
	group, _, _ := unstructured.NestedString(crd.Object, "spec", "group")
	kind, _, _ := unstructured.NestedString(crd.Object, "spec", "names", "kind")
	versions, _, _ := unstructured.NestedSlice(crd.Object, "spec", "versions")
	for _, item := range versions {
		version, _ := item.(map[string]any)
		if name, _ := version["name"].(string); version["served"] == true {
			kinds = append(kinds, schema.GroupVersionKind{Group: group, Version: name, Kind: kind})
		}
	}
	return kinds
}
