package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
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
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/server"
)

// world is what a stop leaves: all that the next process can find. It is kept as a file whose name is the digest of its text.
type world struct {
	Objects  map[string]string `json:"objects"`  // etcd key to the digest of what is stored there
	Versions map[string]uint64 `json:"versions"` // etcd key to the object's resourceVersion
	Version  uint64            `json:"version"`  // resourceVersion of the whole
	Ran      []ran             `json:"ran"`      // commands run in Pods
	Logs     map[string]string `json:"logs"`     // uid of a Pod to the digest of its log
	Outside  string            `json:"outside"`  // digest of what `save` printed
	Wishes   int               `json:"wishes"`   // how many of the user's are done
	Happened []string          `json:"happened"` // the misfortunes that are over
}

type ran struct {
	Pod     string `json:"pod"`
	Command string `json:"command"`
}

// besides are no part of a world: what is only told to people, who leads, and what is the server's own.
var besides = []string{
	"events", "events.k8s.io", "coordination.k8s.io", "leases", "apiextensions.k8s.io", "apiregistration.k8s.io", "masterleases", "ranges",
	"flowschemas", "prioritylevelconfigurations", "servicecidrs", "ipaddresses",
}

// forgotten is emptied before each run: a dead leader's Lease would hold up the next process.
var forgotten = []string{"events", "events.k8s.io", "coordination.k8s.io", "leases"}

// worlds keeps worlds in a folder that all sandboxes share, and knows which one the cluster is in.
type worlds struct {
	folder string
	server *server.Server

	mu      sync.Mutex
	objects map[string]*object // by etcd key: what was there at the last look
	version uint64
	kept    map[string]bool // files that are known to be there
}

// object is what is stored under one key.
type object struct {
	revision int64
	version  uint64
	digest   string
	parsed   *unstructured.Unstructured
}

func newWorlds(folder string, s *server.Server) (*worlds, error) {
	for _, name := range []string{"worlds", "objects"} {
		if err := os.MkdirAll(filepath.Join(folder, name), 0o755); err != nil {
			return nil, err
		}
	}
	return &worlds{folder: folder, server: s, objects: map[string]*object{}, kept: map[string]bool{}}, nil
}

