// Package storage is an in-memory key-value store that serves the part of etcd's v3 API that
// kube-apiserver uses.
//
// It differs from etcd in two ways that the sandbox depends on. Its contents and revision can be
// replaced, so restored objects keep their resourceVersions. And a watch from a past revision is
// served at once; etcd does that on a 100 ms timer, during which a waiting controller looks idle.
// Leases never expire, which only affects Events.
package storage

import (
	"bytes"
	"maps"
	"slices"
	"sync"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// Contents maps keys to entries. Entries are immutable, so equal pointers mean no change.
type Contents map[string]*mvccpb.KeyValue

// Store holds the keys and their history since the last Reset. It is safe for concurrent use.
type Store struct {
	mu         sync.Mutex
	contents   Contents
	revision   int64
	oldest     int64    // the earliest revision that can be read
	history    []Change // the changes after oldest, in order
	readOnly   bool
	leases     int64                       // the number granted
	isInternal func(*mvccpb.KeyValue) bool // may be nil
	internal   int64                       // the number of revisions given to internal entries

	watchers      map[*watcher]bool // the open ones
	logs          map[keyRange]*resumeLog
	watchActivity int64
}

// Change is one event in the history. That of an internal entry has the revision of the next write.
type Change struct {
	Revision int64
	Event    *mvccpb.Event
}

// FirstInternalRevision is higher than any revision that the store reaches.
const FirstInternalRevision = 1 << 40

// New returns an empty store.
func New() *Store {
	return &Store{contents: Contents{}, revision: 1, watchers: map[*watcher]bool{}, logs: map[keyRange]*resumeLog{}}
}

// Revision returns the current revision, which lists report as their resourceVersion.
func (s *Store) Revision() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.revision
}

// Contents returns a copy of the current contents, and their revision.
func (s *Store) Contents() (Contents, int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.contents), s.revision
}

// ChangesAfter returns the current entry, or nil, of each key written after a revision, and the
// current revision. It omits changes up to and including the last Reset.
func (s *Store) ChangesAfter(revision int64) (Contents, int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	changed := Contents{}
	for _, c := range s.after(revision) {
		key := string(c.Event.Kv.Key)
		changed[key] = s.contents[key]
	}
	return changed, s.revision
}

// History returns the changes since the last Reset, and the revision of that. Later calls return an
// extension of the same sequence.
func (s *Store) History() (changes []Change, oldest int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clip(s.history), s.oldest
}

// Get returns a key's entry, or nil.
func (s *Store) Get(key string) *mvccpb.KeyValue {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.contents[key]
}

// Write stores a value, or deletes the key if value is nil, as a client would. It returns the
// revision of the change.
func (s *Store) Write(key string, value []byte) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.write(&mvccpb.KeyValue{Key: []byte(key), Value: value})
}

func (s *Store) write(entry *mvccpb.KeyValue) int64 {
	subject := entry
	if entry.Value == nil {
		subject = s.contents[string(entry.Key)]
		if subject == nil {
			return s.revision
		}
	}
	position := s.revision + 1
	if s.isInternal != nil && s.isInternal(subject) {
		entry.ModRevision = s.nextInternal()
	} else {
		s.revision, entry.ModRevision = position, position
	}
	if entry.Value == nil {
		s.remove(subject, position)
	} else {
		s.put(entry, position)
	}
	return entry.ModRevision
}

// SetInternal selects the entries whose changes do not use up a revision. A server that writes them in
// the background then cannot shift the resourceVersions of other objects.
func (s *Store) SetInternal(isInternal func(*mvccpb.KeyValue) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isInternal = isInternal
}

// InternalRevision returns a revision for an internal entry that no other has had.
func (s *Store) InternalRevision() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.nextInternal()
}

func (s *Store) nextInternal() int64 {
	s.internal++
	return FirstInternalRevision + s.internal
}

// SetReadOnly makes clients' writes fail, or permits them again.
func (s *Store) SetReadOnly(readOnly bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readOnly = readOnly
}

func (s *Store) after(revision int64) []Change {
	first := len(s.history)
	for first > 0 && s.history[first-1].Revision > revision {
		first--
	}
	return s.history[first:]
}

// contentsAt undoes the changes after a revision. The caller must not modify the result.
func (s *Store) contentsAt(revision int64) Contents {
	if revision == s.revision {
		return s.contents
	}
	contents := maps.Clone(s.contents)
	for _, c := range slices.Backward(s.after(revision)) {
		if key := string(c.Event.Kv.Key); c.Event.PrevKv == nil {
			delete(contents, key)
		} else {
			contents[key] = c.Event.PrevKv
		}
	}
	return contents
}

// put stores an entry, which it changes and keeps. kube-apiserver takes an event for a creation if its
// two revisions are equal, and otherwise requires the previous entry.
func (s *Store) put(entry *mvccpb.KeyValue, revision int64) {
	previous := s.contents[string(entry.Key)]
	entry.CreateRevision, entry.Version = entry.ModRevision, 1
	if previous != nil {
		entry.CreateRevision = min(previous.CreateRevision, entry.ModRevision-1)
		entry.Version = previous.Version + 1
	}
	s.contents[string(entry.Key)] = entry
	s.publish(Change{revision, &mvccpb.Event{Type: mvccpb.PUT, Kv: entry, PrevKv: previous}})
}

func (s *Store) remove(entry *mvccpb.KeyValue, revision int64) {
	delete(s.contents, string(entry.Key))
	tombstone := &mvccpb.KeyValue{Key: entry.Key, ModRevision: revision}
	s.publish(Change{revision, &mvccpb.Event{Type: mvccpb.DELETE, Kv: tombstone, PrevKv: entry}})
}

func (s *Store) publish(c Change) {
	s.history = append(s.history, c)
	s.logEvent(c.Event)
	for w := range s.watchers {
		if c.Revision >= w.start {
			s.deliver(w, c.Event)
		}
	}
}

// keyRange is one key if end is empty, and otherwise the interval [key, end).
type keyRange struct{ key, end string }

func (r keyRange) contains(key string) bool {
	if r.end == "" {
		return key == r.key
	}
	return key >= r.key && (key < r.end || r.end == "\x00")
}

// within returns the entries in a range, in key order.
func (c Contents) within(r keyRange) (entries []*mvccpb.KeyValue) {
	if r.end == "" {
		if entry := c[r.key]; entry != nil {
			entries = append(entries, entry)
		}
		return entries
	}
	for key, entry := range c {
		if r.contains(key) {
			entries = append(entries, entry)
		}
	}
	slices.SortFunc(entries, func(a, b *mvccpb.KeyValue) int { return bytes.Compare(a.Key, b.Key) })
	return entries
}
