package proxy

import (
	"context"
	"io"
	"sync"
	"sync/atomic"

	apirequest "k8s.io/apiserver/pkg/endpoints/request"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/health"
	"stopgap.dev/sandbox/internal/idle"
	"stopgap.dev/sandbox/internal/protocol"
)

// Host is the run on whose behalf a Session serves requests. Its lock serializes all writes. The
// session holds that lock when it calls any method except PodLog and Accessed.
type Host interface {
	sync.Locker
	// Record takes a snapshot after a write and reports both to the client.
	Record(*protocol.WriteRecord)
	// RecordExternal records a write if the external dependency's state has changed.
	RecordExternal()
	// StepCluster performs at most one action of the built-in controllers.
	StepCluster()
	// Terminate sends SIGTERM to the controller.
	Terminate()
	// Exec runs a command in the Pod NAMESPACE/NAME and adds it to the state.
	Exec(ctx context.Context, pod, container string, command []string, in io.Reader, out, errs io.Writer) error
	// PodLog returns a Pod's log and whether the Pod exists.
	PodLog(namespace, name string) ([]byte, bool)
	// Accessed records whether a requested resource is served.
	Accessed(health.Access)
}

// Session is the proxy's state for one run.
type Session struct {
	proxy    *Proxy
	host     Host
	kinds    *apiserver.Kinds
	requests *idle.Requests
	fault    *protocol.Fault
	watches  watches
	elects   atomic.Bool
	stale    [stages]atomic.Uint64 // if not 0, the resourceVersion at which to serve initial lists

	// Guarded by the host's lock.
	rejection   *rejection
	writes      uint32
	conflicts   int // conflicts while any kind is stale
	staleWrites int // writes while only custom kinds are stale
}

// NewSession returns a session to pass to SetSession. The fault may be nil. staleVersion is the
// resourceVersion of a STALE_STATE fault's snapshot, and 0 otherwise.
func (p *Proxy) NewSession(host Host, kinds *apiserver.Kinds, requests *idle.Requests, fault *protocol.Fault, staleVersion uint64) *Session {
	s := &Session{proxy: p, host: host, kinds: kinds, requests: requests, fault: fault}
	s.watches.prepare()
	for at := range s.stale {
		s.stale[at].Store(staleVersion)
	}
	if s.injects(protocol.Fault_REJECTED_WRITE) {
		s.rejection = &rejection{first: fault.Write, max: int(fault.MaxRejections)}
	}
	return s
}

// Writes returns the number of writes attempted. It must not be called during a write.
func (s *Session) Writes() uint32 { return s.writes }

// AccessedLease reports whether the controller appears to use leader election.
func (s *Session) AccessedLease() bool { return s.elects.Load() }

// EndRejection ends a REJECTED_WRITE fault and reports whether one was in progress. The host must
// be locked.
func (s *Session) EndRejection() bool { return s.rejection.lift() }

func (s *Session) over() bool {
	s.proxy.mu.Lock()
	defer s.proxy.mu.Unlock()
	return s.proxy.session != s
}

func (s *Session) kindIn(info *apirequest.RequestInfo) string {
	return info.APIGroup + "/" + s.kinds.KindOf(resourceIn(info))
}
