package proxy

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/health"
	"stopgap.dev/sandbox/internal/protocol"
)

// attempt is one write of the controller while it is being served.
type attempt struct {
	*protocol.WriteRecord
	request     *http.Request
	resource    string
	wouldChange func() bool
	isLock      bool // it is addressed to a leader election lock
	matches     bool // it counts as an occurrence of the fault's target if it changes the state
}

func (a *attempt) groupKind() string { return a.Group + "/" + a.Kind }

func (s *Session) newAttempt(q *http.Request, info *apirequest.RequestInfo, verb string, wouldChange func() bool) *attempt {
	return &attempt{request: q, resource: info.Resource, wouldChange: wouldChange, WriteRecord: &protocol.WriteRecord{
		By: protocol.WriteRecord_CONTROLLER, Verb: verb, Group: info.APIGroup, Kind: s.kinds.KindOf(resourceIn(info)),
		Namespace: info.Namespace, Name: info.Name, Subresource: info.Subresource,
	}}
}

// write serves one write. It responds after unlocking the host, since a paused client does not read.
func (s *Session) write(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	body, err := io.ReadAll(q.Body)
	if err != nil {
		return
	}
	q.Body = io.NopCloser(bytes.NewReader(body))
	a := s.newAttempt(q, info, verbOf(q, info), func() bool { return s.wouldChange(q, info, body) })
	if info.Verb == "create" && a.Name == "" {
		a.Name, a.GenerateName = nameIn(body)
	}
	s.store(a, info).send(w)
}

// isExempt applies Config.Exempt to a write, whose body remains readable.
func (s *Session) isExempt(q *http.Request, info *apirequest.RequestInfo) bool {
	body, _ := io.ReadAll(q.Body)
	q.Body = io.NopCloser(bytes.NewReader(body))
	name := info.Name
	if name == "" {
		name, _ = nameIn(body)
	}
	return s.exempt != nil && s.exempt(info.Resource, info.Namespace, name)
}

// store forwards and records a write, and returns the response that the controller is to receive.
func (s *Session) store(a *attempt, info *apirequest.RequestInfo) response {
	s.host.Lock()
	defer s.host.Unlock()
	if failure := s.admit(a); failure != nil {
		return errorResponse(failure)
	}
	// A write that has arrived is completed even if the client disconnects.
	result := s.forward(a.request.WithContext(context.WithoutCancel(a.request.Context())))
	a.Code = int32(result.Code)
	if a.Code >= http.StatusBadRequest {
		a.Message = apiserver.ErrorMessage(result.Body.Bytes())
	}
	if a.Verb != "delete" { // controllers clean up optional kinds without checking for them
		isServed := a.Code != http.StatusNotFound || a.Kind != info.Resource // see Kinds.KindOf
		s.host.Accessed(health.Access{Resource: resourceIn(info), Served: isServed, Needed: true})
	}
	if failure := s.complete(a); failure != nil {
		return errorResponse(failure)
	}
	return result
}

// admit returns nil if a write is to be performed, and otherwise the error to respond with. The
// host must be locked.
func (s *Session) admit(a *attempt) *metav1.Status {
	s.abortIfOver()
	a.Step = s.host.Step()
	a.isLock = s.host.IsLock(a.groupKind(), a.Namespace, a.Name)
	a.matches = s.target.matches(a.WriteRecord)
	if s.Takeover != nil && !s.Takeover.admit(a) {
		return timeout()
	}
	if !a.isLock {
		s.host.RecordExternal()
	}
	failure := s.injectBefore(a)
	if failure != nil {
		s.writes++
		s.host.Record(a.WriteRecord)
	}
	return failure
}

// complete records a write that was performed. It returns the error that replaces the response, if
// any. The host must be locked.
func (s *Session) complete(a *attempt) *metav1.Status {
	request := a.Verb + " " + a.request.URL.Path + " " + a.Name // before a generated name is known
	isRenewal := !s.host.Observe(a.WriteRecord)
	if !isRenewal && a.matches && a.Changed && s.target.count() &&
		(s.injects(protocol.Fault_LOST_RESPONSE) || s.injects(protocol.Fault_TERMINATION)) {
		s.hit(a)
	}
	if s.Takeover != nil {
		s.Takeover.observe(a)
	}
	s.host.Record(a.WriteRecord)
	switch {
	case a.Election:
		s.extendStaleness()
	case !isRenewal && !a.isLock:
		s.writes++
		s.limitRetries(request, maxWriteRepeats)
		if s.injects(protocol.Fault_BUSY_CLUSTER) {
			s.host.StepCluster()
		}
	}
	return s.injectAfter(a)
}

// nameIn returns the name and generateName in a JSON or protobuf request body.
func nameIn(body []byte) (name, generated string) {
	var partial metav1.PartialObjectMetadata
	if json.Unmarshal(body, &partial) == nil {
		return partial.Name, partial.GenerateName
	}
	if o, _, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, nil); err == nil {
		if about, err := meta.Accessor(o); err == nil {
			return about.GetName(), about.GetGenerateName()
		}
	}
	return "", ""
}
