package apiserver

import (
	"maps"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"stopgap.dev/sandbox/internal/cluster/storage"
)

// IsAllocator reports whether a key holds the bitmap of allocated node ports or Service addresses.
// Restoring does not preserve its revision, which no client can see.
func IsAllocator(key string) bool { return ResourceOfKey(key) == "ranges" }

// Restore replaces the stored state and discards its history. It returns once the server's caches
// reflect the new state. No client may be active.
func (s *Server) Restore(contents storage.Contents, revision int64) error {
	// While its informers disagree, the server's own controllers would repair the new state, for
	// example by deleting the IPAddress of a Service that they have not seen yet.
	s.Storage.SetReadOnly(true)
	defer s.Storage.SetReadOnly(false)
	before, _ := s.Storage.Contents()
	contents = maps.Clone(contents)
	s.synced.Store(0)
	for key, entry := range contents {
		if IsAllocator(key) { // it is reloaded only if its revision differs from the last one seen
			contents[key] = &mvccpb.KeyValue{Key: entry.Key, Value: entry.Value, ModRevision: s.Storage.InternalRevision()}
		}
	}
	if err := s.evictOwnWrites(); err != nil {
		return err
	}
	s.Storage.Reset(contents, revision)
	return s.syncSince(before)
}

// syncSince is like Sync, but also waits for admission policies that were rewritten since before.
func (s *Server) syncSince(before storage.Contents) error {
	if err := s.Sync(); err != nil {
		return err
	}
	after, _ := s.Storage.Contents()
	for _, contents := range []storage.Contents{before, after} {
		for key := range contents {
			if before[key] != after[key] && slices.Contains(policyResources, ResourceOfKey(key)) {
				time.Sleep(policyRefresh)
				return s.Sync()
			}
		}
	}
	return nil
}
