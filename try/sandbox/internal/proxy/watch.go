package proxy

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"

	"stopgap.dev/sandbox/internal/health"
)

// watch is an open watch of the controller.
type watch struct {
	stream
	kind   string // GROUP/KIND
	cancel context.CancelFunc

	// Guarded by Session.mu.
	isStale        bool // it continues from the stale state
	isDisconnected bool // it is being closed, and counts as a request in flight until then
}

// event is a watch event in JSON.
type event struct {
	Type   string `json:"type"`
	Object any    `json:"object"`
}

// watch serves a watch or a streaming list.
func (s *Session) watch(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	s.requests.MarkStarted()
	s.requests.AddInFlight(1)
	established := sync.OnceFunc(func() { s.requests.AddInFlight(-1) })
	defer established()
	kind := s.kindIn(info)
	s.host.Read(kind, info.Namespace, info.Name)
	s.host.Accessed(health.Access{Resource: resourceIn(info), Served: kind != info.APIGroup+"/"+info.Resource, Needed: true})
	if s.isExpired(kind, q) {
		expiredResponse(q).send(w)
		return
	}
	ctx, cancel := context.WithCancel(q.Context())
	defer cancel()
	one := &watch{kind: kind, cancel: cancel}
	one.ResponseWriter, one.holds = w, func() bool {
		if s.beforeEvent != nil && !s.over() {
			s.beforeEvent(kind)
		}
		return s.holds(one)
	}
	q = s.startStaleWatch(one, q.WithContext(ctx), info)
	one.onHeader = established
	s.addWatch(one, q)
	defer s.removeWatch(one)
	s.proxy.Server.Handler.ServeHTTP(&one.stream, q)
	one.deliver()
}

// resumesAt returns the resourceVersion after which a watch starts, or 0 if it names none or
// begins with the existing objects.
func resumesAt(q *http.Request) uint64 {
	if isSet(q, "sendInitialEvents") {
		return 0
	}
	version, _ := strconv.ParseUint(q.URL.Query().Get("resourceVersion"), 10, 64)
	return version
}

func (s *Session) addWatch(one *watch, q *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	version := resumesAt(q)
	one.isStale = s.stale.served[one.kind] && version > 0 && version <= s.stale.version
	s.watches[one], s.watched[one.kind] = true, true
}

func (s *Session) removeWatch(one *watch) {
	one.close()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.watches, one)
	if one.isDisconnected {
		s.requests.AddInFlight(-1)
	}
}

// IsWatched reports whether the controller has watched a kind, given as GROUP/KIND.
func (s *Session) IsWatched(kind string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watched[kind]
}

// Watched returns every GROUP/KIND that the controller has watched, sorted.
func (s *Session) Watched() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.watched))
}

// expiredResponse is 410 Gone, which makes the client list again.
func expiredResponse(q *http.Request) response {
	status := apiError(http.StatusGone, metav1.StatusReasonExpired, "too old resource version")
	if wantsSocket(q) {
		return errorResponse(status)
	}
	return jsonResponse(http.StatusOK, event{"ERROR", status})
}
