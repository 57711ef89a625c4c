package invariant

import (
	"regexp"
	"slices"
	"strconv"
)

// place is a part of a variable that an expression reads, such as externalState.api["/users"][*].name.
type place struct {
	root  string // the variable
	steps []step
}

// step leads from a map or a list to its members.
type step struct {
	key       string
	isAny     bool // all members, whatever their keys
	mayBeItem bool // of `KEY in VALUE`, which for a list asks about no key
}

// then returns the place after a further step, or nil if p is nil.
func (p *place) then(next step) *place {
	if p == nil {
		return nil
	}
	return &place{p.root, append(slices.Clip(p.steps), next)}
}

var identifier = regexp.MustCompile(`^[A-Za-z_]\w*$`)

func (p *place) String() string {
	text := p.root
	for _, one := range p.steps {
		switch {
		case one.isAny:
			text += "[*]"
		case identifier.MatchString(one.key):
			text += "." + one.key
		default:
			text += "[" + strconv.Quote(one.key) + "]"
		}
	}
	return text
}

// isPresent reports whether the steps lead to anything within a value.
func isPresent(value any, steps []step) bool {
	if len(steps) == 0 {
		return true
	}
	next := steps[0]
	hasRest := func(member any) bool { return isPresent(member, steps[1:]) }
	switch value := value.(type) {
	case []any:
		return next.mayBeItem || next.isAny && slices.ContainsFunc(value, hasRest)
	case map[string]any:
		for key, member := range value {
			if (next.isAny || key == next.key) && hasRest(member) {
				return true
			}
		}
	}
	return false
}
