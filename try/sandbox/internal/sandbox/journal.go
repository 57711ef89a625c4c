package sandbox

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/election"
	"stopgap.dev/sandbox/internal/facts"
	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// Limits on how often the controller repeats a write without becoming idle.
const (
	repeatsBeforeClusterActs = 20  // it may be waiting for a built-in controller
	repeatsInHotLoop         = 300 // the run ends
)

// journal records the writes of a run. It holds them until the next convergence point, when it is
// known which were periodic.
type journal struct {
	objects map[string]*unstructured.Unstructured // by etcd key, as of the last write

	// The write in progress.
	observed  *protocol.WriteRecord
	changes   []convergence.Change
	versions  []invariant.Change
	isRenewal bool

	held         []heldWrite
	sent         uint32
	hasConverged bool
	attempts     *convergence.Tracker // of writes that change nothing
	own          []string             // the controller's writes, for Ended.detail
	repeats      map[string]int       // of these, since the controller was last idle
}

type heldWrite struct {
	record *protocol.WriteRecord
	effect convergence.Write
}

// Step implements proxy.Host.
func (r *run) Step() int32 { return r.state.StepsDone }

// Observe implements proxy.Host.
func (r *run) Observe(w *protocol.WriteRecord) bool {
	j := &r.journal
	j.observed, j.isRenewal, w.Step = w, false, r.state.StepsDone
	if w.By == protocol.WriteRecord_CONTROLLER {
		r.activity.requested(operationOf(w))
		r.noteFirstRequest()
	}
	if _, err := r.sandbox.snapshots.Refresh(); !r.check(err) {
		return true
	}
	r.check(r.sandbox.updateRoutes())
	before := j.objects
	j.objects, j.versions = r.sandbox.snapshots.ByKey(), nil
	for key, o := range j.objects {
		if o != before[key] {
			r.observeObject(w, before[key], o)
		}
	}
	for key, o := range before {
		if j.objects[key] == nil {
			r.observeObject(w, o, nil)
		}
	}
	if len(j.changes) > 0 {
		w.Changed, j.isRenewal = true, false
	} else if !w.Changed && w.By == protocol.WriteRecord_CONTROLLER && r.IsLock(w.Group+"/"+w.Kind, w.Namespace, w.Name) {
		w.Election = w.Faulted || w.Code == http.StatusForbidden // losing a race is not worth a record
		j.isRenewal = !w.Election
	}
	return !j.isRenewal
}

// observeObject adds the change of one object to the write in progress. One version may be nil.
func (r *run) observeObject(w *protocol.WriteRecord, before, after *unstructured.Unstructured) {
	o := after
	if o == nil {
		o = before
	}
	isTarget := election.KeyOf(o).GroupKind == w.Group+"/"+w.Kind
	if isTarget && (w.Name == o.GetName() || w.Name == "" && w.Verb == "create") {
		w.Name, w.GenerateName = o.GetName(), o.GetGenerateName()
	}
	w.Changed = true
	r.updateVolumes(before, o)
	r.journal.versions = append(r.journal.versions, invariant.Change{Before: before, After: after})
	event := election.Ordinary
	if isTarget && w.By == protocol.WriteRecord_CONTROLLER {
		event = r.locks.Observe(before, after, r.sandbox.snapshots.Objects)
	} else if after == nil {
		r.locks.Forget(election.KeyOf(o))
	}
	if event == election.Ordinary {
		r.journal.changes = append(r.journal.changes, convergence.Diff(before, after)...)
		return
	}
	w.Election, r.journal.isRenewal = event == election.Transfer, event == election.Renewal
	r.followLock(event)
}

// Record implements proxy.Host.
func (r *run) Record(w *protocol.WriteRecord) {
	j := &r.journal
	if j.observed != w {
		r.Observe(w)
	}
	if j.isRenewal {
		return
	}
	now := r.Now()
	w.Shape = shapeOf(w, j.changes)
	effect := r.classify(w, now)
	if effect.Relevant && r.stage.overshoot.length > 0 {
		r.stage.waits, r.stage.overshoot = append(r.stage.waits, r.stage.overshoot), wait{}
	}
	if w.Changed || w.By == protocol.WriteRecord_USER {
		r.save()
		r.builtIn.isBlocked = r.builtIn.isBlocked && !effect.Relevant
		r.activity.changed(effect.Relevant)
	}
	if w.Changed && !effect.Relevant {
		r.errors.Repeated()
	}
	r.errors.Wrote(w, effect.Relevant)
	w.Snapshot, w.Ms = r.name, now.Sub(r.began).Milliseconds()
	w.ClusterPending, w.LogLines = r.isClusterPending(), r.log.count()
	r.evaluateWrite(w)
	j.held = append(j.held, heldWrite{w, effect})
	if w.By == protocol.WriteRecord_CONTROLLER {
		r.activity.last = now
		r.followRetries(w, effect)
		r.countOwn(w)
	}
}

