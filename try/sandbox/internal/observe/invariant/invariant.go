// Package invariant evaluates the user's CEL expressions on the state of a sandbox.
package invariant

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/apiserver/pkg/cel/environment"

	"stopgap.dev/sandbox/internal/protocol"
)

// Invariant is a compiled invariant. "KIND: EXPRESSION" must hold for each `object` of that kind.
// A bare expression is evaluated once, on the list `objects`.
type Invariant struct {
	Text    string
	Kind    string
	group   string // of "KIND.GROUP: EXPRESSION"; empty for all groups
	program cel.Program
	env     *cel.Env
	checked *cel.Ast

	premises []premise // in the order of the text
}

// isAbout reports whether an object is of the expression's kind.
func (r *Invariant) isAbout(o *unstructured.Unstructured) bool {
	return o.GetKind() == r.Kind && (r.group == "" || o.GroupVersionKind().Group == r.group)
}

// The variables that premises are about.
const (
	objectsVariable       = "objects"
	createdVariable       = "created"
	externalStateVariable = "externalState"
)

// State holds the values of an expression's variables.
type State struct {
	Objects  []*unstructured.Unstructured
	Created  []*unstructured.Unstructured // by the run so far; complete only if Checks.ReadCreated
	External string                       // the dependency's dump
	// ExternalState is called only for an expression that reads it; see stubs.Stubs.Structured.
	ExternalState func() any
	Changes       []Change // of the write that led to this state
}

// Change holds two versions of an object. Before is nil for a creation, and After for a removal.
type Change struct{ Before, After *unstructured.Unstructured }

func (s State) variables() map[string]any {
	return map[string]any{
		objectsVariable: fieldsOf(s.Objects), createdVariable: fieldsOf(s.Created),
		"external": s.External, externalStateVariable: s.ExternalState, "object": nil, "oldObject": nil,
	}
}

func fieldsOf(objects []*unstructured.Unstructured) []any {
	all := make([]any, 0, len(objects))
	for _, o := range objects {
		all = append(all, o.Object)
	}
	return all
}

// bind sets `object` and `oldObject`, which are equal unless the write created or modified o.
func (s State) bind(o *unstructured.Unstructured, variables map[string]any) map[string]any {
	variables["object"], variables["oldObject"] = o.Object, o.Object
	for _, c := range s.Changes {
		if c.After == o && c.Before == nil {
			variables["oldObject"] = nil
		} else if c.After == o {
			variables["oldObject"] = c.Before.Object
		}
	}
	return variables
}

var kindPrefix = regexp.MustCompile(`(?s)^([A-Z]\w*(?:\.[a-z0-9-]+)*):\s(.+)$`)

// Compile compiles the values of key. It returns an input error for invalid or non-boolean CEL.
func Compile(key string, texts []string) ([]*Invariant, error) {
	invariants := []*Invariant{}
	for _, Text := range texts {
		r := &Invariant{Text: Text}
		expression := Text
		if parts := kindPrefix.FindStringSubmatch(Text); parts != nil {
			r.Kind, expression = parts[1], parts[2]
		}
		if err := r.compile(expression, cel.BoolType, "boolean"); err != nil {
			return nil, protocol.InputErrorf("invalid %s %q: %v", key, Text, err)
		}
		invariants = append(invariants, r)
	}
	return invariants, nil
}

func (r *Invariant) compile(expression string, result *cel.Type, noun string) error {
	base := environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion())
	set, err := base.Extend(environment.VersionedOptions{
		IntroducedVersion: version.MajorMinor(1, 0),
		EnvOptions: []cel.EnvOption{
			cel.Variable("object", cel.DynType), cel.Variable("oldObject", cel.DynType),
			cel.Variable(objectsVariable, cel.ListType(cel.DynType)), cel.Variable(createdVariable, cel.ListType(cel.DynType)),
			cel.Variable("external", cel.StringType), cel.Variable(externalStateVariable, cel.MapType(cel.StringType, cel.DynType)),
		},
	})
	if err != nil {
		return err
	}
	env := set.NewExpressionsEnv()
	checked, issues := env.Compile(expression)
	if issues.Err() != nil {
		return issues.Err()
	}
	if checked.OutputType() != result && checked.OutputType() != cel.DynType {
		return protocol.InputErrorf("expected a %s expression, got %s", noun, checked.OutputType())
	}
	r.env, r.checked = env, checked
	if r.premises, err = premisesIn(checked.NativeRep().Expr()); err != nil {
		return err
	}
	r.program, err = env.Program(checked)
	return err
}

