package actions

import (
	"cmp"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// target finds the write that a WriteTarget identifies. It must count as try/state/targets.cc does. Without a
// WriteTarget it matches nothing.
type target struct {
	*protocol.WriteTarget
	seen uint32 // the matching changes since the controller's latest start

	found  *protocol.WriteRecord // nil until it is recorded; with the occurrence 0, the latest match
	writes uint32                // of the run, up to and including that
}

// matches compares everything except the occurrence. A request has only the prefix of a generated name.
func (t *target) matches(w *protocol.WriteRecord) bool {
	if t.WriteTarget == nil || t.By != w.By || t.Step != w.Step {
		return false
	}
	isSameOperation := t.Verb == w.Verb && t.Group == w.Group && t.Kind == w.Kind && t.Subresource == w.Subresource
	return isSameOperation && proxy.MatchesPattern(t.Namespace, w.Namespace) && proxy.MatchesPattern(t.Name, cmp.Or(w.Name, w.GenerateName))
}

// is reports whether a write that is not counted yet is the target. It calls changes only if that decides.
func (t *target) is(w *protocol.WriteRecord, changes func() bool) bool {
	return t.matches(w) && (t.Occurrence == 0 || t.seen+1 == t.Occurrence && changes())
}

// count takes each recorded write, and the number of the run's writes with it.
func (t *target) count(w *protocol.WriteRecord, writes uint32) {
	if t.is(w, w.GetChanged) {
		t.found, t.writes = w, writes
	}
	if w.Changed && t.matches(w) {
		t.seen++
	}
}

// hasPassed reports whether the write has occurred since the latest start, so that it cannot come again before the next.
func (t *target) hasPassed() bool { return t.GetOccurrence() > 0 && t.seen >= t.Occurrence }
