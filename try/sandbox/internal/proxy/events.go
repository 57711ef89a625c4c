package proxy

import (
	"net/http"

	"stopgap.dev/sandbox/internal/upstream"
)

// event serves a request for Events, other than a watch. They are not part of a snapshot, and are not
// even stored until the controller does more than to create named ones and patch them.
func (s *Session) event(q *request) *response {
	name, info := q.info.Name, *q.info
	if q.Method == http.MethodPost {
		name, _ = upstream.NameIn(q.Payload)
	}
	isNew, isUpdate := q.Method == http.MethodPost && name != "" && s.events[name] == nil, q.Method == http.MethodPatch && s.events[name] != nil
	if !isNew && !isUpdate {
		s.StoreEvents()
	}
	if s.readsEvents {
		return s.Upstream.Do(q.upstream())
	}
	info.Name = "" // so that one review serves all
	if denial := s.authorize(&request{info: &info, user: q.user}); denial != nil {
		return denial
	}
	if s.deferred = append(s.deferred, q.upstream()); isNew {
		s.events[name] = &response{Code: http.StatusOK, Header: http.Header{"Content-Type": q.Header["Content-Type"]}, Body: q.Payload}
		return &response{Code: http.StatusCreated, Header: s.events[name].Header, Body: q.Payload}
	}
	return s.events[name]
}

// StoreEvents performs the deferred writes of Events, and defers no more.
func (s *Session) StoreEvents() {
	deferred := s.deferred
	s.deferred, s.readsEvents = nil, true
	for _, q := range deferred {
		s.Upstream.Do(q)
	}
}
