package snapshot

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/protocol"
)

// creation is an object that is newer than the initial snapshot. Each snapshot lists them.
type creation struct {
	last   *Object // its current state, or the last one that was stored
	isGone bool
}

// TrackCreations sets whether the objects that appear from now on count for Created.
func (w *Store) TrackCreations(isOn bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.tracksCreations = isOn
}

// Created returns the last state of each object that has appeared under TrackCreations, oldest first. It includes
// the deleted ones. Callers must not modify them.
func (w *Store) Created() (all []*unstructured.Unstructured) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, one := range w.created {
		all = append(all, one.last.Parsed)
	}
	return all
}

// noteChange follows the value of one key. before may be hidden, and either one may be nil.
func (w *Store) noteChange(before, after *Object) {
	if !w.tracksCreations {
		return
	}
	isSame := before != nil && after != nil && before.Parsed.GetUID() == after.Parsed.GetUID()
	if i := slices.IndexFunc(w.created, func(one creation) bool { return one.last == before }); i >= 0 {
		if isSame {
			w.created[i].last = after
		} else {
			w.created[i].isGone = true
		}
	}
	if after != nil && !isSame {
		w.created = append(w.created, creation{last: after})
	}
}

// forgetCreation is for an object that becomes hidden.
func (w *Store) forgetCreation(o *Object) {
	w.created = slices.DeleteFunc(w.created, func(one creation) bool { return one.last == o })
}

// encodeCreated returns the value of Snapshot.created.
func (w *Store) encodeCreated() (all []*protocol.CreatedObject) {
	for _, one := range w.created {
		entry := &protocol.CreatedObject{Key: one.last.Key}
		if one.isGone {
			entry.Digest, entry.Version = one.last.digest, one.last.version()
		}
		all = append(all, entry)
	}
	return all
}
