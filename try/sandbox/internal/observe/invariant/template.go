package invariant

import (
	"encoding/json"
	"fmt"
	"regexp"

	"cel.dev/cel-go/cel"
)

// placeholder matches a whole JSON string of the form "${cel: EXPRESSION}", and the byte before it.
var placeholder = regexp.MustCompile(`[:,\[]"\$\{cel:(?:[^"\\]|\\.)*\}"`)

// Template is a JSON document with strings that are computed from the state, such as a UID.
type Template struct {
	document    []byte
	expressions map[string]*Invariant // by match of placeholder
}

// NewTemplate compiles the placeholders in a compact JSON document. It returns nil if there are none.
func NewTemplate(document []byte) (*Template, error) {
	t := &Template{document, map[string]*Invariant{}}
	for _, match := range placeholder.FindAll(document, -1) {
		r := &Invariant{}
		if err := json.Unmarshal(match[1:], &r.Text); err != nil {
			return nil, err
		}
		if err := r.compile(r.Text[len("${cel:"):len(r.Text)-1], cel.StringType, "string"); err != nil {
			return nil, fmt.Errorf("invalid %s: %w", r.Text, err)
		}
		if r.readsCreated() {
			return nil, fmt.Errorf("invalid %s: a step cannot read `created`; use `objects`", r.Text)
		}
		t.expressions[string(match)] = r
	}
	if len(t.expressions) == 0 {
		return nil, nil
	}
	return t, nil
}

// Quote returns a document whose template expands to the given one, even if that has placeholders.
func Quote(document []byte) []byte {
	return placeholder.ReplaceAllFunc(document, func(match []byte) []byte {
		text, _ := json.Marshal("${cel: " + string(match[1:]) + "}") // a JSON string is also one in CEL
		return append([]byte{match[0]}, text...)
	})
}

// Expand returns the document for a state. It fails if an expression does not yield a string.
func (t *Template) Expand(s State) (document []byte, failure error) {
	variables := s.variables()
	document = placeholder.ReplaceAllFunc(t.document, func(match []byte) []byte {
		r := t.expressions[string(match)]
		value, _, err := r.program.Eval(variables)
		if err == nil && value.Type() != cel.StringType {
			err = fmt.Errorf("expected a string, got %s", value.Type().TypeName())
		}
		if err != nil {
			failure = fmt.Errorf("%s: %w", r.Text, err)
			return nil
		}
		text, _ := json.Marshal(value.Value())
		return append([]byte{match[0]}, text...)
	})
	return document, failure
}
