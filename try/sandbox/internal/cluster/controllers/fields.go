package controllers

import (
	"maps"
	"slices"
)

// fields is an unstructured JSON object. Converting hundreds of objects to typed structs for every
// request would be too slow.
type fields = map[string]any

func at(value any, path ...string) any {
	for _, name := range path {
		part, _ := value.(fields)
		value = part[name]
	}
	return value
}

func text(value any, path ...string) string {
	found, _ := at(value, path...).(string)
	return found
}

func yes(value any, path ...string) bool {
	found, _ := at(value, path...).(bool)
	return found
}

func part(value any, path ...string) fields {
	found, _ := at(value, path...).(fields)
	return found
}

func list(value any, path ...string) []any {
	found, _ := at(value, path...).([]any)
	return found
}

// number returns an integer field, or `otherwise` if it is absent, since defaults may not have been
// applied.
func number(otherwise int, value any, path ...string) int {
	switch found := at(value, path...).(type) {
	case int:
		return found
	case int64:
		return int(found)
	case float64:
		return int(found)
	}
	return otherwise
}

// merged returns the union of its arguments. Later values override earlier ones.
func merged(all ...fields) fields {
	result := fields{}
	for _, one := range all {
		maps.Copy(result, one)
	}
	return result
}

// with returns a copy with one field set, or removed if the value is nil.
func with(all fields, name string, value any) fields {
	result := merged(all)
	if value == nil {
		delete(result, name)
	} else {
		result[name] = value
	}
	return result
}

func contains(values []any, wanted string) bool {
	for _, value := range values {
		if value == wanted {
			return true
		}
	}
	return false
}

func without(values []any, unwanted string) []any {
	rest := []any{}
	for _, value := range values {
		if value != unwanted {
			rest = append(rest, value)
		}
	}
	return rest
}

// changes reports whether a merge patch would have any effect. Absent and empty values are equal,
// because the API server omits empty ones; otherwise a zero count would be patched forever.
func changes(there any, patch fields) bool {
	for name, value := range patch {
		now := at(there, name)
		if inner, ok := value.(fields); ok && len(inner) > 0 {
			if changes(now, inner) {
				return true
			}
		} else if !same(now, value) {
			return true
		}
	}
	return false
}

// same compares two JSON values, treating empty and absent values as equal.
func same(a, b any) bool {
	switch a := a.(type) {
	case fields:
		if b, ok := b.(fields); ok {
			return sameFields(a, b)
		}
	case []any:
		if b, ok := b.([]any); ok {
			return slices.EqualFunc(a, b, same)
		}
	case string:
		if b, ok := b.(string); ok {
			return a == b
		}
	case bool:
		if b, ok := b.(bool); ok {
			return a == b
		}
	}
	if empty(a) || empty(b) {
		return empty(a) && empty(b)
	}
	return isNumber(a) && isNumber(b) && number(0, a) == number(0, b)
}

func sameFields(a, b fields) bool {
	for name := range a {
		if !same(a[name], b[name]) {
			return false
		}
	}
	for name := range b {
		if _, compared := a[name]; !compared && !empty(b[name]) {
			return false
		}
	}
	return true
}

func empty(value any) bool {
	switch value := value.(type) {
	case nil:
		return true
	case fields:
		for _, inner := range value {
			if !empty(inner) {
				return false
			}
		}
		return true
	case []any:
		return len(value) == 0
	case string:
		return value == ""
	case bool:
		return !value
	}
	return number(0, value) == 0
}

func isNumber(value any) bool {
	switch value.(type) {
	case int, int64, float64:
		return true
	}
	return false
}
