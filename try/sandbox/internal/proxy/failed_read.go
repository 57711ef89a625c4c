package proxy

import (
	"maps"
	"net/http"
	"slices"

	"stopgap.dev/sandbox/internal/protocol"
)

// maxFailedReads limits the failures in one workload step, so that a controller that exits on any
// error is not taken to be in a crash loop.
const maxFailedReads = 3

// directReads follows the gets and lists that do not come from an informer.
type directReads struct {
	kinds  map[string]bool // by GROUP/KIND
	failed map[string]bool // by URL, in this workload step
}

// failsRead reports whether a FAILED_READ fault replaces a response that has the given status.
// Failing a read of a missing object would not expose a controller that takes errors for NotFound.
func (s *Session) failsRead(q *request, code int) bool {
	if q.isFromInformer() || q.info.Resource == "leases" || code != http.StatusOK {
		return false
	}
	s.reads.kinds[q.kind] = true
	url := q.URL.String()
	isTarget := s.injects(protocol.Fault_FAILED_READ) && q.kind == s.fault.GroupKind
	mayFail := !s.reads.failed[url] && len(s.reads.failed) < maxFailedReads
	if !isTarget || !mayFail {
		return false
	}
	s.reads.failed[url] = true
	s.fired = true
	return true
}

// NextStep lets a FAILED_READ fault affect the same reads again.
func (s *Session) NextStep() {
	clear(s.reads.failed)
}

// ReadDirectly returns every GROUP/KIND that was read successfully, other than by an informer, sorted.
func (s *Session) ReadDirectly() []string {
	return slices.Sorted(maps.Keys(s.reads.kinds))
}

// FailedReads returns the number of reads that the fault has failed in this workload step.
func (s *Session) FailedReads() int {
	return len(s.reads.failed)
}
