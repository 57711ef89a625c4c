package proxy

import (
	"encoding/json"
	"mime"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/observe/facts"
)

// unlockedLists returns WriteRecord.unlocked_lists for a patch of the stored object, which is in JSON.
func unlockedLists(contentType string, patch []byte, kind schema.GroupVersionKind, stored []byte) []string {
	var old, fields map[string]any
	if json.Unmarshal(stored, &old) != nil {
		return nil
	}
	var lists []string
	switch mediaType, _, _ := mime.ParseMediaType(contentType); types.PatchType(mediaType) {
	case types.JSONPatchType:
		lists = listsOfOperations(patch, old)
	case types.MergePatchType, types.StrategicMergePatchType:
		if json.Unmarshal(patch, &fields) != nil || namesVersion(fields) {
			return nil
		}
		var strategies strategicpatch.LookupPatchMeta
		if typed, err := scheme.Scheme.New(kind); err == nil && mediaType != string(types.MergePatchType) {
			strategies, _ = strategicpatch.NewPatchMetaFromStruct(typed)
		}
		lists = replacedLists("", fields, old, strategies)
	}
	slices.Sort(lists)
	return slices.Compact(lists)
}

func namesVersion(patch map[string]any) bool {
	metadata, _ := patch["metadata"].(map[string]any)
	version, _ := metadata["resourceVersion"].(string)
	return version != ""
}

func fieldPath(parent, name string) string {
	return strings.TrimPrefix(parent+"."+facts.Escape(name), ".")
}

// replacedLists returns the paths of the lists that merging value into old sets or removes as a whole. Unless
// strategies is nil, it describes the fields of value for a strategic merge.
func replacedLists(path string, value, old any, strategies strategicpatch.LookupPatchMeta) (lists []string) {
	_, isList := value.([]any)
	if _, wasList := old.([]any); isList || (wasList && value == nil) {
		return []string{path}
	}
	fields, _ := value.(map[string]any)
	oldFields, _ := old.(map[string]any)
	for name, field := range fields {
		at := fieldPath(path, name)
		items, isList := field.([]any)
		switch {
		case strategies == nil:
			lists = append(lists, replacedLists(at, field, oldFields[name], nil)...)
		case strings.HasPrefix(name, "$"): // a directive, such as $setElementOrder
		case isList:
			item, meta, err := strategies.LookupPatchMetadataForSlice(name)
			if err != nil || !slices.Contains(meta.GetPatchStrategies(), "merge") || slices.ContainsFunc(items, asksForReplacement) {
				lists = append(lists, at)
				continue
			}
			for _, one := range items {
				lists = append(lists, replacedLists(at+"[]", one, itemLike(one, oldFields[name], meta.GetPatchMergeKey()), item)...)
			}
		default:
			inner, _, err := strategies.LookupPatchMetadataForStruct(name)
			if err != nil || asksForReplacement(field) {
				inner = nil
			}
			lists = append(lists, replacedLists(at, field, oldFields[name], inner)...)
		}
	}
	return lists
}

func asksForReplacement(value any) bool {
	fields, _ := value.(map[string]any)
	return fields["$patch"] == "replace"
}

// itemLike returns the item of list that has the same merge key as item, or nil.
func itemLike(item, list any, key string) any {
	wanted, _ := item.(map[string]any)
	items, _ := list.([]any)
	for _, one := range items {
		if fields, _ := one.(map[string]any); fields[key] != nil && string(jsonOf(fields[key])) == string(jsonOf(wanted[key])) {
			return one
		}
	}
	return nil
}

// listsOfOperations implements unlockedLists for a JSON patch. A test of a list serves as its lock.
func listsOfOperations(patch []byte, old any) (lists []string) {
	var operations []struct {
		Op, Path string
		Value    any
	}
	if json.Unmarshal(patch, &operations) != nil {
		return nil
	}
	var tested []string
	for _, operation := range operations {
		path, value := follow(operation.Path, old)
		switch {
		case path == "metadata.resourceVersion":
			return nil
		case operation.Op == "test":
			tested = append(tested, path)
		case strings.HasSuffix(path, "[]") && operation.Op != "replace": // it adds or removes one item
		case operation.Op == "add", operation.Op == "replace", operation.Op == "remove":
			lists = append(lists, replacedLists(path, operation.Value, value, nil)...)
		}
	}
	return slices.DeleteFunc(lists, func(list string) bool {
		return slices.ContainsFunc(tested, func(path string) bool {
			return list == path || strings.HasPrefix(list, path+".") || strings.HasPrefix(list, path+"[")
		})
	})
}

var pointerEscapes = strings.NewReplacer("~1", "/", "~0", "~")

// follow returns the path that a JSON pointer names, and the value there or nil.
func follow(pointer string, value any) (path string, found any) {
	for _, token := range strings.Split(pointer, "/")[1:] {
		items, isList := value.([]any)
		if !isList {
			name := pointerEscapes.Replace(token)
			fields, _ := value.(map[string]any)
			path, value = fieldPath(path, name), fields[name]
			continue
		}
		path, value = path+"[]", nil
		if index, err := strconv.Atoi(token); err == nil && index >= 0 && index < len(items) {
			value = items[index]
		}
	}
	return path, value
}
