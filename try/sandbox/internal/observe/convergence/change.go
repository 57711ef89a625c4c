package convergence

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/observe/facts"
)

// Object names a stored object, or another thing that can change.
type Object struct {
	GroupKind string // "apps/StatefulSet", or "/Pod" for the core group
	Namespace string
	Name      string
}

// Change is the creation or deletion of an object, or a new value of one of its fields.
type Change struct {
	Object
	GenerateName string
	Created      bool
	Path         string // such as "status.conditions[Ready].reason"; empty for a whole object
	Value        string // the field's new value
}

// ObjectOf returns the name of a stored object.
func ObjectOf(o *unstructured.Unstructured) Object {
	return Object{o.GroupVersionKind().Group + "/" + o.GetKind(), o.GetNamespace(), o.GetName()}
}

// Diff returns the changes between two versions of an object. Either may be nil.
func Diff(before, after *unstructured.Unstructured) (changes []Change) {
	if after == nil {
		return []Change{{Object: ObjectOf(before), GenerateName: facts.GeneratedPrefix(before)}}
	}
	change := Change{Object: ObjectOf(after), GenerateName: facts.GeneratedPrefix(after)}
	if before == nil || before.GetUID() != after.GetUID() {
		change.Created = true
		return []Change{change}
	}
	diffFields("", before.Object, after.Object, func(path string, value any) {
		text, _ := json.Marshal(value)
		change.Path, change.Value = path[1:], string(text)
		changes = append(changes, change)
	})
	return changes
}

// The API server changes these fields along with any other.
var bookkeeping = []string{".metadata.resourceVersion", ".metadata.generation", ".metadata.managedFields"}

func diffFields(path string, before, after any, report func(path string, value any)) {
	if slices.Contains(bookkeeping, path) || reflect.DeepEqual(before, after) {
		return
	}
	old, now := childrenOf(before), childrenOf(after)
	isAtomic := old == nil || now == nil
	if isAtomic || reflect.DeepEqual(old, now) { // equal children: a new order
		report(path, after)
		return
	}
	all := maps.Clone(old)
	maps.Copy(all, now)
	for _, suffix := range slices.Sorted(maps.Keys(all)) {
		diffFields(path+suffix, old[suffix], now[suffix], report)
	}
}

// childrenOf returns the parts of a value by path suffix, or nil if it is compared as a whole.
func childrenOf(value any) map[string]any {
	children := map[string]any{}
	switch v := value.(type) {
	case nil:
	case map[string]any:
		for name, child := range v {
			children["."+facts.Escape(name)] = child
		}
	case []any:
		for _, item := range v {
			key := itemKey(item)
			if key == "" || children[key] != nil {
				return nil
			}
			children[key] = item
		}
	default:
		return nil
	}
	return children
}

// itemKey returns "[TYPE]" or "[NAME]" for a list item, or "" if it has no stable key.
func itemKey(item any) string {
	fields, _ := item.(map[string]any)
	for _, field := range []string{"type", "name"} {
		if key, _ := fields[field].(string); key != "" && !strings.Contains(facts.Pattern(key), "*") {
			return "[" + key + "]"
		}
	}
	return ""
}
