package proxy

import (
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/upstream"
)

// event serves a request for Events, other than a watch. They are not part of a snapshot, and are not
// even stored until the controller reads or watches one.
func (s *Session) event(q *request) *response {
	if q.Method == http.MethodGet {
		s.storeEvents()
	}
	if s.readsEvents {
		return s.Upstream.Do(q.upstream())
	}
	name, info := q.info.Name, *q.info
	info.Name = "" // so that one review serves all
	if denial := s.authorize(&request{info: &info, user: q.user}); denial != nil {
		return denial
	}
	if s.deferred = append(s.deferred, q.upstream()); q.Method == http.MethodPost {
		name, _ = upstream.NameIn(q.Payload)
		s.events[name] = &response{Code: http.StatusOK, Header: http.Header{"Content-Type": q.Header["Content-Type"]}, Body: q.Payload}
		return &response{Code: http.StatusCreated, Header: s.events[name].Header, Body: q.Payload}
	}
	if s.events[name] == nil {
		return errorResponse(apiError(http.StatusNotFound, metav1.StatusReasonNotFound, `events "`+name+`" not found`))
	}
	return s.events[name]
}

// storeEvents performs the deferred writes of Events, and defers no more.
func (s *Session) storeEvents() {
	deferred := s.deferred
	s.deferred, s.readsEvents = nil, true
	for _, q := range deferred {
		s.Upstream.Do(q)
	}
}
