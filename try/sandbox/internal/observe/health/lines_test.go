package health

import (
	"regexp"
	"regexp/syntax"
	"testing"
)

// examplesOf returns a short text for each choice among the alternatives of an expression.
func examplesOf(r *syntax.Regexp) (all []string) {
	switch r.Op {
	case syntax.OpLiteral:
		return []string{string(r.Rune)}
	case syntax.OpCharClass:
		return []string{string(r.Rune[0])}
	case syntax.OpAlternate, syntax.OpCapture, syntax.OpPlus:
		for _, part := range r.Sub {
			all = append(all, examplesOf(part)...)
		}
		return all
	case syntax.OpConcat:
		all = []string{""}
		for _, part := range r.Sub {
			var longer []string
			for _, start := range all {
				for _, end := range examplesOf(part) {
					longer = append(longer, start+end)
				}
			}
			all = longer
		}
		return all
	}
	return []string{""}
}

func TestEachAlarmingLinePassesTheFilter(t *testing.T) {
	for _, pattern := range []*regexp.Regexp{panicLine, errorLevel, failedWatchMessage} {
		parsed, _ := syntax.Parse(pattern.String(), syntax.Perl)
		for _, line := range examplesOf(parsed.Simplify()) {
			if !pattern.MatchString(line) {
				t.Errorf("%v matches its example %q: got false, want true", pattern, line)
			}
			if !mayBeAlarming(line) {
				t.Errorf("mayBeAlarming(%q): got false, want true", line)
			}
		}
	}
}
