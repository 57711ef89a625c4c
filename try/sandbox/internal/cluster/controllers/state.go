package controllers

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// object is a stored object with its frequently used fields extracted.
type object struct {
	stored                 *unstructured.Unstructured
	all                    fields
	metadata, spec, status fields
	kind                   schema.GroupKind
	namespace, name, uid   string
	deleting               bool
	controller             any // the controller owner reference, or nil

	// awaitsClaim is set if the adoption or the release of a child is postponed. The later rules skip
	// the object, because they would miscount its children.
	awaitsClaim bool
}

func newObject(stored *unstructured.Unstructured) *object {
	all := stored.Object
	group, _, found := strings.Cut(text(all, "apiVersion"), "/")
	if !found {
		group = ""
	}
	metadata := part(all, "metadata")
	o := &object{
		stored: stored, all: all, metadata: metadata, spec: part(all, "spec"), status: part(all, "status"),
		kind:      schema.GroupKind{Group: group, Kind: text(all, "kind")},
		namespace: text(metadata, "namespace"), name: text(metadata, "name"), uid: text(metadata, "uid"),
		deleting: text(metadata, "deletionTimestamp") != "",
	}
	for _, owner := range o.owners() {
		if yes(owner, "controller") {
			o.controller = owner
		}
	}
	return o
}

func (o *object) owners() []any     { return list(o.metadata, "ownerReferences") }
func (o *object) finalizers() []any { return list(o.metadata, "finalizers") }
func (o *object) labels() fields    { return part(o.metadata, "labels") }
func (o *object) generation() int   { return number(0, o.metadata, "generation") }

// identity returns the preconditions for a write. Objects read directly from etcd have no
// resourceVersion.
func (o *object) identity() fields {
	identity := fields{"uid": o.uid}
	if version := text(o.metadata, "resourceVersion"); version != "" {
		identity["resourceVersion"] = version
	}
	return identity
}

// place is the key for looking up an object by name.
type place struct {
	kind            schema.GroupKind
	namespace, name string
}

// state indexes the stored objects, in an order that does not depend on UIDs or timestamps.
type state struct {
	options  Options
	objects  []*object
	kinds    map[schema.GroupKind][]*object
	places   map[place]*object
	children map[string][]*object // by owner UID
	actor    string               // of the current rule
	err      error
}

func newState(objects []*unstructured.Unstructured, options Options) *state {
	w := &state{
		options:  options,
		objects:  make([]*object, 0, len(objects)),
		kinds:    map[schema.GroupKind][]*object{},
		places:   make(map[place]*object, len(objects)),
		children: map[string][]*object{},
	}
	for _, stored := range objects {
		o := newObject(stored)
		w.kinds[o.kind] = append(w.kinds[o.kind], o)
		w.places[place{o.kind, o.namespace, o.name}] = o
	}
	for _, kind := range slices.SortedFunc(maps.Keys(w.kinds), func(a, b schema.GroupKind) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Kind, b.Kind))
	}) {
		slices.SortFunc(w.kinds[kind], func(a, b *object) int {
			return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.name, b.name))
		})
		w.objects = append(w.objects, w.kinds[kind]...)
	}
	for _, o := range w.objects {
		for _, owner := range o.owners() {
			uid := text(owner, "uid")
			w.children[uid] = append(w.children[uid], o)
		}
	}
	return w
}

func (w *state) find(kind schema.GroupKind, namespace, name string) *object {
	return w.places[place{kind, namespace, name}]
}

// findStored is like find, but also searches the hidden objects.
func (w *state) findStored(kind schema.GroupKind, namespace, name string) *object {
	if o := w.find(kind, namespace, name); o != nil {
		return o
	}
	if w.options.Hidden != nil {
		for _, o := range w.options.Hidden() {
			if o.GetName() == name && o.GetNamespace() == namespace && o.GroupVersionKind().GroupKind() == kind {
				return newObject(o)
			}
		}
	}
	return nil
}

// now returns the current time as an API timestamp.
func (w *state) now() string { return w.options.Now.UTC().Format(time.RFC3339) }

// create returns a create request, or nil if the namespace is terminating.
func (w *state) create(kind schema.GroupKind, body fields) *Act {
	namespace := text(body, "metadata", "namespace")
	if in := w.find(namespaceKind, "", namespace); in != nil && in.deleting {
		return nil
	}
	resource := w.resource(kind, "")
	body = merged(w.withoutNewFields(kind, body), fields{"apiVersion": resource.GroupVersion().String(), "kind": kind.Kind})
	return w.act(&Act{Actor: w.actor, Verb: "create", Resource: resource, Kind: kind.Kind, Namespace: namespace, Name: text(body, "metadata", "name")}, body)
}

// patch returns a merge patch request, or nil if it would change nothing.
func (w *state) patch(o *object, change fields) *Act { return w.patchPart(o, "", change) }

// patchStatus is patch for the object's status.
func (w *state) patchStatus(o *object, status fields) *Act {
	return w.patchPart(o, "status", fields{"status": status})
}

func (w *state) patchPart(o *object, subresource string, change fields) *Act {
	change = w.withoutNewFields(o.kind, change)
	if !changes(o.all, change) {
		return nil
	}
	change = with(change, "metadata", merged(part(change, "metadata"), o.identity()))
	act := w.on(o, "patch")
	act.Subresource = subresource
	return w.act(act, change)
}

// remove returns a delete request with preconditions. `more` holds additional DeleteOptions.
func (w *state) remove(o *object, more fields) *Act {
	return w.act(w.on(o, "delete"), merged(fields{"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": o.identity()}, more))
}

// on builds a request for an existing object.
func (w *state) on(o *object, verb string) *Act {
	return &Act{Actor: w.actor, Verb: verb, Resource: w.resource(o.kind, text(o.all, "apiVersion")), Kind: o.kind.Kind, Namespace: o.namespace, Name: o.name, target: o}
}

func (w *state) act(act *Act, body fields) *Act {
	var err error
	if act.Body, err = json.Marshal(body); err != nil {
		w.err = fmt.Errorf("%s %s %s/%s: %w", act.Verb, act.Kind, act.Namespace, act.Name, err)
	}
	return act
}

func (w *state) removeFinalizer(o *object, finalizer string) *Act {
	return w.patch(o, fields{"metadata": fields{"finalizers": without(o.finalizers(), finalizer)}})
}

// first returns the first non-nil request.
func first(acts ...*Act) *Act {
	for _, act := range acts {
		if act != nil {
			return act
		}
	}
	return nil
}
