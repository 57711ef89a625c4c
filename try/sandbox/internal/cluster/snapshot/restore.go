package snapshot

import (
	"fmt"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"stopgap.dev/sandbox/internal/cluster/storage"
	"stopgap.dev/sandbox/internal/protocol"
)

// Restore resets the API server to a snapshot, with its UIDs and resourceVersions. It returns once
// admission, authorization and discovery reflect it. No client of the server may be active. Created is
// then empty.
func (w *Store) Restore(saved *protocol.Snapshot) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	objects, err := w.loadSet(saved, w.objects)
	if err != nil {
		return err
	}
	hidden, err := w.loadHidden(saved.Hidden)
	if err != nil {
		return err
	}
	contents := make(storage.Contents, len(objects)+len(hidden))
	for _, set := range []objectSet{objects, hidden} {
		for key, o := range set {
			contents[key] = o.entry
		}
	}
	if err := w.server.Restore(contents, int64(saved.Version)); err != nil {
		return fmt.Errorf("restoring a snapshot: %w", err)
	}
	w.objects = objects
	w.hidden = hidden
	w.created = nil
	w.hiddenID = saved.Hidden
	w.encoded, w.sorted = nil, nil
	w.version, w.revision = saved.Version, int64(saved.Version)
	return nil
}

func (w *Store) loadHidden(id string) (objectSet, error) {
	if id == w.hiddenID {
		return w.hidden, nil
	}
	saved, err := w.Load(id)
	if err != nil {
		return nil, err
	}
	return w.loadSet(saved, w.hidden)
}

// loadSet returns a snapshot's objects. It reads only those that are not in known.
func (w *Store) loadSet(saved *protocol.Snapshot, known objectSet) (objectSet, error) {
	set := make(objectSet, len(saved.Objects))
	for key, digest := range saved.Objects {
		if o := known[key]; o != nil && o.digest == digest && o.version() == saved.Versions[key] {
			set[key] = o
			continue
		}
		o, err := w.loadObject(key, digest, saved.Versions[key])
		if err != nil {
			return nil, err
		}
		set[key] = o
	}
	return set, nil
}

func (w *Store) loadObject(key, digest string, version uint64) (*Object, error) {
	text, err := w.Blob(digest)
	if err != nil {
		return nil, fmt.Errorf("reading the saved object %s: %w", key, err)
	}
	return parse(&mvccpb.KeyValue{Key: []byte(key), Value: text, ModRevision: int64(version)}, digest)
}
