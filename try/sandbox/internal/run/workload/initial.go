package workload

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/manifest"
)

// Stage orders the initial objects. The cluster must converge after each; a Pod needs its namespace's
// default ServiceAccount, for example.
type Stage int

const (
	// Prerequisites are the objects that admission plugins look up.
	Prerequisites Stage = iota
	// Admission holds the webhooks and policies.
	Admission
	// Rest holds the objects that these apply to.
	Rest
)

var prerequisiteKinds = []string{
	"Namespace", "ServiceAccount", "LimitRange", "ResourceQuota", "PriorityClass", "RuntimeClass", "StorageClass", "IngressClass", "Node",
}

func (q *Request) stage() Stage {
	switch {
	case q.kind.Group == "rbac.authorization.k8s.io" || slices.Contains(prerequisiteKinds, q.kind.Kind):
		return Prerequisites
	case q.kind.Group == "admissionregistration.k8s.io":
		return Admission
	}
	return Rest
}

// Initial creates the initial objects. It notes those that it skips in their Input.
type Initial struct {
	planner  Planner
	api      API
	input    *manifest.Input
	requests []*Request
	late     []*Request
	created  map[*manifest.Manifest]bool
	planned  map[*manifest.Manifest]bool
	staged   map[*Request]bool // ApplyStage has taken it
}

// NewInitial returns an Initial without objects.
func (p Planner) NewInitial(api API, input *manifest.Input) *Initial {
	return &Initial{
		planner: p, api: api, input: input,
		created: map[*manifest.Manifest]bool{}, planned: map[*manifest.Manifest]bool{}, staged: map[*Request]bool{},
	}
}

// Add plans those of the objects that it has not seen before.
func (in *Initial) Add(objects []*manifest.Manifest) error {
	for _, m := range objects {
		if in.planned[m] {
			continue
		}
		in.planned[m] = true
		requests, err := in.plan(m)
		if err != nil {
			return err
		}
		in.requests = append(in.requests, requests...)
	}
	return nil
}

// plan returns no request for an object that it skips.
func (in *Initial) plan(m *manifest.Manifest) ([]*Request, error) {
	requests, err := in.planner.planObject(m)
	switch {
	case err == nil:
	case m.Source == manifest.InBundle && IsCustom(m):
		in.input.SkipUnserved(m)
	case m.Source == manifest.InDirectory:
		in.input.Unusable(m.Origin(), err)
	default:
		return nil, err
	}
	return requests, nil
}

// IsCustom reports whether the kind of an object needs a CRD.
func IsCustom(m *manifest.Manifest) bool {
	return !scheme.Scheme.IsGroupRegistered(m.Object.GroupVersionKind().Group)
}

// ApplyStage makes the new requests of a stage, and adds those that need the controller's webhooks to Late.
func (in *Initial) ApplyStage(stage Stage) error {
	for _, q := range in.requests {
		if q.stage() != stage || in.staged[q] {
			continue
		}
		in.staged[q] = true
		if in.isStatusOfLate(q) {
			in.late = append(in.late, q)
			continue
		}
		err := in.Apply(q)
		if _, isLate := errors.AsType[webhooks.UnavailableError](err); isLate {
			in.late = append(in.late, q)
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (in *Initial) isStatusOfLate(q *Request) bool {
	return q.subresource != "" && len(in.late) > 0 && in.late[len(in.late)-1].source == q.source
}

// Late returns the requests that remain for Apply once the controller serves its webhooks.
func (in *Initial) Late() []*Request { return in.late }

// Apply makes one request. It returns a webhooks.UnavailableError if that needs a webhook which is not
// being served.
func (in *Initial) Apply(q *Request) error {
	isStatus := q.subresource != ""
	if isStatus && !in.created[q.source] {
		return nil
	}
	code, response, err := q.Send(in.api)
	switch {
	case err != nil:
		return err
	case webhooks.IsUnavailable(code, response):
		return q.unavailable(response)
	case code < http.StatusBadRequest:
		in.created[q.source] = true
	case q.source.Source == manifest.InDirectory && !isStatus:
		in.input.Unusable(q.origin, q.rejection(response))
	default:
		return q.rejection(response)
	}
	return nil
}

// Create applies an object of the bundle that is not among the initial ones. It returns the stored object, or nil if
// its kind is not served. Its errors are those of Apply.
func (in *Initial) Create(m *manifest.Manifest) (*unstructured.Unstructured, error) {
	requests, err := in.plan(m)
	if len(requests) == 0 {
		return nil, err
	}
	q, created := requests[0], &unstructured.Unstructured{}
	code, response, err := q.Send(in.api)
	switch {
	case err != nil:
		return nil, err
	case webhooks.IsUnavailable(code, response):
		return nil, q.unavailable(response)
	case code >= http.StatusBadRequest:
		return nil, q.rejection(response)
	}
	return created, created.UnmarshalJSON(response)
}

func (q *Request) unavailable(response []byte) error {
	return webhooks.UnavailableError(q.origin + ": " + apiserver.ErrorMessage(response))
}

// CreateOptional creates an object that is not among the initial ones. It returns its UID, or "" if the
// server rejects it.
func (in *Initial) CreateOptional(m *manifest.Manifest) (types.UID, error) {
	requests, err := in.planner.planObject(m)
	if err != nil {
		return "", err
	}
	code, response, err := requests[0].Send(in.api)
	if err != nil {
		return "", err
	}
	var created unstructured.Unstructured
	if code >= http.StatusBadRequest || created.UnmarshalJSON(response) != nil {
		in.input.SkipRejected(m, apiserver.ErrorMessage(response))
		return "", nil
	}
	return created.GetUID(), nil
}

// CheckUsable fails if objects were skipped as unusable, and the user's files had no other one.
func (in *Initial) CheckUsable() error {
	var reasons []string
	for _, one := range in.input.Skipped {
		if one.Unusable {
			reasons = append(reasons, one.File+": "+one.Reason)
		}
	}
	isUsable := func(m *manifest.Manifest) bool { return in.created[m] && m.Source != manifest.InBundle }
	if len(reasons) == 0 || slices.ContainsFunc(in.input.Objects, isUsable) {
		return nil
	}
	return protocol.InputErrorf("none of the initial objects is usable:\n  %s", strings.Join(reasons, "\n  "))
}
