package workload

import (
	"encoding/json"
	"net/http"
	"path"
	"slices"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/manifest"
)

// Sample is a custom resource among the user's initial objects.
type Sample struct {
	Object string // as in protocol.Edit
	Kind   schema.GroupVersionKind
	Spec   map[string]any
}

func (q *Request) object() string { return path.Join(q.kind.GroupKind().String(), q.namespace, q.name) }

func (in *Initial) isSample(q *Request) bool {
	return q.verb == applyVerb && in.created[q.source] && q.source.Source != manifest.InBundle && IsCustom(q.source)
}

// Samples returns those that have been created.
func (in *Initial) Samples() (all []Sample) {
	for _, q := range in.requests {
		var body struct{ Spec map[string]any }
		if in.isSample(q) && q.subresource == "" && json.Unmarshal(q.body, &body) == nil {
			all = append(all, Sample{Object: q.object(), Kind: q.kind, Spec: body.Spec})
		}
	}
	return all
}

// Variant is the workload of a derived edit.
type Variant struct {
	Steps Steps
	// Creation replaces the sample by the variant, unless the run begins with the sample. Each function returns a
	// webhooks.UnavailableError or an input error if the server does not accept its request.
	Creation []webhooks.Request
}

// Variant plans an edit. It returns an input error if that fits no sample.
func (in *Initial) Variant(edit *protocol.Edit) (v Variant, err error) {
	requests := slices.DeleteFunc(slices.Clone(in.requests), func(q *Request) bool { return !in.isSample(q) || q.object() != edit.Object })
	if len(requests) == 0 {
		return v, protocol.InputErrorf("there is no sample %s", edit.Object)
	}
	sample := requests[0]
	variant, step := *sample, *sample
	if variant.body, err = jsonpatch.MergePatch(sample.body, []byte(edit.Patch)); err != nil {
		return v, protocol.InputErrorf("the edit is no merge patch: %v", err)
	}
	step.verb, step.body = patchVerb, []byte(edit.Patch)
	if edit.IsReverted {
		if step.body, err = jsonpatch.CreateMergePatch(variant.body, sample.body); err != nil {
			return v, protocol.InputErrorf("the edit cannot be reverted: %v", err)
		}
		deletion := *sample
		deletion.verb, deletion.body = deleteVerb, nil
		for _, q := range slices.Concat([]*Request{&deletion, &variant}, requests[1:]) {
			v.Creation = append(v.Creation, func() error { return in.sendOfVariant(q) })
		}
	}
	v.Steps = Steps{{requests: []*Request{&step}}}
	return v, nil
}

func (in *Initial) sendOfVariant(q *Request) error {
	code, response, err := q.Send(in.api)
	switch {
	case err != nil || code < http.StatusBadRequest:
		return err
	case webhooks.IsUnavailable(code, response):
		return q.unavailable(response)
	}
	return protocol.InputErrorf("%s", apiserver.ErrorMessage(response))
}
