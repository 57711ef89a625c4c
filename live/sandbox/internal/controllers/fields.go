package controllers

import (
	"maps"
	"slices"
)

// fields are a part of an object as JSON has it. They are read in place: to turn hundreds of objects into Go types for each
// act would take longer than the act.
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

// number returns a whole number, or `otherwise` where there is none: not every server fills in the defaults.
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

// merged returns the fields of all, the later ones winning.
func merged(all ...fields) fields {
	result := fields{}
	for _, one := range all {
		maps.Copy(result, one)
	}
	return result
}

// with returns the fields and one more, or without it if the value is nil. What is given stays as it is.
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

// changes reports whether a merge patch would change what is there. A server leaves out empty values, so nothing is the same
// as an empty one; else a status of 0 would be written for ever.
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

// same compares two values as JSON, empty ones being equal to none.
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
