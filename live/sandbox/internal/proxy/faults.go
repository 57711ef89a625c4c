package proxy

import (
	"encoding/json"
	"fmt"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"

	"stopgap.dev/sandbox/internal/protocol"
)

func (s *Session) injects(kind protocol.Fault_Kind) bool { return s.fault.GetKind() == kind }

func (s *Session) injectsAt(kind protocol.Fault_Kind, write uint32) bool {
	return s.injects(kind) && s.fault.GetWrite() == write
}

// injectBefore injects faults that prevent a write. It reports whether it has sent a response.
func (s *Session) injectBefore(w http.ResponseWriter, record *protocol.WriteRecord, info *apirequest.RequestInfo) bool {
	if s.injectsAt(protocol.Fault_LOST_REQUEST, record.Number) {
		s.host.Record(record)
		panic(http.ErrAbortHandler)
	}
	if !s.rejection.rejects(record.Number, record.Group+"/"+record.Kind) {
		return false
	}
	record.Code = s.fault.Code
	s.host.Record(record)
	writeRejection(w, int(record.Code), info.Resource+" \""+info.Name+"\"")
	return true
}

// injectAfter injects faults between storing a write and responding to it.
func (s *Session) injectAfter(number uint32) {
	if s.injects(protocol.Fault_BUSY_CLUSTER) {
		s.host.StepCluster()
	}
	if s.injectsAt(protocol.Fault_TERMINATION, number) {
		s.host.Terminate()
	}
	if s.injectsAt(protocol.Fault_LOST_RESPONSE, number) {
		panic(http.ErrAbortHandler)
	}
}

// limitStaleRetries releases the held watch events after 24 stale writes, and after every sixth
// conflict. A controller with a stale cache might otherwise retry forever.
func (s *Session) limitStaleRetries(code int) {
	if s.stale[customKinds].Load() == 0 {
		return
	}
	if s.stale[builtInKinds].Load() == 0 {
		s.staleWrites++
	}
	if code == http.StatusConflict {
		s.conflicts++
	}
	if s.staleWrites == 24 || code == http.StatusConflict && s.conflicts%6 == 0 {
		s.ReleaseHeld()
	}
}

// rejection is the state of a REJECTED_WRITE fault. A nil rejection rejects nothing.
type rejection struct {
	first uint32 // number of the first write to reject
	max   int

	kind     string
	rejected int
	over     bool
}

// rejects reports whether to reject write number k, and counts it if so.
func (r *rejection) rejects(k uint32, kind string) bool {
	if r == nil || r.over {
		return false
	}
	if k == r.first {
		r.kind = kind
	}
	if r.kind != kind || r.kind == "" {
		return false
	}
	r.rejected++
	r.over = r.rejected >= r.max
	return true
}

// lift ends the rejections and reports whether they were in progress.
func (r *rejection) lift() bool {
	if r == nil || r.over || r.rejected == 0 {
		return false
	}
	r.over = true
	return true
}

var reasons = map[int]metav1.StatusReason{
	http.StatusForbidden:           metav1.StatusReasonForbidden,
	http.StatusConflict:            metav1.StatusReasonConflict,
	http.StatusTooManyRequests:     metav1.StatusReasonTooManyRequests,
	http.StatusInternalServerError: metav1.StatusReasonInternalError,
}

var rejectionMessages = map[int]string{
	http.StatusForbidden:           "%s is forbidden: exceeded quota",
	http.StatusConflict:            "Operation cannot be fulfilled on %s: the object has been modified; please apply your changes to the latest version and try again",
	http.StatusTooManyRequests:     "%s: too many requests, please try again later",
	http.StatusInternalServerError: "%s: an error on the server has prevented the request from succeeding",
}

// writeRejection sends an API error. It omits Retry-After, with which client libraries would retry
// without the controller seeing the error.
func writeRejection(w http.ResponseWriter, code int, record string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	json.NewEncoder(w).Encode(metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
		Status:   metav1.StatusFailure, Code: int32(code), Reason: reasons[code], Message: fmt.Sprintf(rejectionMessages[code], record),
	})
}
