package snapshot

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/observe/facts"
	"stopgap.dev/sandbox/internal/protocol"
)

// put stores text under its digest. Another sandbox may write the same file concurrently.
func (w *Store) put(kind string, text []byte) (string, error) {
	sum := sha256.Sum256(text)
	name := hex.EncodeToString(sum[:16])
	return name, w.putOnce(kind, name, func() ([]byte, error) { return text, nil })
}

func (w *Store) putOnce(kind, name string, content func() ([]byte, error)) error {
	path := filepath.Join(w.dir, kind, name)
	if w.saved[path] {
		return nil
	}
	if _, err := os.Stat(path); err != nil {
		text, err := content()
		if err == nil {
			err = writeAtomically(path, text)
		}
		if err != nil {
			return err
		}
	}
	w.saved[path] = true
	return nil
}

// saveFacts stores the protocol.Facts of the visible objects, of the created ones and of the external state.
func (w *Store) saveFacts(state *protocol.Snapshot) error {
	period := facts.Period{From: w.Start, To: time.UnixMilli(state.TimeMs)}
	all := slices.Collect(maps.Values(w.objects))
	for _, one := range w.created {
		all = append(all, one.last)
	}
	for _, o := range all {
		if o.hasFacts {
			continue
		}
		if err := w.putOnce("facts", o.digest, func() ([]byte, error) { return w.encodeFacts(facts.OfObject(o.Parsed, w.crds(), period)) }); err != nil {
			return err
		}
		o.hasFacts = true
	}
	if state.External == "" {
		return nil
	}
	return w.putOnce("facts", state.External, func() ([]byte, error) {
		dump, err := w.Blob(state.External)
		if err != nil {
			return nil, err
		}
		return w.encodeFacts(facts.OfExternal(dump, period))
	})
}

func (w *Store) crds() (all []*unstructured.Unstructured) {
	for _, set := range []objectSet{w.objects, w.hidden} {
		for _, o := range set {
			if o.Parsed.Object["kind"] == "CustomResourceDefinition" {
				all = append(all, o.Parsed)
			}
		}
	}
	return all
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
	if err := (proto.UnmarshalOptions{Merge: true}).Unmarshal(text, saved); err != nil {
		return nil, fmt.Errorf("decoding the snapshot %s: %w", name, err)
	}
	return saved, nil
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
			return nil, fmt.Errorf("reading the saved object %s: %w", key, err)
		}
		o := &unstructured.Unstructured{}
		if err := o.UnmarshalJSON(text); err != nil {
			return nil, fmt.Errorf("decoding the saved object %s: %w", key, err)
		}
		all = append(all, o)
	}
	return all, nil
}
