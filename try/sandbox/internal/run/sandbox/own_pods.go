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

// replacePods gives the killed controller new Pods. That is no write of the run.
func (r *run) replacePods() error {
	s := r.sandbox
	clear(r.latest)
	r.state.OwnPods = nil
	r.state.PodReplacements++
	for _, next := range s.pods.Successors(r.state.PodReplacements, r.Now()) {
		if err := s.snapshots.ReplacePod(next.Replaces, next.Pod); err != nil {
			return fmt.Errorf("replacing the controller's Pod: %w", err)
		}
	}
	r.journal.Skip(s.snapshots.ByKey())
	r.lineage = s.pods.Lineage(r.state.PodReplacements)
	return s.nameOwnPods(r.state.PodReplacements)
}

// nameOwnPods sets the host names and the aliases after a number of replacements.
func (s *sandbox) nameOwnPods(replacements uint32) error {
	s.snapshots.Aliases = s.pods.Aliases(replacements)
	if s.pods.First() == nil {
		return nil
	}
	return s.network.NameHosts(s.pods.Names(replacements))
}

// saveOwnPods updates Snapshot.own_pods, and reports whether that has changed.
func (r *run) saveOwnPods() (haveChanged bool) {
	if r.latest[0] == nil {
		return false
	}
	before := r.state.OwnPods
	kept, err := r.latest[0].Kept()
	r.check(err)
	r.state.OwnPods = kept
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
