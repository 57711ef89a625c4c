package storage

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// Reset replaces the contents and the revision, which may decrease, and discards the history. Open
// watches receive the difference. Only Key, Value and ModRevision of the entries are used.
func (s *Store) Reset(contents Contents, revision int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for w := range s.watchers {
		w.start = 0
	}
	s.replace(contents, revision)
	s.oldest, s.history = revision, nil
}

// Skip raises the revision by n without any change.
func (s *Store) Skip(n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.revision += n
}

// replace writes the changed entries in the order of their revisions, and then deletes the others.
func (s *Store) replace(contents Contents, revision int64) {
	var written, removed []*mvccpb.KeyValue
	for key, entry := range contents {
		if !Equal(s.contents[key], entry) {
			written = append(written, entry)
		}
	}
	for key, entry := range s.contents {
		if contents[key] == nil {
			removed = append(removed, entry)
		}
	}
	slices.SortFunc(written, byRevision)
	slices.SortFunc(removed, byRevision)
	first := int64(1)
	s.revision = revision
	clamp := func(r int64) int64 { return min(max(r, first), revision) }
	for _, entry := range written {
		if old := s.contents[string(entry.Key)]; old != nil && !isUpdate(old, entry) {
			s.remove(old, clamp(entry.ModRevision-1))
		}
		first = clamp(entry.ModRevision) // internal entries come last
		s.put(withValue(entry, entry.Value), first)
	}
	for _, entry := range removed {
		s.remove(entry, revision)
	}
}

// withValue returns a shallow copy of entry that has the given value.
func withValue(entry *mvccpb.KeyValue, value []byte) *mvccpb.KeyValue {
	return &mvccpb.KeyValue{
		Key: entry.Key, Value: value, Lease: entry.Lease,
		CreateRevision: entry.CreateRevision, ModRevision: entry.ModRevision, Version: entry.Version,
	}
}

// Equal reports whether two entries, which may be nil, have the same value and revision.
func Equal(a, b *mvccpb.KeyValue) bool {
	if a == b || a == nil || b == nil {
		return a == b
	}
	return a.ModRevision == b.ModRevision && bytes.Equal(a.Value, b.Value)
}

func byRevision(a, b *mvccpb.KeyValue) int {
	return cmp.Or(cmp.Compare(a.ModRevision, b.ModRevision), bytes.Compare(a.Key, b.Key))
}

// isUpdate reports whether a watch may show the change as a modification. An informer does not
// notify its handlers of one that keeps the resourceVersion.
func isUpdate(old, entry *mvccpb.KeyValue) bool {
	return old.ModRevision != entry.ModRevision && uidOf(old) == uidOf(entry)
}

// uidOf returns the UID of a stored Kubernetes object, or "" for any other value.
func uidOf(entry *mvccpb.KeyValue) string {
	var object struct{ Metadata struct{ UID string } }
	json.Unmarshal(entry.Value, &object)
	return object.Metadata.UID
}
