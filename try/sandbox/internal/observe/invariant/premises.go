package invariant

import (
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/protocol"
)

// premise is a kind or a key of the external state that an expression names. Most invariants hold as long as it does
// not exist, so a misspelt one would go unnoticed behind a guard, or in a loop over an empty list.
type premise struct {
	subject string // as in protocol.Premise
	exists  func(State) bool
}

// Premises holds the premises that have existed in a run. The zero value is that of a run's start.
type Premises struct{ existed map[*premise]bool }

// note follows an evaluation of the invariants.
func (p *Premises) note(invariants []*Invariant, state State) {
	if p.existed == nil {
		p.existed = map[*premise]bool{}
	}
	for _, invariant := range invariants {
		for i := range invariant.premises {
			one := &invariant.premises[i]
			p.existed[one] = p.existed[one] || one.exists(state)
		}
	}
}

// Describe returns the value of Observations.premises.
func (c *Checks) Describe(p Premises) (all []*protocol.Premise) {
	for _, invariant := range slices.Concat(c.invariants, c.convergedInvariants) {
		for i, one := range invariant.premises {
			all = append(all, &protocol.Premise{Invariant: invariant.Text, Subject: one.subject, HasExisted: p.existed[&invariant.premises[i]]})
		}
	}
	return all
}

// externalParts are the keys that `externalState` can have.
var externalParts = []string{"api", "dependency", "files", "postgres"}

// premisesIn returns those of a checked expression, each before those within it. It fails for a key that the external
// state cannot have.
func premisesIn(e ast.Expr) ([]premise, error) {
	f := &premiseFinder{}
	f.visit(e, scope{
		objectsVariable: {root: objectsVariable}, createdVariable: {root: createdVariable}, externalStateVariable: {root: externalStateVariable},
	})
	return f.premises, f.err
}

// scope has the value of each variable that has a known place.
type scope map[string]*place

// with returns a scope in which a variable has another place, or none.
func (s scope) with(variable string, at *place) scope {
	inner := scope{variable: at}
	for name, outer := range s {
		if name != variable {
			inner[name] = outer
		}
	}
	return inner
}

type premiseFinder struct {
	premises []premise
	err      error
}

// visit adds the premises of an expression, and returns the place of its value, or nil.
func (f *premiseFinder) visit(e ast.Expr, variables scope) *place {
	switch e.Kind() {
	case ast.IdentKind:
		return variables[e.AsIdent()]
	case ast.SelectKind:
		return f.addKey(f.visit(e.AsSelect().Operand(), variables), step{key: e.AsSelect().FieldName()})
	case ast.CallKind:
		return f.visitCall(e.AsCall(), variables)
	case ast.ComprehensionKind:
		return f.visitLoop(e.AsComprehension(), variables)
	case ast.ListKind:
		for _, element := range e.AsList().Elements() {
			f.visit(element, variables)
		}
	case ast.MapKind:
		for _, entry := range e.AsMap().Entries() {
			f.visit(entry.AsMapEntry().Key(), variables)
			f.visit(entry.AsMapEntry().Value(), variables)
		}
	}
	return nil
}

func (f *premiseFinder) visitCall(call ast.CallExpr, variables scope) *place {
	operands := call.Args()
	if call.IsMemberFunction() {
		operands = slices.Concat([]ast.Expr{call.Target()}, operands)
	}
	places := make([]*place, len(operands))
	for i, operand := range operands {
		places[i] = f.visit(operand, variables)
	}
	switch call.FunctionName() {
	case "orValue", "value", "dyn":
		return places[0]
	case operators.Index, operators.OptIndex, operators.OptSelect:
		if key, isText := textOf(operands[1]); isText {
			return f.addKey(places[0], step{key: key})
		}
		return places[0].then(step{isAny: true})
	case operators.Equals, operators.NotEquals:
		f.addKind(places[0], operands[1])
		f.addKind(places[1], operands[0])
	case operators.In:
		if key, isText := textOf(operands[0]); isText {
			f.addKey(places[1], step{key: key, mayBeItem: true})
		}
		for _, element := range operands[1].AsList().Elements() {
			f.addKind(places[0], element)
		}
	}
	return nil
}

// visitLoop handles the expansion of a macro such as all or filter.
func (f *premiseFinder) visitLoop(loop ast.ComprehensionExpr, variables scope) *place {
	source := f.visit(loop.IterRange(), variables)
	variables = variables.with(loop.AccuVar(), f.visit(loop.AccuInit(), variables))
	inner := variables.with(loop.IterVar(), source.then(step{isAny: true}))
	if loop.HasIterVar2() {
		inner = variables.with(loop.IterVar(), nil).with(loop.IterVar2(), source.then(step{isAny: true}))
	}
	f.visit(loop.LoopStep(), inner)
	f.visit(loop.Result(), variables)
	if isFilter(loop) {
		return source
	}
	return nil
}

// isFilter recognizes the step `CONDITION ? result + [item] : result`.
func isFilter(loop ast.ComprehensionExpr) bool {
	choice := loop.LoopStep().AsCall()
	if choice.FunctionName() != operators.Conditional || choice.Args()[1].AsCall().FunctionName() != operators.Add {
		return false
	}
	added := choice.Args()[1].AsCall().Args()[1].AsList().Elements()
	return len(added) == 1 && added[0].AsIdent() == loop.IterVar()
}

func textOf(e ast.Expr) (text string, isText bool) {
	if e.Kind() == ast.LiteralKind {
		text, isText = e.AsLiteral().Value().(string)
	}
	return text, isText
}

// addKey returns the place of a key within another, which may be nil. One in the external state is a premise.
func (f *premiseFinder) addKey(outer *place, key step) *place {
	at := outer.then(key)
	if at == nil || at.root != externalStateVariable {
		return at
	}
	if len(at.steps) == 1 && !slices.Contains(externalParts, key.key) {
		f.err = fmt.Errorf("%s has no key %s; its keys are %s", externalStateVariable, key.key, strings.Join(externalParts, ", "))
	}
	f.add(premise{at.String(), func(s State) bool { return isPresent(s.ExternalState(), at.steps) }})
	return at
}

// addKind adds a premise if the kind of a listed object is compared with a literal.
func (f *premiseFinder) addKind(compared *place, literal ast.Expr) {
	kind, isText := textOf(literal)
	if !isText || compared == nil || compared.root == externalStateVariable || !slices.Equal(compared.steps, []step{{isAny: true}, {key: "kind"}}) {
		return
	}
	hasKind := func(o *unstructured.Unstructured) bool { return o.GetKind() == kind }
	if compared.root == createdVariable {
		f.add(premise{"created " + kind, func(s State) bool { return slices.ContainsFunc(s.Created, hasKind) }})
	} else {
		f.add(premise{kind, func(s State) bool { return slices.ContainsFunc(s.Objects, hasKind) }})
	}
}

func (f *premiseFinder) add(one premise) {
	if !slices.ContainsFunc(f.premises, func(other premise) bool { return other.subject == one.subject }) {
		f.premises = append(f.premises, one)
	}
}
