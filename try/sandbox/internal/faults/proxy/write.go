package proxy

import (
	"bytes"
	"net/http"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/upstream"
	"stopgap.dev/sandbox/internal/observe/health"
	"stopgap.dev/sandbox/internal/protocol"
)

func (s *Session) newWrite(q *request, verb string, wouldChange func() bool) *Write {
	info := q.info
	record := &protocol.WriteRecord{
		By: protocol.WriteRecord_CONTROLLER, Verb: verb, Group: info.APIGroup, Kind: strings.TrimPrefix(q.kind, info.APIGroup+"/"),
		Namespace: info.Namespace, Name: info.Name, Subresource: info.Subresource,
	}
	return &Write{WriteRecord: record, exchange: q.Exchange, Resource: info.Resource, wouldChange: wouldChange}
}

// isExempt applies Config.OnlyWrites to a write.
func (s *Session) isExempt(q *request) bool {
	name := q.info.Name
	if name == "" {
		name, _ = upstream.NameIn(q.Payload)
	}
	return s.onlyWrites(q.info.Resource, q.info.Namespace, name)
}

// write forwards and records a write, and returns the response that the controller is to receive.
func (s *Session) write(q *request) *response {
	a := s.newWrite(q, q.verb(), func() bool { return s.wouldChange(q) })
	if q.info.Verb == "create" && a.Name == "" {
		a.Name, a.GenerateName = upstream.NameIn(q.Payload)
	}
	version := s.Upstream.VersionOf(q.kind, a.Namespace, a.Name)
	a.Conditional = version != "" && bytes.Contains(q.Payload, []byte(version))
	if failure := s.admit(a); failure != nil {
		return errorResponse(failure)
	}
	stored := s.Upstream.StoredJSON(q.kind, a.Namespace, a.Name)
	result := s.forward(q)
	a.Code = int32(q.judgedCode(result))
	if a.Code >= http.StatusBadRequest {
		a.Message = apiserver.ErrorMessageAbout(a.Kind == "Secret", result.Code, result.Body)
	} else if a.Verb == "patch" && a.Subresource == "" {
		kind := schema.GroupVersionKind{Group: a.Group, Version: q.info.APIVersion, Kind: a.Kind}
		a.UnlockedLists = unlockedLists(q.Header.Get("Content-Type"), q.Payload, kind, stored)
	}
	if a.Verb != "delete" { // controllers clean up optional kinds without checking for them
		s.host.Accessed(health.Access{Resource: q.resource(), Served: a.Code != http.StatusNotFound || q.isKnown(), Needed: true})
	}
	if failure := s.complete(a); failure != nil {
		return errorResponse(failure)
	}
	return result
}

// admit returns nil if a write is to be performed, and otherwise the error to respond with.
func (s *Session) admit(a *Write) *metav1.Status {
	a.Step = s.host.Step()
	a.IsLock = s.host.IsLock(a.GroupKind(), a.Namespace, a.Name)
	if !a.IsLock {
		a.Stack = s.stackOf(a.exchange)
	}
	if s.takeover != nil && !s.takeover.admit(a) {
		return Timeout()
	}
	if !a.IsLock {
		s.stubs.RecordExternal()
	}
	hasCrashed := a.exchange.Conn.IsReleased
	if hasCrashed() { // at the change that was just recorded
		return Timeout()
	}
	a.Step = s.host.Step() // that change may have led to a step
	s.interceptor.BeforeWrite(a)
	if a.Error == nil && hasCrashed() {
		return Timeout()
	}
	if a.Error != nil {
		s.writes++
		s.host.Record(a.WriteRecord)
	}
	return a.Error
}

// complete records a write that was performed. It returns the error that replaces the response, if
// any.
func (s *Session) complete(a *Write) *metav1.Status {
	request := a.Verb + " " + a.exchange.URL.Path + " " + a.Name // before a generated name is known
	isRenewal := !s.host.Observe(a.WriteRecord)
	if !isRenewal {
		s.interceptor.BeforeRecord(a)
	}
	if s.takeover != nil {
		s.takeover.observe(a)
	}
	s.host.Record(a.WriteRecord)
	switch {
	case a.Election:
		s.extendStaleness()
	case !isRenewal && !a.IsLock:
		s.writes++
		s.limitRetries(request, maxWriteRepeats)
	}
	a.IsLock = a.IsLock || a.Election || isRenewal
	s.interceptor.AfterWrite(a)
	return a.Error
}
