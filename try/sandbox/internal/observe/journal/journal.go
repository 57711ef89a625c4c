// Package journal records the writes of a run. It finds the effect of each write by comparing the stored
// objects, and holds the records until the next convergence point, when it is known which were periodic.
//
// A write passes through AddChange (for effects outside the API server), Observe and Commit. A Journal
// is not safe for concurrent use.
package journal

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/observe/convergence"
	"stopgap.dev/sandbox/internal/observe/election"
	"stopgap.dev/sandbox/internal/observe/facts"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// Limits on how often the controller repeats a write without becoming idle.
const (
	repeatsBeforeClusterActs = 20  // it may be waiting for a built-in controller
	repeatsInHotLoop         = 300 // the run ends
)

// Objects holds the stored objects by etcd key. An unchanged object keeps its address.
type Objects = map[string]*unstructured.Unstructured

// Locks knows which objects are leader election locks.
type Locks interface {
	// Observe classifies the controller's write to an object. Either version may be nil.
	Observe(before, after *unstructured.Unstructured) election.Event
	Forget(election.Key)
	Has(election.Key) bool
}

// Config describes the start of a run.
type Config struct {
	Objects Objects
	Locks   Locks
	Tracker *convergence.Tracker // receives the changes
	Horizon time.Duration
	Now     time.Time
}

// Journal holds the writes of one run.
type Journal struct {
	locks    Locks
	tracker  *convergence.Tracker
	attempts *convergence.Tracker // of the writes that change nothing
	horizon  time.Duration
	objects  Objects // as of the last write

	// The write in progress, or the last one.
	observed  *protocol.WriteRecord
	changes   []convergence.Change
	versions  []invariant.Change
	isRenewal bool

	held    []heldWrite
	flushed uint32
	own     []string       // the controller's writes
	repeats map[string]int // of these, since the controller was last idle
	loops   loops
}

type heldWrite struct {
	record *protocol.WriteRecord
	effect convergence.Write
}

// New returns an empty journal.
func New(c Config) *Journal {
	j := &Journal{locks: c.Locks, tracker: c.Tracker, horizon: c.Horizon, objects: c.Objects, repeats: map[string]int{}, loops: loops{}}
	j.NextStep(c.Now)
	return j
}

// AddChange adds an effect outside the API server to the write in progress.
func (j *Journal) AddChange(c convergence.Change) { j.changes = append(j.changes, c) }

// HasChanges reports whether there are changes that are not committed.
func (j *Journal) HasChanges() bool { return len(j.changes) > 0 }

// Matches reports whether objects are those of the last write.
func (j *Journal) Matches(objects Objects) bool { return maps.Equal(j.objects, objects) }

// Skip keeps the changes that led to objects from being attributed to the next write.
func (j *Journal) Skip(objects Objects) { j.objects = objects }

// HasObserved reports whether w was the last argument of Observe.
func (j *Journal) HasObserved(w *protocol.WriteRecord) bool { return j.observed == w }

// IsRenewal reports whether the observed write is routine leader election, which is not committed.
func (j *Journal) IsRenewal() bool { return j.isRenewal }

// Versions returns the objects that the observed write has changed.
func (j *Journal) Versions() []invariant.Change { return j.versions }

// Observe attributes all changes since the last write to w. It sets w.Changed, w.Election and a name that
// the server has generated.
func (j *Journal) Observe(w *protocol.WriteRecord, objects Objects) {
	before := j.objects
	j.objects = objects
	j.observed, j.versions, j.isRenewal = w, nil, false
	for _, key := range changedKeys(before, objects) {
		j.observeObject(w, before[key], objects[key])
	}
	if j.HasChanges() {
		w.Changed = true
		j.isRenewal = false
		return
	}
	target := election.Key{GroupKind: w.Group + "/" + w.Kind, Namespace: w.Namespace, Name: w.Name}
	isFutileLockWrite := !w.Changed && w.By == protocol.WriteRecord_CONTROLLER && j.locks.Has(target)
	if isFutileLockWrite {
		w.Election = w.Faulted || w.Code == http.StatusForbidden // losing a race is not worth a record
		j.isRenewal = !w.Election
	}
}

// changedKeys returns the keys of the written objects, and then those of the deleted ones.
func changedKeys(before, after Objects) []string {
	var written, deleted []string
	for key, o := range after {
		if o != before[key] {
			written = append(written, key)
		}
	}
	for key := range before {
		if after[key] == nil {
			deleted = append(deleted, key)
		}
	}
	slices.Sort(written)
	slices.Sort(deleted)
	return append(written, deleted...)
}

