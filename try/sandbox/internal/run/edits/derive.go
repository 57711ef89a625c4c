// Package edits derives changes of single fields from a sample and the schema of its CRD. It uses only values
// that the schema or Kubernetes' own API makes meaningful, and no random ones.
//
// See: Gu et al., "Acto: Automatic End-to-End Testing for Operation Correctness of Cloud System Management"
// (SOSP 2023).
package edits

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"stopgap.dev/sandbox/internal/protocol"
)

// Sample is a custom resource of the user.
type Sample struct {
	Object string         // as in protocol.Edit
	Spec   map[string]any // nil if it has none
	Schema Schema         // of the spec
}

// class is a way to change a field. The classes take turns in this order.
type class int

const (
	givenCount class = iota
	givenFlag
	removedPart
	removal
	otherImage
	mapEntry
	otherChoice
	absentCount
	wellKnown
	absentFlag
	optionalPart
	classes
)

type change struct {
	class class
	path  []string
	value any // nil removes the field
}

var (
	countName = regexp.MustCompile(`(?i)^(size|instances|members|shards|workers)$|(replicas|count)$`)
	imageName = regexp.MustCompile(`^image$|Image$`)
	// An arbitrary entry in one of these keeps Pods from starting.
	constraintName = regexp.MustCompile(`(?i)selector|affinity|matchLabels|^(limits|requests|resources)$`)
)

// wellKnownValues has a valid value, other than the default, for fields that CRDs borrow from Kubernetes.
var wellKnownValues = map[string]any{
	"automountServiceAccountToken":  false,
	"externalTrafficPolicy":         "Local",
	"hostAliases":                   []any{map[string]any{"ip": "192.0.2.1", "hostnames": []any{"derived"}}},
	"imagePullPolicy":               "Always",
	"imagePullSecrets":              []any{map[string]any{"name": "derived"}},
	"loadBalancerSourceRanges":      []any{"192.0.2.0/24"},
	"minReadySeconds":               2,
	"podManagementPolicy":           "OrderedReady",
	"revisionHistoryLimit":          3,
	"terminationGracePeriodSeconds": 17,
	"tolerations":                   []any{map[string]any{"key": "derived", "operator": "Exists"}},
}

// Derive returns the edits of all samples, the most varied first.
func Derive(samples []Sample) []*protocol.Edit {
	type ranked struct {
		edit        *protocol.Edit
		class       class
		alike, size int // the earlier edits of its class with the same key; the length of its path
	}
	type fieldOfClass struct {
		class class
		key   string
	}
	var byClass [classes][]ranked
	seen := map[fieldOfClass]int{}
	for _, sample := range samples {
		for _, c := range changesIn([]string{"spec"}, sample.Spec, sample.Schema) {
			key := fieldOfClass{c.class, c.path[len(c.path)-1]}
			size := len(c.path)
			if c.class == removedPart { // an inner part is one feature, and a sample seldom works without an outer one
				size = -size
			}
			byClass[c.class] = append(byClass[c.class], ranked{c.editOf(sample), c.class, seen[key], size})
			seen[key]++
		}
	}
	turns := 0
	for _, all := range byClass {
		slices.SortStableFunc(all, func(a, b ranked) int { return cmp.Or(a.alike-b.alike, a.size-b.size) })
		turns = max(turns, len(all))
	}
	var edits []*protocol.Edit
	for turn := range turns {
		for _, all := range byClass {
			if turn < len(all) {
				edits = append(edits, all[turn].edit)
			}
		}
	}
	return edits
}

func (c change) editOf(sample Sample) *protocol.Edit {
	patch := c.value
	for _, key := range slices.Backward(c.path) {
		patch = map[string]any{key: patch}
	}
	value, _ := json.Marshal(c.value) // both come from JSON
	whole, _ := json.Marshal(patch)
	return &protocol.Edit{Object: sample.Object, Field: strings.Join(c.path, "."), Value: string(value), Patch: string(whole)}
}

// changesIn returns the changes within an object that the sample has.
func changesIn(path []string, object map[string]any, schema Schema) (all []change) {
	keys := slices.Concat(slices.Collect(maps.Keys(object)), slices.Collect(maps.Keys(schema.properties())))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		at, field, value := slices.Concat(path, []string{key}), schema.field(key), object[key]
		if value == nil {
			all = append(all, additionsAt(at, field)...)
			continue
		}
		all = append(all, changesOf(at, value, field)...)
		if schema.isOptional(key) && !field.hasDefault(value) {
			all = append(all, change{classOfRemoval(key, value), at, nil})
		}
	}
	return all
}

// classOfRemoval tells a part, which usually switches a feature on, from a setting.
func classOfRemoval(key string, value any) class {
	if _, isPart := value.(map[string]any); isPart && !constraintName.MatchString(key) {
		return removedPart
	}
	return removal
}

// changesOf returns the other values of a field that the sample has. It does not look into lists.
func changesOf(path []string, value any, schema Schema) []change {
	key := path[len(path)-1]
	switch value := value.(type) {
	case bool:
		return []change{{givenFlag, path, !value}}
	case float64:
		if other, exists := schema.otherCount(value); exists && countName.MatchString(key) {
			return []change{{givenCount, path, other}}
		}
	case string:
		if other := schema.otherChoice(value); other != nil {
			return []change{{otherChoice, path, other}}
		}
		if value != "" && !strings.Contains(value, "@") && imageName.MatchString(key) {
			return []change{{otherImage, path, value + "-derived"}}
		}
	case map[string]any:
		if constraintName.MatchString(key) {
			return nil
		}
		if schema.isMapOfStrings() || len(schema) == 0 && (key == "labels" || key == "annotations") {
			return []change{{mapEntry, slices.Concat(path, []string{"derived"}), "1"}}
		}
		return changesIn(path, value, schema)
	}
	return nil
}

// additionsAt returns the changes that set a field which the sample lacks, or one field of an optional part.
func additionsAt(path []string, schema Schema) (all []change) {
	if c, exists := addition(path, schema); exists {
		return []change{c}
	}
	if schema["required"] != nil || constraintName.MatchString(path[len(path)-1]) {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(schema.properties())) {
		if c, exists := addition(slices.Concat(path, []string{key}), schema.field(key)); exists {
			all = append(all, change{optionalPart, c.path, c.value})
		}
	}
	return all
}

func addition(path []string, schema Schema) (_ change, exists bool) {
	key := path[len(path)-1]
	if other := schema.otherChoice(schema["default"]); other != nil {
		return change{otherChoice, path, other}, true
	}
	if value, isKnown := wellKnownValues[key]; isKnown && !schema.hasDefault(value) {
		return change{wellKnown, path, value}, true
	}
	switch {
	case schema.child("items").has("name", "value", "valueFrom"): // a list of EnvVar
		return change{wellKnown, path, []any{map[string]any{"name": "DERIVED", "value": "1"}}}, true
	case schema.has("limits", "requests"): // ResourceRequirements
		return change{wellKnown, path, map[string]any{"requests": map[string]any{"cpu": "17m"}}}, true
	case schema["type"] == "boolean":
		return change{absentFlag, path, schema["default"] != true}, true
	case schema["type"] == "integer" && countName.MatchString(key):
		usual, _ := schema.number("default")
		other, exists := schema.otherCount(max(usual, 1))
		return change{absentCount, path, other}, exists
	case schema.isMapOfStrings() && !constraintName.MatchString(key):
		return change{mapEntry, slices.Concat(path, []string{"derived"}), "1"}, true
	}
	return change{}, false
}
