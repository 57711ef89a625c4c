package proxy

import (
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
)

// stage is the progress of a stale-state fault. Informers may catch up in any order. Custom kinds
// do so last, which is the harder case for a controller.
type stage int

const (
	nothingStale stage = iota
	customKindsStale
	allKindsStale
)

// stageDurations is the virtual time that the controller gets to act on each stale view. The first
// also covers a delay between filling the caches and starting the workers.
var stageDurations = map[stage]time.Duration{allKindsStale: 45 * time.Second, customKindsStale: 10 * time.Second}

// staleness tracks the reads that permit a stale response.
type staleness struct {
	stage     stage
	only      string          // if not empty, no other GROUP/KIND is stale
	version   int64           // the resourceVersion of the older state
	served    map[string]bool // kinds that were served from the older state
	onEffect  func()
	tolerated bool // some read has permitted the older state
}

// ServeStale serves the state at an older resourceVersion to the reads that permit it. kind is the only stale
// GROUP/KIND, or empty for all kinds. It requires that MayHoldEvents is false.
func (s *Session) ServeStale(kind string, version int64, onEffect func()) {
	s.stale = staleness{stage: allKindsStale, only: kind, version: version, served: map[string]bool{}, onEffect: onEffect}
}

func (s *staleness) affects(kind string) bool {
	if s.only != "" && s.only != kind {
		return false
	}
	group, _, _ := strings.Cut(kind, "/")
	isCustom := !scheme.Scheme.IsGroupRegistered(group)
	return s.stage == allKindsStale || (s.stage == customKindsStale && isCustom)
}

// oldestPermitted returns the oldest resourceVersion of the state that a read may return. It
// returns false if the server has no choice, or the read returns no state. The rules are from
// https://kubernetes.io/docs/reference/using-api/api-concepts/#resource-versions.
func oldestPermitted(q *request) (int64, bool) {
	query, verb := q.URL.Query(), q.info.Verb
	version, err := strconv.ParseInt(query.Get("resourceVersion"), 10, 64)
	if err != nil { // "most recent"
		return 0, false
	}
	switch verb {
	case "list":
		match := metav1.ResourceVersionMatch(query.Get("resourceVersionMatch"))
		limit, _ := strconv.Atoi(query.Get("limit"))
		isImplicitlyExact := match == "" && version > 0 && limit > 0
		isExact := match == metav1.ResourceVersionMatchExact || isImplicitlyExact
		return version, !isExact && query.Get("continue") == ""
	case "watch":
		return version, q.hasInitialEvents()
	}
	return version, verb == "get"
}

// staleVersionFor returns the resourceVersion at which to serve a read, or 0 for the current state.
func (s *Session) staleVersionFor(q *request) int64 {
	oldest, ok := oldestPermitted(q)
	if !ok || q.info.Subresource != "" {
		return 0
	}
	if oldest == 0 { // a new process knows no other version
		s.usage.staleReadable[q.kind] = true
	}
	if !s.stale.affects(q.kind) || oldest > s.stale.version {
		return 0
	}
	s.stale.tolerated = true
	return s.stale.version
}

// HadStaleTolerantRead reports whether any read has permitted the state of a stale-state fault. A client that is
// refused a streaming list may fall back on a consistent list, which does not.
func (s *Session) HadStaleTolerantRead() bool { return s.stale.tolerated }

// refuseStreamingList returns the response of a cluster without that feature during a stale-state
// fault, and otherwise nil. A streaming list is consistent, but client-go then falls back on a list
// that may be stale.
func (s *Session) refuseStreamingList(q *request) *response {
	if !q.isSet("sendInitialEvents") || q.URL.Query().Get("resourceVersion") != "" {
		return nil
	}
	s.usage.staleReadable[q.kind] = true
	s.usage.streamsLists = true
	if s.stale.version == 0 {
		return nil
	}
	return errorResponse(APIError(http.StatusUnprocessableEntity, metav1.StatusReasonInvalid,
		`ListOptions.meta.k8s.io "" is invalid: sendInitialEvents: Forbidden: sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled`))
}

// StreamsLists reports whether the controller has asked for a consistent streaming list.
func (s *Session) StreamsLists() bool { return s.usage.streamsLists }

// servedStale notes a response from the older state. The first for each kind restarts the stage.
func (s *Session) servedStale(q *request) {
	kind := q.kind
	s.stale.onEffect()
	if !s.stale.served[kind] {
		s.stale.served[kind] = true
		s.holdFor(stageDurations[s.stale.stage])
	}
}

// extendStaleness restarts the first stage, because the controller could not act on it so far.
func (s *Session) extendStaleness() {
	// An election that reads its lock stale could otherwise never end.
	isLockStale := s.stale.served["coordination.k8s.io/Lease"]
	if s.stale.stage == allKindsStale && len(s.stale.served) > 0 && !isLockStale {
		s.holdFor(stageDurations[allKindsStale])
	}
}

// endStaleStage lets the next group of kinds catch up.
func (s *Session) endStaleStage() {
	s.stale.stage = max(nothingStale, s.stale.stage-1)
	if s.stale.stage != nothingStale {
		s.holdFor(stageDurations[s.stale.stage])
	}
}

// StaleReadable returns every GROUP/KIND that a stale-state fault could have affected, sorted.
func (s *Session) StaleReadable() []string {
	return slices.Sorted(maps.Keys(s.usage.staleReadable))
}