// shapeOf returns the value of WriteRecord.shape.
func shapeOf(w *protocol.WriteRecord, changes []convergence.Change) string {
	var paths []string
	for _, c := range changes {
		paths = append(paths, facts.Pattern(c.Path)+"="+facts.Pattern(c.Value))
	}
	name := cmp.Or(w.GenerateName, w.Name)
	slices.Sort(paths)
	return fmt.Sprintf("%x", sha256.Sum224(fmt.Append(nil, facts.Pattern(name), slices.Compact(paths))))
}

// classify consumes the changes of the write in progress.
func (r *run) classify(w *protocol.WriteRecord, now time.Time) convergence.Write {
	changes := r.journal.changes
	if r.journal.changes = nil; w.Faulted {
		r.disturb()
	}
	if len(changes) > 0 {
		return r.tracker.Observe(now, changes)
	}
	attempt := r.journal.attempts.Observe(now, []convergence.Change{{Object: convergence.Object{Name: operationOf(w)}}})
	attempt.Relevant = false
	return attempt
}

// operationOf describes a write such that its retry has the same description.
func operationOf(w *protocol.WriteRecord) string {
	name := w.Name
	if w.Verb == "create" && w.GenerateName != "" {
		name = w.GenerateName
	}
	return w.Verb + " " + w.Kind + " " + path.Join(w.Namespace, name, w.Subresource)
}

func (r *run) followRetries(w *protocol.WriteRecord, effect convergence.Write) {
	isRoutine := w.Code < http.StatusBadRequest || w.Code == http.StatusConflict || w.Code == http.StatusNotFound
	if w.Faulted || !isRoutine {
		r.activity.retries.Failed(operationOf(w), r.Now())
		return
	}
	if r.activity.retries.Succeeded(operationOf(w)); effect.Relevant {
		r.activity.retries.Succeeded(loggedError)
	}
}

// countOwn numbers a write of the controller, and detects hot loops.
func (r *run) countOwn(w *protocol.WriteRecord) {
	j := &r.journal
	j.own = append(j.own, w.Verb+" "+w.Kind+" "+w.Name)
	w.Number = uint32(len(j.own))
	what := operationOf(w) + " " + w.Name
	switch j.repeats[what]++; {
	case j.repeats[what] < repeatsBeforeClusterActs:
	case r.stepCluster() != nil:
		j.repeats[what] = repeatsBeforeClusterActs
	case j.repeats[what] >= repeatsInHotLoop && w.Verb != "exec": // commands differ
		r.stop(ending(protocol.Ended_TIMEOUT))
	}
}

func (r *run) timesIn(text string) []string {
	return facts.Period{From: r.sandbox.snapshots.Start, To: r.Now()}.Times(text)
}

// save takes a snapshot.
func (r *run) save() {
	r.state.Locks = nil
	for _, key := range slices.Sorted(maps.Keys(r.journal.objects)) {
		if r.locks.Has(election.KeyOf(r.journal.objects[key])) {
			r.state.Locks = append(r.state.Locks, key)
		}
	}
	if name, err := r.sandbox.saveNow(r.state); r.check(err) {
		r.name = name
	}
}

// flush sends the held writes.
func (r *run) flush() {
	j, now := &r.journal, r.Now()
	for _, w := range j.held {
		w.record.Periodic = w.record.By != protocol.WriteRecord_USER && w.effect.IsPeriodic(now)
		r.sandbox.out.Send(w.record)
	}
	j.sent, j.held = j.sent+uint32(len(j.held)), nil
}

// latest returns the controller's last three writes.
func (r *run) latest() []string { return r.journal.own[max(0, len(r.journal.own)-3):] }
