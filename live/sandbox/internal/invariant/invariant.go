package main

import (
	"regexp"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/common/types"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/apiserver/pkg/cel/environment"
)

// rule is what the user says of every world, in the language that Kubernetes validates with. "KIND: EXPRESSION" has to hold for
// each `object` of that kind, an expression alone for the list `objects`.
type rule struct {
	text    string
	kind    string
	program cel.Program
}

var ruleForm = regexp.MustCompile(`^([A-Z]\w*): (.+)$`)

func compileRules(texts []string) ([]*rule, error) {
	rules := []*rule{}
	for _, text := range texts {
		r := &rule{text: text}
		expression := text
		if parts := ruleForm.FindStringSubmatch(text); parts != nil {
			r.kind, expression = parts[1], parts[2]
		}
		if err := r.compile(expression); err != nil {
			return nil, inputError("the rule %q cannot be read: %v", text, err)
		}
		rules = append(rules, r)
	}
	return rules, nil
}

func (r *rule) compile(expression string) error {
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
		return inputError("it has to be true or false, not a %s", checked.OutputType())
	}
	r.program, err = env.Program(checked)
	return err
}

// judge tells for each rule whether it holds, and the first object that breaks it.
func (r *rule) judge(objects []*unstructured.Unstructured) judged {
	verdict := judged{Rule: r.text, Holds: true}
	all := make([]any, 0, len(objects))
	for _, o := range objects {
		all = append(all, o.Object)
	}
	if r.kind == "" {
		verdict.Holds, verdict.Why = r.holds(map[string]any{"objects": all, "object": nil})
		return verdict
	}
	for _, o := range objects {
		if o.GetKind() != r.kind {
			continue
		}
		if holds, why := r.holds(map[string]any{"objects": all, "object": o.Object}); !holds {
			verdict.Holds, verdict.Object, verdict.Why = false, nameOf(o), why
			return verdict
		}
	}
	return verdict
}

func (r *rule) holds(variables map[string]any) (bool, string) {
	value, _, err := r.program.Eval(variables)
	if err != nil {
		return false, err.Error() // a field that is not there, mostly: has(object.status.phase) asks for it
	}
	return value == types.True, ""
}

// broken are the rules that do not hold in the world as it is.
func (s *sandbox) broken() []judged {
	all := []judged{}
	for _, r := range s.rules {
		if verdict := r.judge(s.worlds.all()); !verdict.Holds {
			all = append(all, verdict)
		}
	}
	return all
}

func (s *sandbox) judge(q *judgeRequest) error {
	objects, err := s.worlds.objectsOf(q.World)
	if err != nil {
		return err
	}
	verdicts := []judged{}
	for _, r := range s.rules {
		verdicts = append(verdicts, r.judge(objects))
	}
	s.answers.say("judged", verdicts)
	return nil
}
