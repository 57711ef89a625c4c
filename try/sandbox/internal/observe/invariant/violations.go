package invariant

import (
	"fmt"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"stopgap.dev/sandbox/internal/protocol"
)

// violations returns a result for each violating object and each failing operand of a conjunction, so that a
// violation that a fault has begun hides no other.
func (r *Invariant) violations(s State) (all []*protocol.InvariantResult) {
	variables := s.variables()
	check := func(object string) {
		holds, problem := r.holds(variables)
		if holds {
			return
		}
		for _, part := range r.failingParts(variables) {
			all = append(all, &protocol.InvariantResult{Invariant: r.Text, Object: object, Error: problem, Values: part})
		}
	}
	if r.Kind == "" {
		check("")
		return all
	}
	for _, o := range s.Objects {
		if r.isAbout(o) {
			s.bind(o, variables)
			check(NameOf(o))
		}
	}
	return all
}

// failingParts describes the operands of a violated conjunction that are not true. For any other expression, it
// returns one empty text.
func (r *Invariant) failingParts(variables map[string]any) (texts []string) {
	whole := []string{""}
	parts := conjunctsOf(r.checked.NativeRep().Expr())
	if len(parts) == 1 {
		return whole
	}
	program, err := r.env.Program(r.checked, cel.EvalOptions(cel.OptExhaustiveEval))
	if err != nil {
		return whole
	}
	_, details, _ := program.Eval(variables) // the caller has the error
	if details == nil || details.State() == nil {
		return whole
	}
	for i, part := range parts {
		if value, _ := details.State().Value(part.ID()); value != types.True {
			texts = append(texts, fmt.Sprintf("part %d of %d does not hold", i+1, len(parts)))
		}
	}
	if len(texts) == 0 {
		return whole
	}
	return texts
}

func conjunctsOf(e ast.Expr) []ast.Expr {
	if call := e.AsCall(); call.FunctionName() == operators.LogicalAnd {
		return append(conjunctsOf(call.Args()[0]), conjunctsOf(call.Args()[1])...)
	}
	return []ast.Expr{e}
}
