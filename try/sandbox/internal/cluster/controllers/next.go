// Package controllers is a deterministic replacement for the built-in Kubernetes controllers, the
// scheduler and the kubelet. It runs workloads, binds claims, maintains endpoints and collects
// garbage.
//
// Next is a pure function from the stored objects to the next API request. It has no clock, memory
// or randomness of its own, so equal snapshots evolve identically.
//
// The API server must support the status subresources, pods/binding, namespaces/finalize and
// graceful Pod deletion.
package controllers

import (
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
)

// Act is one API request. Its Body carries the object's UID and, if known, its resourceVersion as
// preconditions. After a conflict, call Next again with the current objects.
type Act struct {
	Actor       string // for reports: "kubelet", "garbage collector"
	User        User
	Verb        string // create, update, patch, delete or RunVerb
	Resource    schema.GroupVersionResource
	Kind        string
	Namespace   string // empty for cluster-scoped objects
	Name        string
	Subresource string // status, binding, finalize or empty
	Body        []byte // JSON: the object, a merge patch, or for delete its DeleteOptions

	target *object // as it was before; nil for a new object
}

// Key is equal for the attempts of one request. Admission may treat another actor differently, or another
// object of the same name.
func (a *Act) Key() string {
	uid := ""
	if a.target != nil {
		uid = a.target.uid
	}
	return strings.Join([]string{a.Namespace, a.Name, a.Kind, a.Resource.Group, a.Subresource, a.Verb, a.Actor, uid}, " ")
}

// HadEffect reports whether the stored objects show a change from the request. The server's own
// metadata does not count: it may change even if the server discards the requested fields.
func (a *Act) HadEffect(objects []*unstructured.Unstructured) bool {
	content := func(all fields) fields {
		return with(all, "metadata", merged(part(all, "metadata"), fields{"resourceVersion": nil, "generation": nil, "managedFields": nil}))
	}
	return a.target == nil || !slices.ContainsFunc(objects, func(o *unstructured.Unstructured) bool {
		return string(o.GetUID()) == a.target.uid && reflect.DeepEqual(content(o.Object), content(a.target.all))
	})
}

// HTTP returns the method, URL path and content type with which to send Body.
func (a *Act) HTTP() (method, path, contentType string) {
	method = map[string]string{"create": http.MethodPost, "update": http.MethodPut, "patch": http.MethodPatch, "delete": http.MethodDelete}[a.Verb]
	name, contentType := a.Name, "application/json"
	if a.Verb == "create" && a.Subresource == "" {
		name = ""
	} else if a.Verb == "patch" {
		contentType = string(types.MergePatchType)
	}
	return method, apiserver.PathOf(a.Resource, a.Namespace, name, a.Subresource), contentType
}

// Options configures Next. With the zero value, nothing fails. Callbacks must not modify their
// arguments.
type Options struct {
	Now time.Time

	// Minor is the API server's minor version: 24 for 1.24. Zero stands for the newest.
	Minor int

	// OnDeadline, if not nil, receives each future time at which a controller may have work.
	OnDeadline func(time.Time)

	// PodPeriod is the time that a scheduled Pod takes to run, that each init container takes,
	// that its probes take to succeed, and that its containers take to terminate. It is rounded
	// down to seconds, as timestamps are.
	// A simulated Pod that runs to completion does so in periodsOfWork of them.
	PodPeriod time.Duration

	// OnPodWait, if not nil, is called for each Pod that is within such a period.
	OnPodWait func()

	// Disabled holds the names of the controllers that do nothing; see Select.
	Disabled map[string]bool

	// Hidden, if not nil, returns further stored objects. They count as owners and occupy their
	// names, but no controller acts on them.
	Hidden func() []*unstructured.Unstructured

	// Backends, if not nil, returns hidden Pods that count as the endpoints of Services.
	Backends func() []*unstructured.Unstructured

	// Postponed holds the Key of each request that cannot succeed for now, for example because its
	// webhook is down. Only the object that needs the request waits for it.
	Postponed map[string]bool

	// OnPostponed, if not nil, receives each of these keys whose request is still needed. It has
	// received all of them if Next returns nil.
	OnPostponed func(key string)

	// Kinds lists the served custom kinds; see KindsOf. Without it, the garbage collector assumes
	// that every kind is served and namespaced.
	Kinds map[schema.GroupKind]Kind

	// Programs, if not nil, knows the Pods whose containers are not simulated. They start only if
	// StartsPrograms is set.
	Programs       Programs
	StartsPrograms bool

	// KeepsRunning, if not nil, selects Pods that run until they are deleted, whatever their restartPolicy.
	KeepsRunning func(pod *unstructured.Unstructured) bool

	Faults

	// RootCertificate is published in each namespace's ConfigMap kube-root-ca.crt.
	RootCertificate string
}

// Next returns the next request, or nil if the cluster has converged. It does not modify the
// objects.
func Next(objects []*unstructured.Unstructured, options Options) (*Act, error) {
	w := newState(objects, options)
	for _, r := range rules {
		if options.Disabled[r.name] {
			continue
		}
		w.actor = r.actor
		if act := r.next(w); w.isDue(act) {
			act.User = r.userFor(act)
			return act, w.err
		}
	}
	return nil, w.err
}

// isDue reports whether there is a request, and it is not postponed.
func (w *state) isDue(act *Act) bool {
	if act == nil || len(w.options.Postponed) == 0 {
		return act != nil
	}
	key := act.Key()
	if w.options.Postponed[key] && w.options.OnPostponed != nil {
		w.options.OnPostponed(key)
	}
	return !w.options.Postponed[key]
}

// firstDue returns the first request that is due for any of several independent objects. Without one, it
// returns the first that is postponed, so that the work that needs all of them waits.
func (w *state) firstDue(objects []*object, request func(*object) *Act) (postponed *Act) {
	for _, o := range objects {
		act := request(o)
		if w.isDue(act) {
			return act
		}
		postponed = first(postponed, act)
	}
	return postponed
}

// forEach applies a rule to the objects of a kind until it returns a request.
func forEach(kind schema.GroupKind, rule func(*state, *object) *Act) func(*state) *Act {
	return func(w *state) *Act {
		for _, o := range w.kinds[kind] {
			if o.awaitsClaim {
				continue
			}
			if act := rule(w, o); w.isDue(act) {
				return act
			}
		}
		return nil
	}
}