// observeObject adds the change of one object to the write in progress. One version may be nil.
func (j *Journal) observeObject(w *protocol.WriteRecord, before, after *unstructured.Unstructured) {
	o := cmp.Or(after, before)
	key := election.KeyOf(o)
	hasTargetKind := key.GroupKind == w.Group+"/"+w.Kind
	isNamedByServer := w.Name == "" && w.Verb == "create"
	if hasTargetKind && (w.Name == o.GetName() || isNamedByServer) {
		w.Name, w.GenerateName = o.GetName(), facts.GeneratedPrefix(o)
	}
	w.Changed = true
	j.versions = append(j.versions, invariant.Change{Before: before, After: after})
	event := election.Ordinary
	if hasTargetKind && w.By == protocol.WriteRecord_CONTROLLER {
		event = j.locks.Observe(before, after)
	} else if after == nil {
		j.locks.Forget(key)
	}
	if event == election.Ordinary {
		j.changes = append(j.changes, convergence.Diff(before, after)...)
		return
	}
	w.Election = event == election.Transfer
	j.isRenewal = event == election.Renewal
}

// Commit passes the changes of the observed write to the Tracker, sets w.Shape, and holds w until Flush.
// It reports whether the write has restarted the horizon.
func (j *Journal) Commit(w *protocol.WriteRecord, now time.Time) (isRelevant bool) {
	w.Shape = shapeOf(w, j.changes)
	j.loops.add(w, j.changes)
	var effect convergence.Write
	if j.HasChanges() {
		effect = j.tracker.Observe(now, j.changes)
		isRelevant = effect.Relevant
	} else {
		attempt := convergence.Change{Object: convergence.Object{Name: OperationOf(w)}}
		effect = j.attempts.Observe(now, []convergence.Change{attempt})
	}
	j.changes = nil
	j.held = append(j.held, heldWrite{record: w, effect: effect})
	return isRelevant
}

// shapeOf returns the value of WriteRecord.shape.
func shapeOf(w *protocol.WriteRecord, changes []convergence.Change) string {
	var paths []string
	for _, c := range changes {
		paths = append(paths, facts.Pattern(c.Path)+"="+facts.Pattern(c.Value))
	}
	slices.Sort(paths)
	name := facts.Pattern(cmp.Or(w.GenerateName, w.Name))
	return fmt.Sprintf("%x", sha256.Sum224(fmt.Append(nil, name, slices.Compact(paths))))
}

// OperationOf describes a write such that its retry has the same description.
func OperationOf(w *protocol.WriteRecord) string {
	name := w.Name
	if w.Verb == "create" && w.GenerateName != "" {
		name = w.GenerateName
	}
	return w.Verb + " " + w.Kind + " " + path.Join(w.Namespace, name, w.Subresource)
}

// CountOwn sets the number of a write of the controller, and reports whether that is in a hot loop. If
// it repeats the write, it calls stepCluster, which reports whether a built-in controller has acted.
func (j *Journal) CountOwn(w *protocol.WriteRecord, stepCluster func() bool) (isHotLoop bool) {
	j.own = append(j.own, w.Verb+" "+w.Kind+" "+w.Name)
	w.Number = uint32(len(j.own))
	write := OperationOf(w) + " " + w.Name
	j.repeats[write]++
	if j.repeats[write] < repeatsBeforeClusterActs {
		return false
	}
	if stepCluster() {
		j.repeats[write] = repeatsBeforeClusterActs
		return false
	}
	return j.repeats[write] >= repeatsInHotLoop && w.Verb != "exec" // commands differ
}

// Idle records that the controller has stopped repeating any write.
func (j *Journal) Idle() { clear(j.repeats) }

// Jumped records a clock jump.
func (j *Journal) Jumped(length time.Duration) {
	j.attempts.Jumped(length)
	clear(j.loops)
}

// NextStep forgets which writes have been attempted without an effect.
func (j *Journal) NextStep(now time.Time) { j.attempts = convergence.NewTracker(j.horizon, now) }

// Restarted forgets what the controller has repeated, because another process takes its place.
func (j *Journal) Restarted(now time.Time) {
	j.tracker.Forget(now)
	j.attempts.Forget(now)
	clear(j.repeats)
	clear(j.loops)
}

// LockKeys returns the value of Snapshot.locks.
func (j *Journal) LockKeys() (keys []string) {
	for key, o := range j.objects {
		if j.locks.Has(election.KeyOf(o)) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// Flush removes and returns the held writes, in which it sets Periodic.
func (j *Journal) Flush(now time.Time) (writes []*protocol.WriteRecord) {
	for _, w := range j.held {
		w.record.Periodic = w.record.By != protocol.WriteRecord_USER && w.effect.IsPeriodic(now)
		writes = append(writes, w.record)
	}
	j.held = nil
	j.flushed += uint32(len(writes))
	return writes
}

// Flushed returns the number of writes that Flush has returned.
func (j *Journal) Flushed() uint32 { return j.flushed }

// Count returns the number of the run's writes so far, whether flushed or not.
func (j *Journal) Count() uint32 { return j.flushed + uint32(len(j.held)) }

// Summary describes the controller's writes, in a phrase such as "made no writes".
func (j *Journal) Summary() string {
	if len(j.own) == 0 {
		return "made no writes"
	}
	latest := j.own[max(0, len(j.own)-3):]
	return fmt.Sprintf("made %d writes, most recently %s", len(j.own), strings.Join(latest, ", "))
}
