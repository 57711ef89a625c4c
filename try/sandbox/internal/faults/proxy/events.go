package proxy

import (
	"net/http"

	"stopgap.dev/sandbox/internal/cluster/upstream"
)

// event serves a request for Events, other than a watch. They are not part of a snapshot, and are not
// even stored until the controller does more than to create named ones and patch them.
func (s *Session) event(q *request) *response {
	name := q.info.Name
	if q.Method == http.MethodPost {
		name, _ = upstream.NameIn(q.Payload)
	}
	known := s.events[name]
	isNew := q.Method == http.MethodPost && name != "" && known == nil
	isUpdate := q.Method == http.MethodPatch && known != nil
	if !isNew && !isUpdate {
		s.StoreEvents()
	}
	if s.readsEvents {
		return s.Upstream.Do(q.upstream())
	}
	anyEvent := *q.info
	anyEvent.Name = "" // so that one review serves all
	if denial := s.authorize(&request{info: &anyEvent, user: q.user}); denial != nil {
		return denial
	}
	s.deferred = append(s.deferred, q.upstream())
	if isUpdate {
		return known
	}
	header := http.Header{"Content-Type": q.Header["Content-Type"]}
	s.events[name] = &response{Code: http.StatusOK, Header: header, Body: q.Payload}
	return &response{Code: http.StatusCreated, Header: header, Body: q.Payload}
}

// StoreEvents performs the deferred writes of Events, and defers no more.
func (s *Session) StoreEvents() {
	deferred := s.deferred
	s.deferred = nil
	s.readsEvents = true
	for _, q := range deferred {
		s.Upstream.Do(q)
	}
}
