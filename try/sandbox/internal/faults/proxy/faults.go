package proxy

import (
	"fmt"
	"net/http"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/protocol"
)

func (s *Session) injects(kind protocol.Fault_Kind) bool { return s.fault.GetKind() == kind }

// hit records that the fault was injected at a write.
func (s *Session) hit(a *attempt) {
	a.Faulted = true
	s.fired = true
}

// isTarget reports whether a write that has not been performed is the fault's target, and counts it
// if so. No-ops and writes that would fail are never the target.
func (s *Session) isTarget(a *attempt) bool {
	return a.matches && s.target.isNext() && a.wouldChange() && s.target.count()
}

// injectBefore injects faults that precede a write. It returns an error if they prevent the write.
func (s *Session) injectBefore(a *attempt) *metav1.Status {
	switch {
	case s.injects(protocol.Fault_DISCONNECTED_WATCH) && s.isTarget(a):
		a.Faulted = true
		s.disconnect(s.fault.GroupKind)
	case s.losesRequest() && s.isTarget(a):
		s.hit(a)
		return timeout()
	case s.injects(protocol.Fault_CONFLICT) && s.isTarget(a):
		s.hit(a)
		s.effects.Touch(a.groupKind(), a.Namespace, a.Name)
	case s.injects(protocol.Fault_REJECTED_WRITE) && s.rejects(a):
		s.hit(a)
		a.Code = s.fault.Code
		subject := fmt.Sprintf("%s %q", a.resource, a.Name)
		return apiError(a.Code, reasons[a.Code], fmt.Sprintf(rejectionMessages[a.Code], subject))
	}
	return nil
}

// injectAfter injects faults that follow a write. It returns an error if the response is lost.
func (s *Session) injectAfter(a *attempt) *metav1.Status {
	switch {
	case a.Faulted && s.injects(protocol.Fault_TERMINATION):
		s.effects.Terminate()
	case a.Faulted && s.injects(protocol.Fault_LOST_RESPONSE):
		return timeout()
	case a.Faulted && s.interferes():
		s.effects.Interfere(a.WriteRecord)
	case a.Faulted && s.injects(protocol.Fault_STEP_AFTER_WRITE):
		s.effects.ApplySteps()
	}
	return nil
}

// followsWrite reports whether injectAfter handles the fault.
func (s *Session) followsWrite() bool {
	switch s.fault.GetKind() {
	case protocol.Fault_LOST_RESPONSE, protocol.Fault_TERMINATION, protocol.Fault_STEP_AFTER_WRITE:
		return true
	}
	return s.interferes()
}

func (s *Session) losesRequest() bool {
	return s.injects(protocol.Fault_LOST_REQUEST) || s.injects(protocol.Fault_STEP_DURING_RETRY)
}

func (s *Session) interferes() bool {
	switch s.fault.GetKind() {
	case protocol.Fault_DELETED_CHILD, protocol.Fault_UNDONE_WRITE, protocol.Fault_KILLED_CONTAINER, protocol.Fault_DELETED_POD:
		return true
	}
	return false
}

// timeout is the API server's error for a write whose outcome is unknown. Closing the connection
// would not do: some HTTP libraries then repeat the request without reporting an error.
func timeout() *metav1.Status {
	return apiError(http.StatusGatewayTimeout, metav1.StatusReasonTimeout, "Timeout: request did not complete within the allotted timeout")
}

// rejection is the state of a REJECTED_WRITE fault.
type rejection struct {
	kind string
	// A rejected status update would cause the retry that a controller omits for its other write.
	subresource string
	left        uint32
	until       time.Time // zero until the controller has been idle
}

// covers reports whether a rejection in progress extends to a later write.
func (r rejection) covers(a *attempt, now time.Time) bool {
	isOver := r.left == 0 || (!r.until.IsZero() && !now.Before(r.until))
	isSameResource := r.kind == a.groupKind() && r.subresource == a.Subresource
	return !isOver && isSameResource && !a.isLock
}

// rejects reports whether to reject a write, and counts it if so.
func (s *Session) rejects(a *attempt) bool {
	if s.isTarget(a) {
		s.rejection = rejection{kind: a.groupKind(), subresource: a.Subresource, left: max(1, s.fault.MaxRejections)}
	} else if !s.rejection.covers(a, s.World.Now()) {
		return false
	}
	s.rejection.left--
	return true
}

// EndRejectionIn sets the end of a REJECTED_WRITE fault, and reports whether one was in progress that had
// none.
func (s *Session) EndRejectionIn(d time.Duration) bool {
	isOpen := s.rejection.left > 0 && s.rejection.until.IsZero()
	if isOpen {
		s.rejection.until = s.World.Now().Add(d)
	}
	return isOpen
}

var reasons = map[int32]metav1.StatusReason{
	http.StatusForbidden:           metav1.StatusReasonForbidden,
	http.StatusTooManyRequests:     metav1.StatusReasonTooManyRequests,
	http.StatusInternalServerError: metav1.StatusReasonInternalError,
}

var rejectionMessages = map[int32]string{
	http.StatusForbidden:           "%s is forbidden: an admission policy has denied the request",
	http.StatusTooManyRequests:     "%s: too many requests, please try again later",
	http.StatusInternalServerError: "%s: an error on the server has prevented the request from succeeding",
}
