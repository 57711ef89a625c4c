package sandbox

import (
	"encoding/json"
	"net/http"
	"slices"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/protocol"
)

// otherActor is WriteRecord.actor for the writes of a fault.
const otherActor = "another actor"

// Touch implements proxy.Host.
func (r *run) Touch(groupKind, namespace, name string) {
	r.sandbox.upstream.Touch(groupKind, namespace, name)
	if _, err := r.sandbox.snapshots.Refresh(); r.check(err) { // it is not a change of the next write
		r.journal.objects = r.sandbox.snapshots.ByKey()
		r.save()
	}
}

// Interfere implements proxy.Host.
func (r *run) Interfere(w *protocol.WriteRecord) {
	at := slices.IndexFunc(r.journal.versions, func(c invariant.Change) bool {
		return c.After != nil && c.After.GetKind() == w.Kind && c.After.GetName() == w.Name
	})
	if at < 0 {
		return
	}
	change := r.journal.versions[at]
	mapping, err := r.sandbox.kinds.ResourceOf(change.After.GroupVersionKind())
	if err != nil { // it is stored in a version that is not served
		return
	}
	r.interference = &userRequest{verb: "delete", kind: mapping.GroupVersionKind, resource: mapping.Resource, namespace: change.After.GetNamespace(), name: w.Name}
	if r.injects(protocol.Fault_UNDONE_WRITE) && change.Before != nil {
		r.interference.verb = "patch"
		r.interference.body, err = jsonpatch.CreateMergePatch(editable(change.After), editable(change.Before))
		r.check(err)
	}
	if !r.fault.AtConvergence {
		r.interfere()
	}
}

// editable returns the JSON of an object without the fields that the server maintains.
func editable(o *unstructured.Unstructured) []byte {
	o = o.DeepCopy()
	o.SetResourceVersion("")
	o.SetGeneration(0)
	o.SetManagedFields(nil)
	text, _ := json.Marshal(o)
	return text
}

// interfere makes the other actor's request. The server may reject it, as for an immutable field.
func (r *run) interfere() {
	a := r.interference
	r.interference = nil
	code, _, err := r.sandbox.send(a)
	if r.disturb(); r.check(err) && code < http.StatusBadRequest {
		r.Record(&protocol.WriteRecord{
			By: protocol.WriteRecord_CLUSTER, Actor: otherActor, Verb: a.verb, Group: a.kind.Group, Kind: a.kind.Kind,
			Namespace: a.namespace, Name: a.name, Code: int32(code),
		})
	}
}

// beginLockOutage starts a LOST_LEASE fault if it is due, and reports whether it has.
func (r *run) beginLockOutage() bool {
	third, isHeld := r.locks.SafeJump()
	if !r.injects(protocol.Fault_LOST_LEASE) || r.fault.GetWrite().GetStep() != r.state.StepsDone || !isHeld || !r.session.LocksFailUntil.IsZero() {
		return false
	}
	lease := 3 * third
	r.session.LocksFailUntil = r.Now().Add(3 * lease)
	r.state.AdvanceUntilMs = r.Now().Add(2 * lease).UnixMilli()
	return true
}

// lockOutageJump limits a jump, so that the leader notices the outage as it would in real time.
func (r *run) lockOutageJump(jump time.Duration) time.Duration {
	if !r.Now().Before(r.session.LocksFailUntil) {
		return jump
	}
	r.disturb()
	return min(jump, takeoverJump)
}