// look reads what is stored now, and returns the objects that changed since the last look.
func (w *worlds) look() (changed []*object, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	found, err := w.server.Etcd.Get(context.Background(), server.Prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	objects := make(map[string]*object, len(found.Kvs))
	for _, kv := range found.Kvs {
		key := string(kv.Key)
		if isBeside(key) {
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

func isBeside(key string) bool {
	folder, _, _ := strings.Cut(strings.TrimLeft(strings.TrimPrefix(key, server.Prefix), "/"), "/")
	for _, name := range besides {
		if folder == name {
			return true
		}
	}
	return false
}

func (w *worlds) read(kv *mvccpb.KeyValue) (*object, error) {
	o := &object{revision: kv.ModRevision, parsed: &unstructured.Unstructured{}}
	if err := o.parsed.UnmarshalJSON(kv.Value); err != nil {
		return nil, fmt.Errorf("what is stored at %s is no JSON: %w", kv.Key, err)
	}
	o.version = w.server.Versions.Shown(uint64(kv.ModRevision), o.parsed.GetUID())
	o.parsed.SetResourceVersion(fmt.Sprint(o.version))
	var err error
	o.digest, err = w.keep("objects", kv.Value)
	return o, err
}

// all are the objects at the last look, in the order of their keys, for reading only.
func (w *worlds) all() []*unstructured.Unstructured {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := make([]*unstructured.Unstructured, 0, len(w.objects))
	for _, key := range slices.Sorted(maps.Keys(w.objects)) {
		all = append(all, w.objects[key].parsed)
	}
	return all
}

// save keeps the world as it was at the last look, with `rest` for what is not in etcd, and returns its name.
func (w *worlds) save(rest world) (string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	rest.Version = w.version
	if rest.Ran == nil {
		rest.Ran = []ran{}
	}
	if rest.Logs == nil {
		rest.Logs = map[string]string{}
	}
	if rest.Happened == nil {
		rest.Happened = []string{}
	}
	rest.Objects, rest.Versions = make(map[string]string, len(w.objects)), make(map[string]uint64, len(w.objects))
	for key, o := range w.objects {
		rest.Objects[key], rest.Versions[key] = o.digest, o.version
	}
	text, err := json.Marshal(rest)
	if err != nil {
		return "", err
	}
	return w.keep("worlds", text)
}

// keep stores a text under its digest. Another sandbox may do the same at the same time, so the file appears at once or not.
func (w *worlds) keep(kind string, text []byte) (string, error) {
	sum := sha256.Sum256(text)
	name := hex.EncodeToString(sum[:16])
	path := filepath.Join(w.folder, kind, name)
	if w.kept[path] {
		return name, nil
	}
	if _, err := os.Stat(path); err != nil {
		if err := writeAtOnce(path, text); err != nil {
			return "", err
		}
	}
	w.kept[path] = true
	return name, nil
}

// writeAtOnce writes beside the file first, under a name that nobody else has: each sandbox is the first process of its own.
func writeAtOnce(path string, text []byte) error {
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

func (w *worlds) keepText(text []byte) (string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.keep("objects", text)
}

func (w *worlds) text(digest string) ([]byte, error) {
	return os.ReadFile(filepath.Join(w.folder, "objects", digest))
}

func (w *worlds) load(name string) (*world, error) {
	text, err := os.ReadFile(filepath.Join(w.folder, "worlds", name))
	if err != nil {
		return nil, inputError("there is no world %s", name)
	}
	kept := &world{}
	return kept, json.Unmarshal(text, kept)
}

// putBack makes etcd hold this world again, in one transaction, its objects' versions included. `change` may alter a text on
// its way back; nil leaves all as it was.
func (w *worlds) putBack(kept *world, change func([]byte) []byte) error {
	if _, err := w.look(); err != nil {
		return err
	}
	if err := w.write(kept, change); err != nil {
		return err
	}
	_, err := w.look()
	return err
}

func (w *worlds) write(kept *world, change func([]byte) []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	operations := []clientv3.Op{}
	for _, folder := range forgotten {
		operations = append(operations, clientv3.OpDelete(server.Prefix+folder+"/", clientv3.WithPrefix()))
	}
	for key := range w.objects {
		if _, ok := kept.Objects[key]; !ok {
			operations = append(operations, clientv3.OpDelete(key))
		}
	}
	versions := map[types.UID]uint64{}
	for key, digest := range kept.Objects {
		now := w.objects[key]
		if change == nil && now != nil && now.digest == digest && now.version == kept.Versions[key] {
			continue
		}
		text, err := w.text(digest)
		if err != nil {
			return err
		}
		if change != nil {
			text = change(text)
		}
		operations = append(operations, clientv3.OpPut(key, string(text)))
		versions[server.UIDOf(text)] = kept.Versions[key]
	}
	done, err := w.server.Etcd.Txn(context.Background()).Then(operations...).Commit()
	if err != nil {
		return err
	}
	w.server.Versions.PutBack(uint64(done.Header.Revision), kept.Version, versions)
	return nil
}

// clone copies what a run goes on to change.
func (w *world) clone() world {
	c := *w
	c.Ran = append([]ran{}, w.Ran...)
	c.Happened = append([]string{}, w.Happened...)
	c.Logs = map[string]string{}
	maps.Copy(c.Logs, w.Logs)
	return c
}

// objectsOf reads a world's objects from its files, in the order of their keys.
func (w *worlds) objectsOf(name string) ([]*unstructured.Unstructured, error) {
	kept, err := w.load(name)
	if err != nil {
		return nil, err
	}
	all := []*unstructured.Unstructured{}
	for _, key := range slices.Sorted(maps.Keys(kept.Objects)) {
		text, err := w.text(kept.Objects[key])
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