// readsCreated reports whether the expression needs State.Created.
func (r *Invariant) readsCreated() bool {
	for _, reference := range r.checked.NativeRep().ReferenceMap() {
		if reference.Name == createdVariable {
			return true
		}
	}
	return false
}

// Check evaluates the invariant. An evaluation error counts as a violation.
func (r *Invariant) Check(s State) *protocol.InvariantResult {
	result := &protocol.InvariantResult{Invariant: r.Text, Holds: true}
	variables := s.variables()
	if r.Kind == "" {
		result.Holds, result.Error = r.holds(variables)
		return result
	}
	for _, o := range s.Objects {
		if !r.isAbout(o) {
			continue
		}
		if holds, reason := r.holds(s.bind(o, variables)); !holds {
			result.Holds = false
			result.Object = NameOf(o)
			result.Error = reason
			return result
		}
	}
	return result
}

// Violators returns all objects of the expression's kind for which it does not hold.
func (r *Invariant) Violators(s State) (violators []*unstructured.Unstructured) {
	variables := s.variables()
	for _, o := range s.Objects {
		if !r.isAbout(o) {
			continue
		}
		if holds, _ := r.holds(s.bind(o, variables)); !holds {
			violators = append(violators, o)
		}
	}
	return violators
}

// Require is like Check, but also fails if there is no object of the expression's kind.
func (r *Invariant) Require(s State) *protocol.InvariantResult {
	result := r.Check(s)
	if r.Kind != "" && !slices.ContainsFunc(s.Objects, r.isAbout) {
		result.Holds, result.Error = false, "there is no "+r.Kind
	}
	return result
}

// HoldsForAny reports whether the expression holds, with a kind for at least one object. Otherwise it also returns the
// last evaluation error, if any.
func (r *Invariant) HoldsForAny(s State) (holds bool, problem string) {
	variables := s.variables()
	if r.Kind == "" {
		return r.holds(variables)
	}
	for _, o := range s.Objects {
		if !r.isAbout(o) {
			continue
		}
		holds, reason := r.holds(s.bind(o, variables))
		if holds {
			return true, ""
		}
		problem = cmp.Or(reason, problem)
	}
	return false, problem
}

// Selects reports whether the expression holds for an object that the write changed. An evaluation
// error selects the write, so that a wrong expression cannot reduce coverage.
func (r *Invariant) Selects(s State) bool {
	return slices.ContainsFunc(s.Changes, func(c Change) bool {
		o := cmp.Or(c.After, c.Before)
		if r.Kind != "" && !r.isAbout(o) {
			return false
		}
		holds, problem := r.holds(s.bind(o, s.variables()))
		return holds || problem != ""
	})
}

func (r *Invariant) holds(variables map[string]any) (bool, string) {
	value, _, err := r.program.Eval(variables)
	if err != nil {
		return false, err.Error() // usually a missing field that needs a has() guard
	}
	if value.Type() != types.BoolType {
		return false, "expected a boolean, got " + value.Type().TypeName()
	}
	return value == types.True, ""
}

// NameOf returns KIND/NAMESPACE/NAME, or KIND/NAME for a cluster-scoped object.
func NameOf(o *unstructured.Unstructured) string {
	parts := []string{o.GetKind()}
	if o.GetNamespace() != "" {
		parts = append(parts, o.GetNamespace())
	}
	return strings.Join(append(parts, o.GetName()), "/")
}
