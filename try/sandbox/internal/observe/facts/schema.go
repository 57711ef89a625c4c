package facts

import (
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/client-go/applyconfigurations"
	"k8s.io/client-go/kubernetes/scheme"
	merge "sigs.k8s.io/structured-merge-diff/v7/schema"
)

// shape is the schema of a value, as far as server-side apply uses it.
// See: https://kubernetes.io/docs/reference/using-api/server-side-apply/#merge-strategy
type shape interface {
	field(name string) shape
	// list returns the shape of the items and their key fields. A set and a map have no order.
	list() (item shape, keys []string, isOrdered bool)
}

// builtIn is a shape from client-go's copy of the server's schema.
type builtIn struct {
	types *merge.Schema
	merge.TypeRef
}

var converter = sync.OnceValue(func() managedfields.TypeConverter { return applyconfigurations.NewTypeConverter(scheme.Scheme) })

func builtInShape(kind schema.GroupVersionKind) shape {
	empty := &unstructured.Unstructured{}
	empty.SetGroupVersionKind(kind)
	typed, err := converter().ObjectToTyped(empty)
	if err != nil {
		return openAPI(nil)
	}
	return builtIn{typed.Schema(), typed.TypeRef()}
}

func (s builtIn) field(name string) shape {
	atom, _ := s.types.Resolve(s.TypeRef)
	if atom.Map == nil {
		return openAPI(nil)
	} else if field, ok := atom.Map.FindField(name); ok {
		return builtIn{s.types, field.Type}
	}
	return builtIn{s.types, atom.Map.ElementType}
}

func (s builtIn) list() (shape, []string, bool) {
	atom, _ := s.types.Resolve(s.TypeRef)
	if atom.List == nil {
		return openAPI(nil).list()
	}
	return builtIn{s.types, atom.List.ElementType}, atom.List.Keys, atom.List.ElementRelationship != merge.Associative
}

// openAPI is a shape from a CRD. It is nil for an unknown one.
type openAPI map[string]any

func (s openAPI) at(path ...string) openAPI {
	value, _, _ := unstructured.NestedFieldNoCopy(s, path...)
	child, _ := value.(map[string]any)
	return child
}

func (s openAPI) field(name string) shape {
	if property := s.at("properties", name); property != nil {
		return property
	}
	return s.at("additionalProperties")
}

func (s openAPI) list() (shape, []string, bool) {
	keys, _, _ := unstructured.NestedStringSlice(s, "x-kubernetes-list-map-keys")
	return s.at("items"), keys, s["x-kubernetes-list-type"] != "set" && s["x-kubernetes-list-type"] != "map"
}

// shapeOf returns the shape of a kind, which one of crds may define.
func shapeOf(kind schema.GroupVersionKind, crds []*unstructured.Unstructured) shape {
	for _, crd := range crds {
		spec := openAPI(crd.Object).at("spec")
		versions, _ := spec["versions"].([]any)
		at := slices.IndexFunc(versions, func(version any) bool { return version.(map[string]any)["name"] == kind.Version })
		if spec["group"] == kind.Group && spec.at("names")["kind"] == kind.Kind && at >= 0 {
			if shared := spec.at("validation", "openAPIV3Schema"); shared != nil { // v1beta1, in which CRDs are stored
				return shared
			}
			return openAPI(versions[at].(map[string]any)).at("schema", "openAPIV3Schema")
		}
	}
	return builtInShape(kind)
}

// SchemaOf returns the OpenAPI schema that a CRD among objects has for the kind, or nil.
func SchemaOf(kind schema.GroupVersionKind, objects []*unstructured.Unstructured) map[string]any {
	isOther := func(o *unstructured.Unstructured) bool { return o.GetKind() != "CustomResourceDefinition" }
	root, _ := shapeOf(kind, slices.DeleteFunc(slices.Clone(objects), isOther)).(openAPI)
	return root
}

// CannotHaveStatus reports whether a CRD among objects defines the kind, and allows no field in its status.
func CannotHaveStatus(kind schema.GroupVersionKind, objects []*unstructured.Unstructured) bool {
	root := openAPI(SchemaOf(kind, objects))
	isOpen := func(s openAPI) bool {
		return s["x-kubernetes-preserve-unknown-fields"] == true || s["additionalProperties"] != nil
	}
	status := root.at("properties", "status")
	return root != nil && !isOpen(root) && !isOpen(status) && len(status.at("properties")) == 0
}
