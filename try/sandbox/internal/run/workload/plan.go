package workload

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/manifest"
)

// Kinds resolves the served kinds; see apiserver.Kinds.
type Kinds interface {
	ResourceOf(schema.GroupVersionKind) (*meta.RESTMapping, error)
	Named(name string) (*meta.RESTMapping, error)
	HasStatus(schema.GroupVersionResource) bool
}

// Planner converts the user's input into requests.
type Planner struct {
	Kinds     Kinds
	Namespace string // of objects that name none
}

// Steps is a planned workload.
type Steps []step

type step struct {
	requests []*Request
	advance  time.Duration    // the time to let pass, if there are no requests
	client   *protocol.Client // the one to run, likewise

	isUpgrade bool
}

// Without returns the workload in which the steps with these numbers, counting from 1, do nothing.
func (all Steps) Without(numbers []int32) Steps {
	others := slices.Clone(all)
	for _, number := range numbers {
		others[number-1] = step{}
	}
	return others
}

// UpTo returns the workload that ends after the step with this number, or all of it for 0.
func (all Steps) UpTo(number int32) Steps {
	if number == 0 {
		return all
	}
	return all[:min(int(number), len(all))]
}

// Before returns the workload that ends before the step with this number, or all of it for 0.
func (all Steps) Before(number int32) Steps {
	if number == 0 {
		return all
	}
	return all[:min(int(number)-1, len(all))]
}

// IsDeletion reports whether the step with this number, counting from 1, deletes an object.
func (all Steps) IsDeletion(number int) bool {
	deletes := func(q *Request) bool { return q.verb == deleteVerb }
	return number > 0 && slices.ContainsFunc(all[number-1].requests, deletes)
}

// Plan converts a workload into requests, so that invalid steps are reported before any run.
func (p Planner) Plan(workload []manifest.Step) (all Steps, err error) {
	for _, given := range workload {
		requests, err := p.planStep(given)
		if err != nil {
			return nil, err
		}
		for _, q := range requests {
			if q.template, err = invariant.NewTemplate(q.body); err != nil {
				return nil, protocol.InputErrorf("%s: %v", q.origin, err)
			}
		}
		all = append(all, step{requests: requests, advance: given.Advance, client: given.GetRun(), isUpgrade: given.GetUpgrade()})
	}
	return all, nil
}

func (p Planner) planStep(given manifest.Step) (requests []*Request, err error) {
	if given.GetDelete() != "" {
		return p.planDeletion(given.GetDelete(), given.GetPropagation())
	}
	if given.Propagation != nil {
		return nil, protocol.InputErrorf("only a step with `delete` can have `propagation`")
	}
	if given.GetPatch() != nil {
		return p.planNamed(patchVerb, given.GetPatch().GetObject(), given.Merge)
	}
	for _, m := range given.Apply {
		found, err := p.planObject(m)
		if err != nil {
			return nil, err
		}
		requests = append(requests, found...)
	}
	return requests, nil
}

// propagations has the policies by their names in Step.propagation.
var propagations = map[string]metav1.DeletionPropagation{
	"background": metav1.DeletePropagationBackground,
	"foreground": metav1.DeletePropagationForeground,
	"orphan":     metav1.DeletePropagationOrphan,
}

func (p Planner) planDeletion(object, propagation string) ([]*Request, error) {
	policy, isKnown := propagations[cmp.Or(propagation, "background")]
	if !isKnown {
		return nil, protocol.InputErrorf("delete %s: `propagation` is %q; expected background, foreground or orphan", object, propagation)
	}
	requests, err := p.planNamed(deleteVerb, object, nil)
	for _, q := range requests {
		q.propagation = policy
	}
	return requests, err
}

func isNamespaced(mapping *meta.RESTMapping) bool {
	return mapping.Scope.Name() == meta.RESTScopeNameNamespace
}

// planNamed returns the requests for an object that is given as KIND/NAME or KIND/NAMESPACE/NAME.
func (p Planner) planNamed(action verb, object string, body []byte) ([]*Request, error) {
	origin := string(action) + " " + object
	parts := strings.Split(object, "/")
	if len(parts) != 2 && len(parts) != 3 {
		return nil, protocol.InputErrorf("%s: expected KIND/NAME or KIND/NAMESPACE/NAME", origin)
	}
	mapping, err := p.Kinds.Named(parts[0])
	if err != nil {
		return nil, protocol.InputErrorf("%s: %v", origin, err)
	}
	q := &Request{
		verb: action, kind: mapping.GroupVersionKind, resource: mapping.Resource, name: parts[len(parts)-1], body: body, origin: origin,
	}
	if isNamespaced(mapping) { // like kubectl, it ignores a namespace otherwise
		q.namespace = p.Namespace
		if len(parts) == 3 {
			q.namespace = parts[1]
		}
	}
	var patched map[string]json.RawMessage
	json.Unmarshal(body, &patched) // a deletion has no body
	if patched["status"] == nil || !p.Kinds.HasStatus(q.resource) {
		return []*Request{q}, nil
	}
	status := *q
	status.subresource = "status"
	if patchesOnlyStatus := len(patched) == 1; patchesOnlyStatus {
		return []*Request{&status}, nil
	}
	return []*Request{q, &status}, nil
}

// planObject returns the request that applies m, plus one for its status subresource if needed.
func (p Planner) planObject(m *manifest.Manifest) ([]*Request, error) {
	o := m.Object
	mapping, err := p.Kinds.ResourceOf(o.GroupVersionKind())
	if err != nil {
		return nil, protocol.InputErrorf("%s: kind %s of %s is not served; pass its CustomResourceDefinition with --crds",
			m.Origin(), o.GetKind(), o.GetAPIVersion())
	}
	q := &Request{
		verb: applyVerb, kind: mapping.GroupVersionKind, resource: mapping.Resource, name: o.GetName(), origin: m.Origin(), source: m,
	}
	if isNamespaced(mapping) {
		q.namespace = cmp.Or(o.GetNamespace(), p.Namespace)
	}
	if q.name == "" {
		q.verb = createVerb
	} else {
		dropNulls(o.Object)
	}
	unstructured.RemoveNestedField(o.Object, "metadata", "managedFields")
	unstructured.RemoveNestedField(o.Object, "metadata", "resourceVersion")
	if q.body, err = json.Marshal(o.Object); err != nil {
		return nil, fmt.Errorf("encoding %s: %w", q.origin, err)
	}
	fields, _ := o.Object["status"].(map[string]any)
	needsStatusRequest := len(fields) > 0 && q.verb == applyVerb && p.Kinds.HasStatus(q.resource)
	if !needsStatusRequest {
		return []*Request{q}, nil
	}
	status := *q
	status.subresource = "status"
	if status.body, err = json.Marshal(map[string]any{"status": fields}); err != nil {
		return nil, fmt.Errorf("encoding the status of %s: %w", q.origin, err)
	}
	return []*Request{q, &status}, nil
}

// dropNulls removes the fields without a value, as `kubectl apply` does. Server-side apply rejects some.
func dropNulls(value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			dropNulls(item)
		}
	case map[string]any:
		for key, member := range value {
			if member == nil {
				delete(value, key)
			}
			dropNulls(member)
		}
	}
}
