package sandbox

import (
	"net/http"
	"slices"

	"stopgap.dev/sandbox/internal/manifest"
	"stopgap.dev/sandbox/internal/protocol"
)

// populate creates the initial objects, lets the cluster converge, and returns the snapshot ID.
func (s *sandbox) populate(q *protocol.OpenRequest, given []*manifest.Manifest) (string, error) {
	requests, err := s.planApply(manifest.WithNamespaces(given))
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
	if state.External, err = s.dependency.save(); err != nil {
		return "", err
	}
	late, err := s.applyInStages(requests, state)
	if err != nil {
		return "", err
	}
	if err := s.chooseAccount(q.ServiceAccount); err != nil {
		return "", err
	}
	if len(late) > 0 {
		if err := s.populateWithWebhooks(q, late, state); err != nil {
			return "", err
		}
		if err := s.chooseAccount(q.ServiceAccount); err != nil { // late objects may name an account
			return "", err
		}
	}
	return s.saveNow(state)
}

// saveNow stores a snapshot with the current time. Rounding up keeps the clock of a run from it
// ahead of all stored timestamps.
func (s *sandbox) saveNow(state *protocol.Snapshot) (string, error) {
	state.TimeMs = s.clock.Now().UnixMilli() + 1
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
			if isLate || err == errNoWebhook {
				late = append(late, a)
			} else if err != nil {
				return nil, err
			}
		}
		if err := s.converge(state); err != nil {
			return nil, err
		}
	}
	return late, nil
}

// applyInitial returns errNoWebhook if the request needs a webhook that is not being served.
func (s *sandbox) applyInitial(a *userRequest) error {
	code, response, err := s.send(a)
	switch {
	case err != nil:
		return err
	case isWebhookUnavailable(code, response):
		return errNoWebhook
	case code >= http.StatusBadRequest:
		return a.rejection(response)
	}
	return nil
}

var errNoWebhook = protocol.InputErrorf("the controller's webhook does not respond; check that it serves every configured path")

// converge runs the built-in controllers until they have no work left.
func (s *sandbox) converge(state *protocol.Snapshot) error {
	for {
		if _, err := s.snapshots.Refresh(); err != nil {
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
		if isWebhookUnavailable(code, response) || code >= http.StatusBadRequest && !s.cluster.mayRetry(next) {
			return nil // retried when the controller runs
		}
	}
}
