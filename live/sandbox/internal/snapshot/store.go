// Package snapshot saves and restores the contents of etcd. Snapshots and objects are stored as
// content-addressed files, so any sandbox can restore a snapshot that another one took.
package snapshot

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/protocol"
)

// excluded lists the etcd prefixes that snapshots omit: Events, Leases and API server internals.
var excluded = []string{
	"events", "events.k8s.io", "coordination.k8s.io", "leases", "apiextensions.k8s.io", "apiregistration.k8s.io", "masterleases", "ranges",
	"flowschemas", "prioritylevelconfigurations", "servicecidrs", "ipaddresses",
}

// clearedOnRestore lists prefixes deleted before each run. An old Lease would block the new leader.
var clearedOnRestore = []string{"events", "events.k8s.io", "coordination.k8s.io", "leases"}

// Store saves and restores the state of one control plane. It is safe for concurrent use.
type Store struct {
	dir    string
	server *apiserver.Server

	mu      sync.Mutex
	objects map[string]*Object // by etcd key, as of the last Refresh
	version uint64
	saved   map[string]bool // files known to exist
}

// Object is the value of one etcd key.
type Object struct {
	revision int64
	version  uint64
	digest   string
	Parsed   *unstructured.Unstructured
}

// NewStore returns a store in dir, which other sandboxes may share. Only Refresh and Restore use s.
func NewStore(dir string, s *apiserver.Server) (*Store, error) {
	for _, name := range []string{"snapshots", "objects"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			return nil, err
		}
	}
	return &Store{dir: dir, server: s, objects: map[string]*Object{}, saved: map[string]bool{}}, nil
}

// Refresh reads etcd and returns the objects created or modified since the previous call.
func (w *Store) Refresh() (changed []*Object, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	found, err := w.server.Etcd.Get(context.Background(), apiserver.Prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	objects := make(map[string]*Object, len(found.Kvs))
	for _, kv := range found.Kvs {
		key := string(kv.Key)
		if isExcluded(key) {
			continue
		}
		if known := w.objects[key]; known != nil && known.revision == kv.ModRevision {
			objects[key] = known
			continue
		}
		o, err := w.read(kv)
		if err != nil {
			return nil, err
		}
		objects[key] = o
		changed = append(changed, o)
	}
	if len(changed) > 0 || len(objects) != len(w.objects) {
		w.version = w.server.Versions.Shown(uint64(found.Header.Revision), "")
	}
	w.objects = objects
	return changed, nil
}

func isExcluded(key string) bool {
	dir, _, _ := strings.Cut(strings.TrimLeft(strings.TrimPrefix(key, apiserver.Prefix), "/"), "/")
	for _, name := range excluded {
		if dir == name {
			return true
		}
	}
	return false
}

func (w *Store) read(kv *mvccpb.KeyValue) (*Object, error) {
	o := &Object{revision: kv.ModRevision, Parsed: &unstructured.Unstructured{}}
	if err := o.Parsed.UnmarshalJSON(kv.Value); err != nil {
		return nil, fmt.Errorf("invalid JSON at etcd key %s: %w", kv.Key, err)
	}
	o.version = w.server.Versions.Shown(uint64(kv.ModRevision), o.Parsed.GetUID())
	o.Parsed.SetResourceVersion(fmt.Sprint(o.version))
	var err error
	o.digest, err = w.put("objects", kv.Value)
	return o, err
}

// Objects returns the objects as of the last Refresh, in key order. Callers must not modify them.
func (w *Store) Objects() []*unstructured.Unstructured {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := make([]*unstructured.Unstructured, 0, len(w.objects))
	for _, key := range slices.Sorted(maps.Keys(w.objects)) {
		all = append(all, w.objects[key].Parsed)
	}
	return all
}

// Save stores a snapshot and returns its ID. It takes objects and versions from the last Refresh,
// and all other fields from state.
func (w *Store) Save(state *protocol.Snapshot) (string, error) {
	state = proto.CloneOf(state)
	protocol.Sanitize(state)
	w.mu.Lock()
	defer w.mu.Unlock()
	state.Version = w.version
	state.Objects, state.Versions = make(map[string]string, len(w.objects)), make(map[string]uint64, len(w.objects))
	for key, o := range w.objects {
		state.Objects[key], state.Versions[key] = o.digest, o.version
	}
	text, err := proto.MarshalOptions{Deterministic: true}.Marshal(state)
	if err != nil {
		return "", err
	}
	return w.put("snapshots", text)
}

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

// Restore resets etcd to a snapshot in one transaction, preserving resourceVersions. If change is
// not nil, it transforms each object's JSON.
func (w *Store) Restore(saved *protocol.Snapshot, change func([]byte) []byte) error {
	if _, err := w.Refresh(); err != nil {
		return err
	}
	if err := w.write(saved, change); err != nil {
		return err
	}
	_, err := w.Refresh()
	return err
}

func (w *Store) write(saved *protocol.Snapshot, change func([]byte) []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	operations := []clientv3.Op{}
	for _, dir := range clearedOnRestore {
		operations = append(operations, clientv3.OpDelete(apiserver.Prefix+dir+"/", clientv3.WithPrefix()))
	}
	for key := range w.objects {
		if _, ok := saved.Objects[key]; !ok {
			operations = append(operations, clientv3.OpDelete(key))
		}
	}
	versions := map[types.UID]uint64{}
	for key, digest := range saved.Objects {
		now := w.objects[key]
		if change == nil && now != nil && now.digest == digest && now.version == saved.Versions[key] {
			continue
		}
		text, err := w.Blob(digest)
		if err != nil {
			return err
		}
		if change != nil {
			text = change(text)
		}
		operations = append(operations, clientv3.OpPut(key, string(text)))
		versions[apiserver.UIDOf(text)] = saved.Versions[key]
	}
	done, err := w.server.Etcd.Txn(context.Background()).Then(operations...).Commit()
	if err != nil {
		return err
	}
	w.server.Versions.Restore(uint64(done.Header.Revision), saved.Version, versions)
	return nil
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
