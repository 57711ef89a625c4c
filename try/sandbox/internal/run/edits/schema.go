package edits

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Schema is the OpenAPI schema of a value. It is nil for an unknown one.
type Schema map[string]any

func (s Schema) child(key string) Schema {
	child, _ := s[key].(map[string]any)
	return child
}

func (s Schema) properties() Schema { return s.child("properties") }

// field returns the schema of a member.
func (s Schema) field(name string) Schema {
	if property := s.properties().child(name); property != nil {
		return property
	}
	return s.child("additionalProperties")
}

// Spec returns the schema of the spec, given that of a whole object.
func (s Schema) Spec() Schema { return s.field("spec") }

func (s Schema) list(key string) []any {
	items, _ := s[key].([]any)
	return items
}

func (s Schema) isOptional(name string) bool {
	return s.properties()[name] != nil && !slices.Contains(s.list("required"), any(name))
}

func (s Schema) has(properties ...string) bool {
	return !slices.ContainsFunc(properties, func(name string) bool { return s.properties()[name] == nil })
}

func (s Schema) isMapOfStrings() bool { return s.child("additionalProperties")["type"] == "string" }

func (s Schema) hasDefault(value any) bool { return isSameJSON(s["default"], value) }

func isSameJSON(a, b any) bool {
	one, _ := json.Marshal(a)
	other, _ := json.Marshal(b)
	return string(one) == string(other)
}

func (s Schema) number(key string) (_ float64, exists bool) {
	if integer, isInteger := s[key].(int64); isInteger {
		return float64(integer), true
	}
	number, exists := s[key].(float64)
	return number, exists
}

// otherCount returns one more, or one less if the schema allows no more.
func (s Schema) otherCount(count float64) (_ float64, exists bool) {
	if most, isBounded := s.number("maximum"); !isBounded || count+1 <= most {
		return count + 1, true
	}
	least, _ := s.number("minimum")
	return count - 1, count-1 >= least
}

// otherChoice returns the last member of an enum that is neither value nor empty, or nil.
func (s Schema) otherChoice(value any) any {
	for _, choice := range slices.Backward(s.list("enum")) {
		if choice != "" && !isSameJSON(choice, value) {
			return choice
		}
	}
	return nil
}

// creationOnly matches the descriptions of a field whose later changes need have no effect.
var creationOnly = regexp.MustCompile(`(?is)\bimmutable|` +
	`(cannot|can't|can not|may not|must not|should not) be (changed|updated|modified|edited)|` +
	`\bonly\b[^.]{0,40}\b(creat(ion|ed|ing)|initial|bootstrap|first)|(creation|create)[ -](time )?only|` +
	`(no effect|ignored|not applied)[^.]{0,40}\b(after|once|later|existing|updat)|^[^.]{0,40}\b(initial|bootstrap)`)

// CreationFields returns the outermost paths below path that the schema describes or marks as applying only at creation.
func (s Schema) CreationFields(path string) (paths []string) {
	for _, key := range slices.Sorted(maps.Keys(s.properties())) {
		if field := s.field(key); field.appliesOnlyAtCreation() {
			paths = append(paths, path+"."+key)
		} else {
			paths = append(paths, field.CreationFields(path+"."+key)...)
		}
	}
	return paths
}

func (s Schema) appliesOnlyAtCreation() bool {
	description, _ := s["description"].(string)
	isTransitionRule := func(validation any) bool {
		fields, _ := validation.(map[string]any)
		rule, _ := fields["rule"].(string)
		return slices.Contains([]string{"self==oldSelf", "oldSelf==self"}, strings.ReplaceAll(rule, " ", ""))
	}
	return creationOnly.MatchString(description) || slices.ContainsFunc(s.list("x-kubernetes-validations"), isTransitionRule)
}
