// Package fake holds the test doubles that several packages need in order to be tested without an API
// server or a virtual clock. Only tests import it.
package fake

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	"stopgap.dev/sandbox/internal/cluster/snapshot"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/manifest"
)

// Object parses YAML, and panics if that is invalid. The default apiVersion is v1.
func Object(format string, arguments ...any) *unstructured.Unstructured {
	o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1"}}
	if err := utilyaml.Unmarshal(fmt.Appendf(nil, format, arguments...), &o.Object); err != nil {
		panic(err)
	}
	return o
}

// Input reads an OpenRequest in the text format, in a new working directory with the given files.
func Input(t *testing.T, request string, files map[string]string) (*protocol.Campaign, *manifest.Input) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, text := range files {
		if dir, _, isNested := strings.Cut(name, "/"); isNested {
			os.Mkdir(dir, 0o755)
		}
		Check(t, os.WriteFile(name, []byte(text), 0o644))
	}
	q := &protocol.OpenRequest{}
	Check(t, prototext.Unmarshal([]byte(request), q))
	input, err := manifest.ReadInput(q)
	Check(t, err)
	return q.Campaign, input
}

// Check ends the test unless err is nil.
func Check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// CheckInputError fails the test unless err is an input error whose message contains text.
func CheckInputError(t *testing.T, err error, text string) {
	t.Helper()
	failure, _ := err.(*protocol.Failure)
	if failure.GetSource() != protocol.Failure_INPUT || !strings.Contains(failure.GetMessage(), text) {
		t.Errorf("got %v, want an input error with %q", err, text)
	}
}

// Clock moves only when a test changes Elapsed.
type Clock struct {
	Elapsed time.Duration
	IsReal  bool
}

// Now starts at a fixed time.
func (c *Clock) Now() time.Time { return time.Unix(1_800_000_000, 0).Add(c.Elapsed) }

// Virtual is the opposite of IsReal.
func (c *Clock) Virtual() bool { return !c.IsReal }

// Process implements replicas.Process. It ignores SIGTERM.
type Process struct {
	HasExited, IsPaused, GotTerm, WasKilled bool
}

func (p *Process) Exited() bool            { return p.HasExited }
func (p *Process) ExitCode() int           { return 1 }
func (p *Process) Terminate()              { p.GotTerm = true }
func (p *Process) Kill()                   { p.HasExited, p.WasKilled = true, true }
func (p *Process) Paused() bool            { return p.IsPaused }
func (p *Process) SetPaused(isPaused bool) { p.IsPaused = isPaused }

// Kinds is like apiserver.Kinds. It serves every kind but Unserved. Only Namespace is cluster-scoped, and
// only Pod has a status subresource.
type Kinds struct{}

func (Kinds) ResourceOf(kind schema.GroupVersionKind) (*meta.RESTMapping, error) {
	if kind.Kind == "Unserved" {
		return nil, fmt.Errorf("unknown kind %s", kind.Kind)
	}
	resource, _ := meta.UnsafeGuessKindToResource(kind)
	mapping := &meta.RESTMapping{GroupVersionKind: kind, Resource: resource, Scope: meta.RESTScopeNamespace}
	if kind.Kind == "Namespace" {
		mapping.Scope = meta.RESTScopeRoot
	}
	return mapping, nil
}

// Named resolves a kind of the core group, whose first letter may be in lower case.
func (k Kinds) Named(name string) (*meta.RESTMapping, error) {
	return k.ResourceOf(schema.GroupVersionKind{Version: "v1", Kind: strings.ToUpper(name[:1]) + name[1:]})
}

func (Kinds) HasStatus(resource schema.GroupVersionResource) bool { return resource.Resource == "pods" }

// Store is like snapshot.Store, in memory. Changes are visible without Refresh.
type Store struct {
	objects map[string]*unstructured.Unstructured
	blobs   map[string][]byte
	version uint64
}

// NewStore returns a store with the given objects.
func NewStore(objects ...*unstructured.Unstructured) *Store {
	s := &Store{objects: map[string]*unstructured.Unstructured{}, blobs: map[string][]byte{}, version: 1}
	for _, o := range objects {
		s.Put(o)
	}
	return s
}

// Put stores an object under the key KIND/NAME.
func (s *Store) Put(o *unstructured.Unstructured) {
	s.objects[o.GetKind()+"/"+o.GetName()] = o
	s.version++
}

// Delete removes the object with a key.
func (s *Store) Delete(key string) {
	delete(s.objects, key)
	s.version++
}

func (s *Store) Refresh() ([]*snapshot.Object, error)         { return nil, nil }
func (s *Store) Version() uint64                              { return s.version }
func (s *Store) Hidden() []*unstructured.Unstructured         { return nil }
func (s *Store) ByKey() map[string]*unstructured.Unstructured { return maps.Clone(s.objects) }

func (s *Store) Objects() (all []*unstructured.Unstructured) {
	for _, key := range slices.Sorted(maps.Keys(s.objects)) {
		all = append(all, s.objects[key])
	}
	return all
}

func (s *Store) SaveBlob(data []byte) (string, error) {
	digest := fmt.Sprintf("%x", sha256.Sum256(data))
	s.blobs[digest] = data
	return digest, nil
}

func (s *Store) Blob(digest string) ([]byte, error) {
	data, exists := s.blobs[digest]
	if !exists {
		return nil, os.ErrNotExist
	}
	return data, nil
}
