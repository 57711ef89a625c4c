package journal

import (
	"maps"
	"slices"

	"stopgap.dev/sandbox/internal/observe/convergence"
	"stopgap.dev/sandbox/internal/protocol"
)

// repeatsAtTimeout is the length from which a loop explains why a run has timed out. A slow controller
// runs out of real time before it reaches repeatsInHotLoop.
const repeatsAtTimeout = 50

// loops holds the controller's writes since the last clock jump, by operation.
type loops map[string]*loop

type loop struct {
	last    *protocol.WriteRecord
	count   int
	changes map[string]int // by path
}

func (all loops) add(w *protocol.WriteRecord, changes []convergence.Change) {
	if w.By != protocol.WriteRecord_CONTROLLER || w.Verb == "exec" { // commands differ
		return
	}
	operation := OperationOf(w)
	if all[operation] == nil {
		all[operation] = &loop{changes: map[string]int{}}
	}
	l := all[operation]
	l.last = w
	l.count++
	for _, c := range changes {
		if c.Path != "" {
			l.changes[c.Path]++
		}
	}
}

// HotLoop returns the write that the controller has repeated most since the last clock jump, or nil if
// none is frequent enough to explain a timeout.
func (j *Journal) HotLoop() *protocol.HotLoop {
	var longest *loop
	for _, operation := range slices.Sorted(maps.Keys(j.loops)) {
		if l := j.loops[operation]; longest == nil || l.count > longest.count {
			longest = l
		}
	}
	if longest == nil || longest.count < repeatsAtTimeout {
		return nil
	}
	hot := &protocol.HotLoop{Write: longest.last, Count: uint32(longest.count)}
	for _, path := range slices.Sorted(maps.Keys(longest.changes)) {
		if 2*longest.changes[path] >= longest.count {
			hot.Paths = append(hot.Paths, path)
		}
	}
	return hot
}
