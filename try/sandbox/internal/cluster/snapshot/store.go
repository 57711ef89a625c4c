// Package snapshot saves and restores the API server's storage. Snapshots and objects are stored as
// content-addressed files, so any sandbox can restore a snapshot that another one took.
//
// Objects that no writer is responsible for are hidden: they are restored like all others, but
// listed in a separate file that many snapshots share. Events are not saved.
package snapshot

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/storage"
	"stopgap.dev/sandbox/internal/protocol"
)

// Store saves and restores the state of one control plane. It is safe for concurrent use.
type Store struct {
	Start time.Time // of the first run
	// Aliases, if not nil, rewrites the texts that the oracles compare. Facts are stored once for each digest, so
	// it must be set whenever an object may contain one of its texts.
	Aliases *strings.Replacer

	dir    string
	server *apiserver.Server

	mu       sync.Mutex
	objects  objectSet
	hidden   objectSet
	hiddenID string          // the file that lists hidden; empty if it is not saved yet
	revision int64           // the storage revision that objects and hidden reflect
	version  uint64          // the revision at which objects last changed
	encoded  []byte          // objects in the form of a Snapshot; nil if they have changed
	saved    map[string]bool // files known to exist

	sorted []*unstructured.Unstructured // objects in key order; nil if they have changed

	tracksCreations bool
	created         []creation
}

// Object is the value of one storage key. It does not change.
type Object struct {
	Key      string
	Parsed   *unstructured.Unstructured
	entry    *mvccpb.KeyValue
	digest   string
	encoded  []byte // set on demand
	hasFacts bool
}

// objectSet holds objects by storage key.
type objectSet map[string]*Object

// NewStore returns a store in dir, which other sandboxes may share. s may be nil if the store only reads snapshots.
func NewStore(dir string, s *apiserver.Server) (*Store, error) {
	for _, name := range []string{"snapshots", "objects", "facts"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			return nil, err
		}
	}
	return &Store{dir: dir, server: s, objects: objectSet{}, hidden: objectSet{}, saved: map[string]bool{}}, nil
}

// Hide hides each selected object until it is next written.
func (w *Store) Hide(selects func(*unstructured.Unstructured) bool) error {
	if err := w.server.Sync(); err != nil {
		return err
	}
	if _, err := w.Refresh(); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for key, o := range w.objects {
		if selects(o.Parsed) {
			w.hidden[key], w.hiddenID = o, ""
			w.encoded, w.sorted = nil, nil
			delete(w.objects, key)
			w.forgetCreation(o)
		}
	}
	return nil
}

// HideExisting hides all objects except Namespaces.
func (w *Store) HideExisting() error {
	return w.Hide(func(o *unstructured.Unstructured) bool { return o.GetKind() != "Namespace" })
}

// Refresh returns the visible objects created or modified since the previous call or restore, in
// key order. It first lets the API server react, for example by establishing a new CRD.
func (w *Store) Refresh() (changed []*Object, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	entries, _ := w.server.Storage.ChangesAfter(w.revision)
	w.server.SyncKeys(slices.Collect(maps.Keys(entries)))
	entries, revision := w.server.Storage.ChangesAfter(w.revision)
	if w.revision == 0 {
		entries, revision = w.server.Storage.Contents()
	}
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		if apiserver.ResourceOfKey(key) == "events" {
			continue
		}
		old, oldHidden := w.objects[key], w.hidden[key]
		if err := w.update(key, entries[key]); err != nil {
			return nil, err
		}
		if o := w.objects[key]; o != old {
			w.version = uint64(revision)
			w.noteChange(cmp.Or(old, oldHidden), o)
			if o != nil {
				changed = append(changed, o)
			}
		}
	}
	w.revision = revision
	return changed, nil
}

// update records a key's new entry, which is nil after a deletion.
func (w *Store) update(key string, entry *mvccpb.KeyValue) error {
	delete(w.objects, key)
	w.encoded, w.sorted = nil, nil
	if w.hidden[key] != nil {
		delete(w.hidden, key)
		w.hiddenID = ""
	}
	if entry == nil {
		return nil
	}
	digest, err := w.put("objects", entry.Value)
	if err != nil {
		return fmt.Errorf("saving the object %s: %w", key, err)
	}
	o, err := parse(entry, digest)
	if err != nil {
		return err
	}
	if o.isInternal() {
		w.hidden[key], w.hiddenID = o, ""
	} else {
		w.objects[key] = o
	}
	return nil
}

