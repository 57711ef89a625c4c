package sandbox

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/manifest"
	"stopgap.dev/sandbox/internal/protocol"
)

// populate creates the initial objects, lets the cluster converge, and returns the snapshot ID.
func (s *sandbox) populate(q *protocol.OpenRequest) (string, error) {
	requests, err := s.planInitial()
	if err != nil {
		return "", err
	}
	if err := s.aggregateRoles(); err != nil {
		return "", err
	}
	if err := s.snapshots.HideExisting(); err != nil {
		return "", err
	}
	state := &protocol.Snapshot{Logs: map[string]string{}}
	late, err := s.applyInStages(requests, state)
	if err != nil {
		return "", err
	}
	if err := s.hideOwnPods(state); err != nil {
		return "", err
	}
	if err := s.mountVolumes(); err != nil {
		return "", err
	}
	requested := cmp.Or(q.Campaign.GetServiceAccount(), s.pods.account)
	if err := s.chooseAccount(requested); err != nil {
		return "", err
	}
	if len(late) > 0 {
		if err := s.populateWithWebhooks(q, late, state); err != nil {
			return "", err
		}
		if err := s.chooseAccount(requested); err != nil { // late objects may name an account
			return "", err
		}
	}
	if err := s.checkSamples(); err != nil {
		return "", err
	}
	if err := s.saveExternal(state, true); err != nil {
		return "", err
	}
	return s.saveNow(state)
}

// planInitial returns the requests for the initial objects, without the skipped ones.
func (s *sandbox) planInitial() (requests []*userRequest, err error) {
	for _, m := range manifest.WithNamespaces(s.input.Objects, s.namespace, s.pods.namespace) {
		found, err := s.planObject(m)
		switch {
		case err == nil:
			requests = append(requests, found...)
		case m.Source == manifest.InBundle && !scheme.Scheme.IsGroupRegistered(m.Object.GroupVersionKind().Group):
			s.input.SkipUnserved(m)
		case m.Source == manifest.InDirectory:
			s.input.Unusable(m.Origin(), err)
		default:
			return nil, err
		}
	}
	return requests, nil
}

// checkSamples fails if objects were skipped as unusable, and no other one was created.
func (s *sandbox) checkSamples() error {
	var reasons []string
	for _, one := range s.input.Skipped {
		if one.Unusable {
			reasons = append(reasons, one.File+": "+one.Reason)
		}
	}
	if len(reasons) == 0 || slices.ContainsFunc(s.input.Objects, func(m *manifest.Manifest) bool { return s.created[m] && m.Source != manifest.InBundle }) {
		return nil
	}
	return protocol.InputErrorf("none of the initial objects is usable:\n  %s", strings.Join(reasons, "\n  "))
}

// saveNow stores a snapshot with the current time. Rounding up keeps the clock of a run from it
// ahead of all stored timestamps.
func (s *sandbox) saveNow(state *protocol.Snapshot) (string, error) {
	state.TimeMs = s.world.Now().UnixMilli() + 1
	if s.snapshots.Start.IsZero() {
		s.snapshots.Start = s.world.Now()
	}
	return s.snapshots.Save(state)
}

// stageOf orders the initial objects: first what admission plugins look up, then webhooks and
// policies, and then the objects that they apply to.
func stageOf(a *userRequest) int {
	prerequisites := []string{"Namespace", "ServiceAccount", "LimitRange", "ResourceQuota", "PriorityClass", "RuntimeClass", "StorageClass", "IngressClass", "Node"}
	switch {
	case a.kind.Group == "rbac.authorization.k8s.io" || slices.Contains(prerequisites, a.kind.Kind):
		return 0
	case a.kind.Group == "admissionregistration.k8s.io":
		return 1
	}
	return 2
}

// applyInStages lets the cluster converge after each stage; a Pod needs its namespace's default
// ServiceAccount, for example. It returns the requests that need the controller's webhooks.
func (s *sandbox) applyInStages(requests []*userRequest, state *protocol.Snapshot) (late []*userRequest, err error) {
	for stage := range 3 {
		for _, a := range requests {
			if stageOf(a) != stage {
				continue
			}
			isLate := a.subresource != "" && len(late) > 0 && late[len(late)-1].source == a.source
			if !isLate {
				err = s.applyInitial(a)
			}
			if isLate || isNoWebhook(err) {
				late = append(late, a)
			} else if err != nil {
				return nil, err
			}
		}
		if stage == 0 {
			if err := s.createOwnDeployments(); err != nil {
				return nil, err
			}
		}
		if err := s.converge(state); err != nil {
			return nil, err
		}
	}
	return late, nil
}

// applyInitial returns a noWebhook if the request needs a webhook that is not being served.
func (s *sandbox) applyInitial(a *userRequest) error {
	if a.subresource != "" && !s.created[a.source] {
		return nil
	}
	code, response, err := s.send(a)
	switch {
	case err != nil:
		return err
	case isWebhookUnavailable(code, response):
		return noWebhook(a.origin + ": " + apiserver.ErrorMessage(response))
	case code < http.StatusBadRequest:
		s.created[a.source] = true
	case a.source.Source == manifest.InDirectory && a.subresource == "":
		s.input.Unusable(a.origin, a.rejection(response))
	default:
		return a.rejection(response)
	}
	return nil
}

// noWebhook is the API server's message about a webhook that it could not call.
type noWebhook string

func (e noWebhook) Error() string { return string(e) }

func isNoWebhook(err error) bool {
	_, is := err.(noWebhook)
	return is
}

// converge runs the built-in controllers until they have no work left.
func (s *sandbox) converge(state *protocol.Snapshot) error {
	if _, err := s.snapshots.Refresh(); err != nil {
		return err
	}
	for {
		if err := s.updateRoutes(); err != nil { // for Pod stubs
			return err
		}
		next, err := s.nextAct(state)
		if err != nil || next == nil {
			return err
		}
		code, response, err := s.perform(next)
		if err != nil {
			return err
		}
		if _, err := s.snapshots.Refresh(); err != nil {
			return err
		}
		hasFailed := code >= http.StatusBadRequest || !next.HadEffect(s.snapshots.Objects())
		if isWebhookUnavailable(code, response) || hasFailed && !s.cluster.mayRetry(next) {
			return nil // retried when the controller runs
		}
	}
}
