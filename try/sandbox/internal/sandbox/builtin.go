package sandbox

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/controllers"
	"stopgap.dev/sandbox/internal/protocol"
)

// builtIn is the state of the built-in controllers in one run.
type builtIn struct {
	deadline   time.Time            // their next timer, or zero
	isBlocked  bool                 // their next action keeps failing, and nothing has changed since
	rejections map[types.UID]string // why it fails, by the owners of the object that it would create
	// The result of isClusterPending, which holds for this version of the objects until the deadline.
	isPending bool
	version   uint64
}

// clusterActs runs the built-in controllers up to the first write to a watched kind, and reports
// whether they have acted.
func (r *run) clusterActs() (hasActed bool) {
	for act := r.stepCluster(); act != nil; act = r.stepCluster() {
		if hasActed = true; r.session.IsWatched(act.Resource.Group + "/" + act.Kind) {
			break
		}
	}
	return hasActed
}

// drainCluster runs the built-in controllers until they have no work left.
func (r *run) drainCluster() {
	for r.stepCluster() != nil {
	}
}

// passDowntime runs the built-in controllers alone for d, or for at most a horizon of real time.
func (r *run) passDowntime(d time.Duration) {
	if !r.sandbox.world.Virtual() {
		d = min(d, r.sandbox.horizon)
	}
	r.sandbox.cluster.isDowntime, r.builtIn.version = true, 0
	defer func() { r.sandbox.cluster.isDowntime, r.builtIn.version = false, 0 }()
	r.drainCluster()
	for end := r.Now().Add(d); r.Now().Before(end) && r.ctx.Err() == nil; r.drainCluster() {
		next := end
		if at := r.builtIn.deadline; at.After(r.Now()) && at.Before(end) {
			next = at
		}
		r.advance(next.Sub(r.Now()))
	}
}

// StepCluster implements proxy.Host.
func (r *run) StepCluster() {
	if r.stepCluster() != nil {
		r.fired = true
	}
}

// stepCluster attempts and records the next action. It returns nil if there is none for now.
func (r *run) stepCluster() *controllers.Act {
	s := r.sandbox
	if r.builtIn.isBlocked || r.ctx.Err() != nil {
		return nil
	}
	r.builtIn.rejections = nil
	if r.errors.SetClusterError(""); !r.isClusterPending() {
		return nil
	}
	if s.cluster.pod != "" {
		r.recordExternal() // separates the controller's effects from a Pod's
	}
	act, err := s.nextAct(r.state)
	if !r.check(err) || act == nil {
		return nil
	}
	failedReads := r.session.FailedReads()
	code, response, err := s.perform(act)
	if !r.check(err) {
		return nil
	}
	w := &protocol.WriteRecord{
		By: protocol.WriteRecord_CLUSTER, Actor: act.Actor, Verb: act.Verb, Group: act.Resource.Group, Kind: act.Kind,
		Namespace: act.Namespace, Name: act.Name, Subresource: act.Subresource, Code: int32(code),
	}
	if code >= http.StatusBadRequest {
		w.Message = apiserver.ErrorMessage(response)
		r.errors.SetClusterError(fmt.Sprintf("the %s cannot %s %s %s: %s", act.Actor, act.Verb, act.Kind, path.Join(act.Namespace, act.Name), w.Message))
		r.builtIn.rejections = rejectionsOf(act, w.Message)
	} else if s.cluster.injecting != "" {
		r.state.ClusterFaults = append(r.state.ClusterFaults, s.cluster.injecting)
	}
	if isWebhookUnavailable(code, response) {
		return nil // retried at the next idle point
	}
	if hasRunStub := len(s.cluster.logs) > 0; hasRunStub {
		r.observeExternal()
	}
	r.Record(w)
	isDiscarded := code < http.StatusBadRequest && !act.HadEffect(s.snapshots.Objects())
	if isDiscarded {
		r.errors.SetClusterError(fmt.Sprintf("the %s's request to %s %s %s has no effect, so the built-in controllers cannot proceed; the API server or a webhook discards the change",
			act.Actor, act.Verb, act.Kind, path.Join(act.Namespace, act.Name, act.Subresource)))
	}
	// A webhook may deny a request because its own read has failed.
	r.builtIn.isBlocked = (!w.Changed || isDiscarded) && !s.cluster.mayRetry(act) && r.session.FailedReads() == failedReads
	return act
}

func rejectionsOf(act *controllers.Act, message string) map[types.UID]string {
	var o metav1.PartialObjectMetadata
	json.Unmarshal(act.Body, &o)
	all := map[types.UID]string{}
	for _, owner := range o.OwnerReferences {
		all[owner.UID] = fmt.Sprintf("cannot %s a %s: %s", act.Verb, act.Kind, message)
	}
	return all
}

// isClusterPending reports whether the built-in controllers have work now, and notes their next
// timer. It runs no stubs.
func (r *run) isClusterPending() bool {
	c := r.sandbox.cluster
	b, version := &r.builtIn, r.sandbox.snapshots.Version()
	if b.version == version && (b.deadline.IsZero() || r.Now().Before(b.deadline)) {
		return b.isPending
	}
	c.injecting, b.deadline, b.version = "", time.Time{}, version
	options := c.with(r.state.ClusterFaults)
	options.Now, options.PodEnd = r.Now(), nil
	options.OnDeadline = func(at time.Time) {
		if r.builtIn.deadline.IsZero() || at.Before(r.builtIn.deadline) {
			r.builtIn.deadline = at
		}
	}
	act, err := controllers.Next(r.sandbox.snapshots.Objects(), options)
	b.isPending = r.check(err) && act != nil
	return b.isPending
}