func parse(entry *mvccpb.KeyValue, digest string) (*Object, error) {
	o := &Object{Key: string(entry.Key), Parsed: &unstructured.Unstructured{}, entry: entry, digest: digest}
	if err := o.Parsed.UnmarshalJSON(entry.Value); err != nil {
		return nil, fmt.Errorf("invalid JSON at storage key %s: %w", entry.Key, err)
	}
	o.Parsed.SetResourceVersion(fmt.Sprint(entry.ModRevision))
	return o, nil
}

// isInternal reports whether kube-apiserver maintains the object itself.
func (o *Object) isInternal() bool {
	return apiserver.IsInternal(o.entry) || slices.Contains([]string{
		apiserver.Prefix + "configmaps/kube-system/extension-apiserver-authentication",
		apiserver.Prefix + "configmaps/kube-system/kube-apiserver-legacy-service-account-token-tracking",
	}, o.Key)
}

// Version returns a number that Refresh changes if and only if a visible object has changed.
func (w *Store) Version() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.version
}

// Objects returns the visible objects as of the last Refresh, in key order. Callers must not modify
// them. An unchanged object keeps its address.
func (w *Store) Objects() []*unstructured.Unstructured {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.sorted == nil {
		w.sorted = w.objects.sorted()
	}
	return slices.Clone(w.sorted)
}

// Hidden is like Objects for the hidden objects.
func (w *Store) Hidden() []*unstructured.Unstructured {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.hidden.sorted()
}

// ByKey returns Objects by storage key.
func (w *Store) ByKey() map[string]*unstructured.Unstructured {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := make(map[string]*unstructured.Unstructured, len(w.objects))
	for key, o := range w.objects {
		all[key] = o.Parsed
	}
	return all
}

func (set objectSet) sorted() []*unstructured.Unstructured {
	all := make([]*unstructured.Unstructured, 0, len(set))
	for _, key := range slices.Sorted(maps.Keys(set)) {
		all = append(all, set[key].Parsed)
	}
	return all
}

// Save stores a snapshot and returns its ID. It takes objects and versions from the last Refresh,
// and all other fields from state.
func (w *Store) Save(state *protocol.Snapshot) (id string, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.hiddenID == "" {
		if w.hiddenID, err = w.put("snapshots", w.hidden.encode()); err != nil {
			return "", err
		}
	}
	state = &protocol.Snapshot{
		Execs: w.withAliases(state.Execs), Logs: state.Logs, External: state.External, StepsDone: state.StepsDone, RequestsDone: state.RequestsDone,
		TimeMs: state.TimeMs, Locks: state.Locks, AdvanceUntilMs: state.AdvanceUntilMs, StubFiles: state.StubFiles, Hidden: w.hiddenID, Version: w.version,
		HiddenState: state.HiddenState, OwnPods: state.OwnPods, PodReplacements: state.PodReplacements, Created: w.encodeCreated(),
	}
	for _, o := range w.hidden {
		if version := uint64(o.entry.ModRevision); version < storage.FirstInternalRevision {
			state.Version = max(state.Version, version)
		}
	}
	if err := w.saveFacts(state); err != nil {
		return "", err
	}
	if w.encoded == nil {
		w.encoded = w.objects.encode()
	}
	text, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(slices.Clip(w.encoded), state)
	if err != nil {
		return "", err
	}
	return w.put("snapshots", text)
}

func (o *Object) version() uint64 {
	if apiserver.IsAllocator(o.Key) {
		return 0
	}
	return uint64(o.entry.ModRevision)
}

// encode returns a Snapshot with only objects and versions, to which other fields can be appended.
func (set objectSet) encode() (text []byte) {
	for _, key := range slices.Sorted(maps.Keys(set)) {
		o := set[key]
		if o.encoded == nil {
			o.encoded, _ = proto.Marshal(&protocol.Snapshot{Objects: map[string]string{key: o.digest}, Versions: map[string]uint64{key: o.version()}})
		}
		text = append(text, o.encoded...)
	}
	return text
}
