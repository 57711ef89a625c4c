package upstream

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/storage"
)

// digest identifies data. That of a set is the exclusive or of its members'.
type digest [16]byte

func digestOf(data []byte, values ...any) (d digest) {
	sum := sha256.New()
	fmt.Fprintln(sum, values...)
	sum.Write(data)
	return digest(sum.Sum(nil))
}

func (d digest) toggled(member digest) digest {
	for i := range d {
		d[i] ^= member[i]
	}
	return d
}

// Object is one version of a stored object.
type Object struct {
	GroupKind, Namespace, Name string

	entry  *mvccpb.KeyValue
	digest digest
}

// Change is a write to an object. Before or After is nil for a creation or deletion.
type Change struct {
	Revision      int64
	Before, After *Object
}

// Subject returns the version that exists, preferably the later one.
func (c Change) Subject() *Object {
	if c.After != nil {
		return c.After
	}
	return c.Before
}

// state follows the storage, apart from its internal entries.
type state struct {
	store   *storage.Store
	parsed  map[*mvccpb.KeyValue]*Object
	seen    int // the length of the history
	oldest  int64
	changes []Change

	// Digests of the whole history, and of the objects that affect requests.
	all, admission digest
	definitions    digest           // of the CRDs
	changed        map[string]int64 // the revision of the last change in this run, by GROUP/KIND
	objects        map[objectName]*Object
	policies       int // the number of admission policies
}

// objectName is a GROUP/KIND and a NAMESPACE/NAME.
type objectName struct{ groupKind, name string }

// find returns the current version of an object, or nil.
func (s *state) find(groupKind, namespace, name string) *Object {
	return s.objects[objectName{groupKind, namespace + "/" + name}]
}

// subjectOf returns the current version of the object that a request names, or nil.
func (s *state) subjectOf(q *Request) *Object { return s.objects[objectName{q.Subject, q.Name}] }

func (s *state) reset(store *storage.Store) {
	known := s.parsed
	*s = state{store: store, parsed: map[*mvccpb.KeyValue]*Object{}, changed: map[string]int64{}, objects: map[objectName]*Object{}}
	contents, _ := store.Contents()
	for _, entry := range contents {
		if o := known[entry]; o != nil {
			s.parsed[entry] = o
		}
		if !apiserver.IsInternal(entry) {
			s.toggle(s.parse(entry), 1)
			s.all = s.all.toggled(s.parse(entry).digest)
		}
	}
	history, _ := store.History()
	s.follow(history, false)
}

func (s *state) parse(entry *mvccpb.KeyValue) *Object {
	if entry == nil || s.parsed[entry] != nil {
		return s.parsed[entry]
	}
	var head struct {
		APIVersion, Kind string
		Metadata         struct{ Namespace, Name string }
	}
	json.Unmarshal(entry.Value, &head)
	group := head.APIVersion[:max(0, strings.Index(head.APIVersion, "/"))]
	s.parsed[entry] = &Object{
		GroupKind: group + "/" + head.Kind,
		Namespace: head.Metadata.Namespace,
		Name:      head.Metadata.Name,
		entry:     entry,
		digest:    digestOf(entry.Value, entry.ModRevision),
	}
	return s.parsed[entry]
}

// toggle adds (1) or removes (-1) an object, which may be nil.
func (s *state) toggle(o *Object, sign int) {
	if o == nil {
		return
	}
	if o.GroupKind == "apiextensions.k8s.io/CustomResourceDefinition" {
		s.definitions = s.definitions.toggled(o.digest)
	}
	key := string(o.entry.Key)
	if apiserver.AffectsRequests(key) {
		s.admission = s.admission.toggled(o.digest)
	}
	if apiserver.IsPolicy(key) {
		s.policies += sign
	}
	name := objectName{o.GroupKind, o.Namespace + "/" + o.Name}
	if sign > 0 {
		s.objects[name] = o
	} else {
		delete(s.objects, name)
	}
}

func (s *state) update() {
	var history []storage.Change
	history, s.oldest = s.store.History()
	s.follow(history, true)
}

func (s *state) follow(history []storage.Change, areNew bool) {
	for _, one := range history[s.seen:] {
		before, after := one.Event.PrevKv, one.Event.Kv
		if one.Event.Type == mvccpb.DELETE {
			after = nil
		}
		change := Change{Revision: one.Revision, Before: s.parse(before), After: s.parse(after)}
		if apiserver.IsInternal(change.Subject().entry) {
			continue
		}
		s.all = digestOf(s.all[:], change.Revision, change.After == nil, change.Subject().digest)
		s.changed[change.Subject().GroupKind] = change.Revision
		s.changes = append(s.changes, change)
		if areNew {
			s.toggle(change.Before, -1)
			s.toggle(change.After, 1)
		}
	}
	s.seen = len(history)
}

// History returns the changes that follow the revision oldest, in order. Later calls in the same run
// return an extension of the same sequence.
func (c *Client) History() (changes []Change, oldest int64) {
	c.state.update()
	return c.state.changes, c.state.oldest
}
