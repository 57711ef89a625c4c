// Package workload makes the user's requests, as kubectl would: it defines the CRDs, creates the initial
// objects, and applies the workload's steps during a run. Nothing here is safe for concurrent use.
//
// See docs/internals/try.md#the-run-loop.
package workload

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/manifest"
)

// API makes a request as an administrator. The error is for a request that has no response.
type API func(method, uri, contentType string, body []byte) (code int, response []byte, err error)

// verb is the action of a Request, as in WriteRecord.verb.
type verb string

const (
	applyVerb  verb = "apply"
	createVerb verb = "create"
	patchVerb  verb = "patch"
	deleteVerb verb = "delete"
)

// Request is one write to an object.
type Request struct {
	verb        verb
	kind        schema.GroupVersionKind
	resource    schema.GroupVersionResource
	namespace   string
	name        string
	subresource string
	body        []byte
	propagation metav1.DeletionPropagation // of a deletion; empty for the background
	template    *invariant.Template        // yields the body of a workload step; may be nil
	origin      string                     // for error messages: FILE:LINE, or the verb and the object
	source      *manifest.Manifest         // nil if there is no file
}

// Origin returns where the user has asked for the request.
func (q *Request) Origin() string { return q.origin }

// Namespace returns the namespace of the request's object, or "".
func (q *Request) Namespace() string { return q.namespace }

// Send makes the request, with server-side apply.
func (q *Request) Send(api API) (code int, response []byte, err error) {
	const options = "?fieldManager=kubectl&fieldValidation=Strict"
	path := apiserver.PathOf(q.resource, q.namespace, q.name, q.subresource)
	switch {
	case q.verb == deleteVerb:
		body := fmt.Appendf(nil, `{"propagationPolicy":%q}`, cmp.Or(q.propagation, metav1.DeletePropagationBackground))
		code, response, err = api(http.MethodDelete, path, "application/json", body)
	case q.verb == createVerb:
		code, response, err = api(http.MethodPost, path+"?fieldValidation=Strict", "application/json", q.body)
	case q.verb == patchVerb || q.subresource != "":
		code, response, err = api(http.MethodPatch, path+options, string(types.MergePatchType), q.body)
	default:
		code, response, err = api(http.MethodPatch, path+options+"&force=true", string(types.ApplyYAMLPatchType), q.body)
	}
	if err != nil {
		return 0, nil, fmt.Errorf("the request to %s %s: %w", q.verb, path, err)
	}
	return code, response, nil
}

// Record describes the request as a write that got the given status.
func (q *Request) Record(by protocol.WriteRecord_Writer, code int) *protocol.WriteRecord {
	return &protocol.WriteRecord{
		By: by, Verb: string(q.verb), Group: q.kind.Group, Kind: q.kind.Kind,
		Namespace: q.namespace, Name: q.name, Subresource: q.subresource, Code: int32(code),
	}
}

// rejection converts the API server's error response into an input error with a source location.
func (q *Request) rejection(response []byte) error {
	if q.source == nil && q.kind.Kind == "Secret" {
		return protocol.InputErrorf("%s: %s", q.origin, apiserver.RejectedSecret)
	} else if q.source == nil {
		return protocol.InputErrorf("%s: %s", q.origin, apiserver.ErrorMessage(response))
	}
	return q.source.FieldError(apiserver.ErrorMessage(response))
}

// Deletion returns the request that deletes a stored object, or nil if its version is not served.
func Deletion(kinds Kinds, o *unstructured.Unstructured) *Request {
	mapping, err := kinds.ResourceOf(o.GroupVersionKind())
	if err != nil {
		return nil
	}
	return &Request{
		verb: deleteVerb, kind: mapping.GroupVersionKind, resource: mapping.Resource, namespace: o.GetNamespace(), name: o.GetName(),
	}
}

// Undo returns the request that reverts the creation or modification of an object, or nil if its version
// is not served.
func Undo(kinds Kinds, change invariant.Change) (*Request, error) {
	q := Deletion(kinds, change.After)
	if q == nil || change.Before == nil {
		return q, nil
	}
	patch, err := jsonpatch.CreateMergePatch(editable(change.After), editable(change.Before))
	if err != nil {
		return nil, fmt.Errorf("undoing a write to %s: %w", invariant.NameOf(change.After), err)
	}
	q.verb, q.body = patchVerb, patch
	return q, nil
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
