// Package invariant evaluates the user's CEL invariants on cluster objects.
package invariant

import (
	"regexp"
	"strings"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/types"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/apiserver/pkg/cel/environment"

	"stopgap.dev/sandbox/internal/protocol"
)

// Invariant is a compiled --invariant. "KIND: EXPRESSION" must hold for each `object` of that kind.
// A bare expression is evaluated once, on the list `objects`.
type Invariant struct {
	Text    string
	Kind    string
	program cel.Program
}

var kindPrefix = regexp.MustCompile(`^([A-Z]\w*): (.+)$`)

// Compile compiles the values of flag. It returns an input error for invalid or non-boolean CEL.
func Compile(flag string, texts []string) ([]*Invariant, error) {
	invariants := []*Invariant{}
	for _, Text := range texts {
		r := &Invariant{Text: Text}
		expression := Text
		if parts := kindPrefix.FindStringSubmatch(Text); parts != nil {
			r.Kind, expression = parts[1], parts[2]
		}
		if err := r.compile(expression); err != nil {
			return nil, protocol.InputErrorf("invalid %s %q: %v", flag, Text, err)
		}
		invariants = append(invariants, r)
	}
	return invariants, nil
}

func (r *Invariant) compile(expression string) error {
	base := environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion())
	set, err := base.Extend(environment.VersionedOptions{
		IntroducedVersion: version.MajorMinor(1, 0),
		EnvOptions:        []cel.EnvOption{cel.Variable("object", cel.DynType), cel.Variable("objects", cel.ListType(cel.DynType))},
	})
	if err != nil {
		return err
	}
	env := set.NewExpressionsEnv()
	checked, issues := env.Compile(expression)
	if issues.Err() != nil {
		return issues.Err()
	}
	if checked.OutputType() != cel.BoolType && checked.OutputType() != cel.DynType {
		return protocol.InputErrorf("expected a boolean expression, got %s", checked.OutputType())
	}
	r.program, err = env.Program(checked)
	return err
}

// Check evaluates the invariant. An evaluation error counts as a violation.
func (r *Invariant) Check(objects []*unstructured.Unstructured) *protocol.InvariantResult {
	result := &protocol.InvariantResult{Invariant: r.Text, Holds: true}
	all := make([]any, 0, len(objects))
	for _, o := range objects {
		all = append(all, o.Object)
	}
	if r.Kind == "" {
		result.Holds, result.Error = r.holds(map[string]any{"objects": all, "object": nil})
		return result
	}
	for _, o := range objects {
		if o.GetKind() != r.Kind {
			continue
		}
		if holds, reason := r.holds(map[string]any{"objects": all, "object": o.Object}); !holds {
			result.Holds, result.Object, result.Error = false, NameOf(o), reason
			return result
		}
	}
	return result
}

func (r *Invariant) holds(variables map[string]any) (bool, string) {
	value, _, err := r.program.Eval(variables)
	if err != nil {
		return false, err.Error() // usually a missing field that needs a has() guard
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
