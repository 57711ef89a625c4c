package sandbox

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"stopgap.dev/sandbox/internal/observe/election"
	"stopgap.dev/sandbox/internal/observe/facts"
	"stopgap.dev/sandbox/internal/protocol"
)

// These methods follow the controller's own Pods across restarts. See docs/internals/try.md#pods.

// enterOwnPods gives the controller the Pods of a restored state, or their successors.
func (s *sandbox) enterOwnPods(state *protocol.Snapshot, replacesPod bool) error {
	if replacesPod {
		state.OwnPods = nil
		state.PodReplacements++
		for _, next := range s.pods.Successors(state.PodReplacements, s.world.Now()) {
			if err := s.snapshots.ReplacePod(next.Replaces, next.Pod); err != nil {
				return fmt.Errorf("replacing the controller's Pod: %w", err)
			}
		}
	}
	s.snapshots.Aliases = s.pods.Aliases(state.PodReplacements)
	if s.pods.First() == nil {
		return nil
	}
	return s.network.NameHosts(s.pods.Names(state.PodReplacements))
}

// keptBy returns what the Pods of a replica would keep if their containers restarted now.
func (r *run) keptBy(replica int) []*protocol.OwnPod {
	latest := r.latest[replica]
	if latest == nil && replica == 0 {
		return r.state.OwnPods
	}
	if latest == nil {
		return nil
	}
	kept, err := latest.Kept()
	r.check(err)
	return kept
}

// saveOwnPods updates Snapshot.own_pods, and reports whether that has changed.
func (r *run) saveOwnPods() (haveChanged bool) {
	before := r.state.OwnPods
	r.state.OwnPods = r.keptBy(0)
	hasFiles := func(pod *protocol.OwnPod) bool { return pod.Files != "" }
	r.hasPodFiles = r.hasPodFiles || slices.ContainsFunc(r.state.OwnPods, hasFiles)
	return !slices.EqualFunc(before, r.state.OwnPods, func(a, b *protocol.OwnPod) bool { return proto.Equal(a, b) })
}

// fileChangesMax bounds the crash points for one file in one step, because a log or a heartbeat changes all the time.
const fileChangesMax = 3

// hasNewPodFiles reports whether the emptyDir volumes have changed in a way that deserves a crash point.
func (r *run) hasNewPodFiles() (isNew bool) {
	if r.latest[0] == nil {
		return false
	}
	paths, err := r.latest[0].ChangedFiles()
	r.check(err)
	for _, path := range paths {
		key := fmt.Sprint(r.state.StepsDone, " ", facts.Pattern(path))
		r.fileChanges[key]++
		isNew = isNew || r.fileChanges[key] <= fileChangesMax
	}
	return isNew
}

// lockKeys returns the value of Snapshot.locks.
func (r *run) lockKeys() []string {
	keys := r.journal.LockKeys()
	if len(r.lineage)+len(r.sandbox.companions.locks) == 0 {
		return keys
	}
	for key, o := range r.sandbox.snapshots.ByKey() {
		if r.lineage.IsMarker(o) || r.sandbox.companions.locks[election.KeyOf(o)] {
			keys = append(keys, key)
		}
	}
	return sortedSet(keys, nil)
}
