package snapshot

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/protocol"
)

// put stores text under its digest. Another sandbox may write the same file concurrently.
func (w *Store) put(kind string, text []byte) (string, error) {
	sum := sha256.Sum256(text)
	name := hex.EncodeToString(sum[:16])
	path := filepath.Join(w.dir, kind, name)
	if w.saved[path] {
		return name, nil
	}
	if _, err := os.Stat(path); err != nil {
		if err := writeAtomically(path, text); err != nil {
			return "", err
		}
	}
	w.saved[path] = true
	return name, nil
}

// writeAtomically renames a temporary file into place. Its name is random because PIDs are not
// unique across sandboxes.
func writeAtomically(path string, text []byte) error {
	part, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	_, err = part.Write(text)
	if err = errors.Join(err, part.Close()); err == nil {
		err = os.Rename(part.Name(), path)
	}
	if err != nil {
		os.Remove(part.Name())
	}
	return err
}

// SaveBlob stores arbitrary bytes and returns their digest.
func (w *Store) SaveBlob(text []byte) (string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.put("objects", text)
}

// Blob returns the bytes with the given digest.
func (w *Store) Blob(digest string) ([]byte, error) {
	return os.ReadFile(filepath.Join(w.dir, "objects", digest))
}

// Load reads the snapshot with the given ID. Its Logs map is never nil.
func (w *Store) Load(name string) (*protocol.Snapshot, error) {
	text, err := os.ReadFile(filepath.Join(w.dir, "snapshots", name))
	if err != nil {
		return nil, protocol.InputErrorf("unknown snapshot %s", name)
	}
	saved := &protocol.Snapshot{Logs: map[string]string{}}
	return saved, proto.UnmarshalOptions{Merge: true}.Unmarshal(text, saved)
}

// ObjectsOf returns the objects of a stored snapshot in key order, without restoring it.
func (w *Store) ObjectsOf(name string) ([]*unstructured.Unstructured, error) {
	saved, err := w.Load(name)
	if err != nil {
		return nil, err
	}
	all := []*unstructured.Unstructured{}
	for _, key := range slices.Sorted(maps.Keys(saved.Objects)) {
		text, err := w.Blob(saved.Objects[key])
		if err != nil {
			return nil, err
		}
		o := &unstructured.Unstructured{}
		if err := o.UnmarshalJSON(text); err != nil {
			return nil, err
		}
		all = append(all, o)
	}
	return all, nil
}
