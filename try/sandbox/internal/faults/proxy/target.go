package proxy

import (
	"cmp"
	"strings"

	"stopgap.dev/sandbox/internal/protocol"
)

// target finds the write that a WriteTarget identifies. Without a WriteTarget it matches nothing.
type target struct {
	*protocol.WriteTarget
	seen uint32 // matching writes that changed the state, or would have
}

// matches compares everything except the occurrence. The record must describe the request, so that
// a generated name is not yet known.
func (t *target) matches(w *protocol.WriteRecord) bool {
	if t.WriteTarget == nil || t.Step != w.Step {
		return false
	}
	isSameOperation := t.Verb == w.Verb && t.Group == w.Group && t.Kind == w.Kind && t.Subresource == w.Subresource
	return isSameOperation && MatchesPattern(t.Namespace, w.Namespace) && MatchesPattern(t.Name, cmp.Or(w.Name, w.GenerateName))
}

// isNext reports whether the next matching write that changes the state is the target.
func (t *target) isNext() bool { return t.seen+1 == max(1, t.GetOccurrence()) }

// count counts a matching write that changes the state, and reports whether it is the target.
func (t *target) count() bool {
	isTarget := t.isNext()
	t.seen++
	return isTarget
}

// MatchesPattern reports whether text matches a pattern in which "*" stands for any text.
func MatchesPattern(pattern, text string) bool {
	prefix, rest, hasWildcard := strings.Cut(pattern, "*")
	if !hasWildcard {
		return pattern == text
	}
	text, ok := strings.CutPrefix(text, prefix)
	for i := 0; ok && i <= len(text); i++ {
		if MatchesPattern(rest, text[i:]) {
			return true
		}
	}
	return false
}
