package proxy

import (
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/client-go/kubernetes/scheme"
)

// stage is the progress of a STALE_STATE fault. Informers may catch up in any order. Custom kinds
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
	stage    stage
	only     string          // if not empty, no other GROUP/KIND is stale
	version  uint64          // the resourceVersion of the older state
	readable map[string]bool // kinds that were read at any resourceVersion
	served   map[string]bool // kinds that were served from the older state
}

func (s *staleness) affects(kind string) bool {
	if s.only != "" && s.only != kind {
		return false
	}
	group, _, _ := strings.Cut(kind, "/")
	return s.stage == allKindsStale || s.stage == customKindsStale && !scheme.Scheme.IsGroupRegistered(group)
}

// oldestPermitted returns the oldest resourceVersion of the state that a read may return. It
// returns false if the server has no choice, or the read returns no state. The rules are from
// https://kubernetes.io/docs/reference/using-api/api-concepts/#resource-versions.
func oldestPermitted(q *http.Request, verb string) (uint64, bool) {
	query := q.URL.Query()
	version, err := strconv.ParseUint(query.Get("resourceVersion"), 10, 64)
	if err != nil { // "most recent"
		return 0, false
	}
	switch verb {
	case "list":
		match := metav1.ResourceVersionMatch(query.Get("resourceVersionMatch"))
		limit, _ := strconv.Atoi(query.Get("limit"))
		isExact := match == metav1.ResourceVersionMatchExact || match == "" && version > 0 && limit > 0
		return version, !isExact && query.Get("continue") == ""
	case "watch":
		return version, isSet(q, "sendInitialEvents") || version == 0 && !query.Has("sendInitialEvents")
	}
	return version, verb == "get"
}

// staleVersionFor returns the resourceVersion at which to serve a read, or "" for the current state.
func (s *Session) staleVersionFor(q *http.Request, info *apirequest.RequestInfo) string {
	oldest, ok := oldestPermitted(q, info.Verb)
	if !ok || info.Subresource != "" || wantsSocket(q) {
		return ""
	}
	kind := s.kindIn(info)
	s.mu.Lock()
	defer s.mu.Unlock()
	if oldest == 0 { // a new process knows no other version
		s.stale.readable[kind] = true
	}
	if !s.stale.affects(kind) || oldest > s.stale.version {
		return ""
	}
	return strconv.FormatUint(s.stale.version, 10)
}

// servedStale notes a response from the older state. The first for each kind restarts the stage.
func (s *Session) servedStale(info *apirequest.RequestInfo) {
	s.fired.Store(true)
	kind := s.kindIn(info)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.stale.served[kind] {
		s.stale.served[kind] = true
		s.holdFor(stageDurations[s.stale.stage])
	}
}

// extendStaleness restarts the first stage, because the controller could not act on it so far.
func (s *Session) extendStaleness() {
	s.mu.Lock()
	defer s.mu.Unlock()
	// An election that reads its lock stale could otherwise never end.
	if s.stale.stage == allKindsStale && len(s.stale.served) > 0 && !s.stale.served["coordination.k8s.io/Lease"] {
		s.holdFor(stageDurations[allKindsStale])
	}
}

// endStaleStage lets the next group of kinds catch up. Session.mu must be held.
func (s *Session) endStaleStage() {
	s.stale.stage = max(nothingStale, s.stale.stage-1)
	if s.stale.stage != nothingStale {
		s.holdFor(stageDurations[s.stale.stage])
	}
}

// StaleReadable returns every GROUP/KIND that a STALE_STATE fault could have affected, sorted.
func (s *Session) StaleReadable() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.stale.readable))
}
