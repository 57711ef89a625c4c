package facts

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// FieldNames returns protocol.FieldNames.names for a kind, which a CRD among objects may define.
func FieldNames(kind schema.GroupVersionKind, objects []*unstructured.Unstructured) []string {
	isOther := func(o *unstructured.Unstructured) bool { return o.GetKind() != "CustomResourceDefinition" }
	names := fieldNames{all: map[string]bool{"metadata": true}, types: map[string]bool{}}
	names.add("metadata", builtInShape(corev1.SchemeGroupVersion.WithKind("ConfigMap")).field("metadata"))
	names.add("", shapeOf(kind, slices.DeleteFunc(slices.Clone(objects), isOther)))
	for _, part := range []string{".*", "spec.*", "status.*"} {
		if names.all[part] {
			names.all["*"] = true
		}
	}
	return slices.Sorted(maps.Keys(names.all))
}

type fieldNames struct {
	all   map[string]bool
	types map[string]bool // those that were visited; built-in types can be recursive
}

// add adds the names within the field that has this name and shape.
func (n fieldNames) add(name string, s shape) {
	switch s := s.(type) {
	case openAPI:
		n.addCustom(name, s)
	case builtIn:
		n.addBuiltIn(name, s)
	}
}

func (n fieldNames) addCustom(name string, s openAPI) {
	if s["x-kubernetes-preserve-unknown-fields"] == true || s["additionalProperties"] != nil {
		n.all[name+".*"] = true
	}
	for property := range s.at("properties") {
		n.all[property] = true
		n.addCustom(property, s.at("properties", property))
	}
	for _, inner := range []string{"items", "additionalProperties"} {
		if child := s.at(inner); child != nil {
			n.addCustom(name, child)
		}
	}
}

func (n fieldNames) addBuiltIn(name string, s builtIn) {
	if s.NamedType != nil {
		if n.types[*s.NamedType] {
			return
		}
		n.types[*s.NamedType] = true
	}
	atom, _ := s.types.Resolve(s.TypeRef)
	if atom.List != nil {
		n.addBuiltIn(name, builtIn{s.types, atom.List.ElementType})
	}
	if atom.Map == nil {
		return
	}
	if len(atom.Map.Fields) == 0 {
		n.all[name+".*"] = true
	}
	for _, field := range atom.Map.Fields {
		n.all[field.Name] = true
		n.addBuiltIn(field.Name, builtIn{s.types, field.Type})
	}
}
