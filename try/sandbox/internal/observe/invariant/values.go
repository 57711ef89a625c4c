package invariant

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/interpreter"

	"stopgap.dev/sandbox/internal/protocol"
)

// Explain is like Require, but also sets InvariantResult.values if the expression does not hold.
func (r *Invariant) Explain(s State) *protocol.InvariantResult {
	result := r.Require(s)
	if result.Holds || (r.Kind != "" && result.Object == "") {
		return result
	}
	variables := s.variables()
	if r.Kind != "" {
		s.bind(r.Violators(s)[0], variables)
	}
	program, err := r.env.Program(r.checked, cel.EvalOptions(cel.OptTrackState))
	if err != nil {
		return result
	}
	if _, details, _ := program.Eval(variables); details != nil { // result has the error
		e := evaluation{state: details.State(), isOfSecret: r.Kind == "Secret"}
		result.Values = strings.Join(slices.Compact(e.explain(r.checked.NativeRep().Expr())), "; ")
	}
	return result
}

// evaluation has the values of the parts of an expression.
type evaluation struct {
	state      interpreter.EvalState
	isOfSecret bool
}

// comparisons has the text before the expected value.
var comparisons = map[string]string{
	operators.Equals: "", operators.NotEquals: "not ",
	operators.Less: "less than ", operators.LessEquals: "at most ",
	operators.Greater: "more than ", operators.GreaterEquals: "at least ",
}

// explain returns a clause for each part of a Boolean expression that was evaluated and is not true.
func (e evaluation) explain(part ast.Expr) []string {
	if value, isEvaluated := e.state.Value(part.ID()); !isEvaluated || value == types.True {
		return nil
	}
	function, operands := part.AsCall().FunctionName(), part.AsCall().Args()
	if function == operators.LogicalAnd || function == operators.LogicalOr {
		return append(e.explain(operands[0]), e.explain(operands[1])...)
	}
	if relation, isComparison := comparisons[function]; isComparison && operands[0].Kind() != ast.LiteralKind {
		if found, expected := e.text(operands[0]), e.text(operands[1]); found != "" && expected != "" {
			subject := "found"
			if path := pathOf(operands[0]); path != "" {
				subject = path + " is"
			}
			return []string{fmt.Sprintf("%s %s, expected %s%s", subject, found, relation, expected)}
		}
	}
	return e.fieldsIn(part)
}

// fieldsIn returns a clause for each scalar field of `object` that an expression has read outside a loop.
func (e evaluation) fieldsIn(part ast.Expr) (clauses []string) {
	if path, text := pathOf(part), e.text(part); path != "" && text != "" {
		return []string{path + " is " + text}
	}
	call := part.AsCall()
	if call.IsMemberFunction() {
		clauses = e.fieldsIn(call.Target())
	}
	for _, operand := range call.Args() {
		clauses = append(clauses, e.fieldsIn(operand)...)
	}
	return clauses
}

// text returns a scalar value, or "" for any other and for a string that may come from a Secret.
func (e evaluation) text(part ast.Expr) string {
	value, _ := e.state.Value(part.ID())
	isLiteral := part.Kind() == ast.LiteralKind
	if isLiteral {
		value = part.AsLiteral()
	}
	if part.AsSelect().IsTestOnly() { // has()
		return map[any]string{types.True: "set", types.False: "not set"}[value]
	}
	switch value := value.(type) {
	case types.Bool, types.Int, types.Uint, types.Double:
		return fmt.Sprint(value)
	case types.String:
		if isLiteral || (pathOf(part) != "" && !e.isOfSecret) {
			return strconv.Quote(string(value))
		}
	}
	return ""
}

// pathOf returns "status.size" for `object.status.size`, and "" for an expression of any other form.
func pathOf(part ast.Expr) string {
	var names []string
	for ; part.Kind() == ast.SelectKind; part = part.AsSelect().Operand() {
		names = slices.Insert(names, 0, part.AsSelect().FieldName())
	}
	if part.AsIdent() != "object" {
		return ""
	}
	return strings.Join(names, ".")
}
