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

// ReadFailure is a fault of the gets and lists that do not come from an informer.
type ReadFailure struct {
	// HadRead is set once the controller has made a read of the sort that the fault targets.
	HadRead bool

	kind     string
	code     int32
	failed   map[string]bool // by URL, in this workload step
	onEffect func()
}

// FailReads makes direct reads of a GROUP/KIND fail with an HTTP status. With 404, only lists fail.
func (s *Session) FailReads(kind string, code int32, onEffect func()) *ReadFailure {
	failure := &ReadFailure{kind: kind, code: code, failed: map[string]bool{}, onEffect: onEffect}
	s.readFailures = append(s.readFailures, failure)
	return failure
}

// failRead returns the error with which a failed-read fault replaces a response that has the given status, or nil.
// Failing a read of a missing object would not expose a controller that takes errors for NotFound.
func (s *Session) failRead(q *request, code int) *metav1.Status {
	if q.isFromInformer() || q.info.Resource == "leases" || code != http.StatusOK {
		return nil
	}
	s.usage.read[q.kind] = true
	isList := q.info.Verb == "list"
	if isList && !scheme.Scheme.IsGroupRegistered(q.info.APIGroup) {
		s.usage.listed[q.kind] = true
	}
	failures := 0
	for _, f := range s.readFailures {
		failures += len(f.failed)
	}
	for _, f := range s.readFailures {
		if q.kind != f.kind || f.code == http.StatusNotFound && !isList { // that would say that the object is gone
			continue
		}
		f.HadRead = true
		if url := q.URL.String(); !f.failed[url] && failures < maxFailedReads {
			f.failed[url] = true
			f.onEffect()
			return readError(q, f.code)
		}
	}
	return nil
}

// readError returns the response to a read that the fault fails. An API server that has just started
// answers 403 until it has loaded the roles, and 404 until it serves the custom kinds.
func readError(q *request, code int32) *metav1.Status {
	switch code {
	case http.StatusForbidden:
		return APIError(code, metav1.StatusReasonForbidden, q.info.Resource+" is forbidden: the roles are not loaded yet")
	case http.StatusNotFound:
		return APIError(code, metav1.StatusReasonNotFound, "the server could not find the requested resource")
	}
	return Timeout()
}

// ListedCustom returns the custom kinds of ReadDirectly that were listed.
func (s *Session) ListedCustom() []string { return slices.Sorted(maps.Keys(s.usage.listed)) }

// NextStep lets a fault affect the same reads and calls again.
func (s *Session) NextStep() {
	for _, f := range s.readFailures {
		clear(f.failed)
	}
	for _, f := range s.callFailures {
		clear(f.failed)
	}
}

// ReadDirectly returns every GROUP/KIND that was read successfully, other than by an informer, sorted.
func (s *Session) ReadDirectly() []string {
	return slices.Sorted(maps.Keys(s.usage.read))
}
