package proxy

import (
	"maps"
	"net/http"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
)

// maxFailedReads limits the failures in one workload step, so that a controller that exits on any
// error is not taken to be in a crash loop.
const maxFailedReads = 3

// directReads follows the gets and lists that do not come from an informer.
type directReads struct {
	kinds  map[string]bool // by GROUP/KIND
	listed map[string]bool // the custom kinds among them that were listed
	failed map[string]bool // by URL, in this workload step

	// The arguments of FailReads.
	failingKind string
	code        int32
}

// FailReads makes direct reads of a GROUP/KIND fail with an HTTP status. With 404, only lists fail.
func (s *Session) FailReads(kind string, code int32) { s.reads.failingKind, s.reads.code = kind, code }

// failsRead reports whether a failed-read fault replaces a response that has the given status.
// Failing a read of a missing object would not expose a controller that takes errors for NotFound.
func (s *Session) failsRead(q *request, code int) bool {
	if q.isFromInformer() || q.info.Resource == "leases" || code != http.StatusOK {
		return false
	}
	s.reads.kinds[q.kind] = true
	isList := q.info.Verb == "list"
	if isList && !scheme.Scheme.IsGroupRegistered(q.info.APIGroup) {
		s.reads.listed[q.kind] = true
	}
	if s.reads.code == http.StatusNotFound && !isList { // that would say that the object is gone
		return false
	}
	url := q.URL.String()
	isTarget := q.kind == s.reads.failingKind
	mayFail := !s.reads.failed[url] && len(s.reads.failed) < maxFailedReads
	if !isTarget || !mayFail {
		return false
	}
	s.reads.failed[url] = true
	s.fired = true
	return true
}

// readError returns the response to a read that the fault fails. An API server that has just started
// answers 403 until it has loaded the roles, and 404 until it serves the custom kinds.
func (s *Session) readError(q *request) *metav1.Status {
	switch code := s.reads.code; code {
	case http.StatusForbidden:
		return APIError(code, metav1.StatusReasonForbidden, q.info.Resource+" is forbidden: the roles are not loaded yet")
	case http.StatusNotFound:
		return APIError(code, metav1.StatusReasonNotFound, "the server could not find the requested resource")
	}
	return Timeout()
}

// ListedCustom returns the custom kinds of ReadDirectly that were listed.
func (s *Session) ListedCustom() []string { return slices.Sorted(maps.Keys(s.reads.listed)) }

// HadReadToFail reports whether the controller has made a read of the sort that a failed-read fault
// targets.
func (s *Session) HadReadToFail() bool {
	if s.reads.code == http.StatusNotFound {
		return s.reads.listed[s.reads.failingKind]
	}
	return s.reads.kinds[s.reads.failingKind]
}

// NextStep lets a failed-read fault affect the same reads again.
func (s *Session) NextStep() {
	clear(s.reads.failed)
}

// ReadDirectly returns every GROUP/KIND that was read successfully, other than by an informer, sorted.
func (s *Session) ReadDirectly() []string {
	return slices.Sorted(maps.Keys(s.reads.kinds))
}
