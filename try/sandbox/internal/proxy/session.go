package proxy

import (
	"context"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	apirequest "k8s.io/apiserver/pkg/endpoints/request"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/health"
	"stopgap.dev/sandbox/internal/idle"
	"stopgap.dev/sandbox/internal/protocol"
)

// Host is the run on whose behalf a Session serves requests. Its lock serializes all writes. The
// session holds that lock when it calls any method except Now, Read, PodLog and Accessed.
type Host interface {
	sync.Locker
	// Now returns the virtual time.
	Now() time.Time
	// Step returns the number of workload steps applied so far.
	Step() int32
	// IsLock reports whether an object is known to be a leader election lock.
	IsLock(groupKind, namespace, name string) bool
	// AwaitsElection reports whether the controller is waiting for a lock.
	AwaitsElection() bool
	// Read notes a get, list or watch. The namespace and name may be empty.
	Read(groupKind, namespace, name string)
	// Observe fills in the effect of a write that was performed. It returns false for the renewal
	// of a lock.
	Observe(*protocol.WriteRecord) bool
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
	// Call runs perform, which sends a mutating call to the application and sets the record's code,
	// and adds the call to the state. The context ends with the run.
	Call(record *protocol.WriteRecord, uri string, perform func(context.Context))
	// PodLog returns a Pod's log and whether the Pod exists.
	PodLog(namespace, name string) ([]byte, bool)
	// Accessed records whether a requested resource is served.
	Accessed(health.Access)
}

// Config describes a run to the proxy.
type Config struct {
	Host         Host
	Kinds        *apiserver.Kinds
	Requests     *idle.Requests
	Fault        *protocol.Fault // may be nil
	StaleVersion uint64          // the resourceVersion of a STALE_STATE fault's snapshot
	MaxHold      time.Duration   // limits each period in which watch events are held
	// Exempt selects the writes that a BLACKHOLE_WRITES fault lets through. It may be nil.
	Exempt func(resource, namespace, name string) bool
	// BeforeEvent, if set, is called without the host's lock before a watch event is sent or held.
	BeforeEvent func(groupKind string)
}

// Session is the proxy's state for one run.
type Session struct {
	Takeover *Takeover // nil unless the fault is PAUSED_LEADER

	proxy    *Proxy
	host     Host
	kinds    *apiserver.Kinds
	requests *idle.Requests
	fault    *protocol.Fault
	maxHold  time.Duration
	exempt   func(resource, namespace, name string) bool
	fired    atomic.Bool

	beforeEvent func(groupKind string) // may be nil

	// Guarded by the host's lock.
	target    target
	rejection rejection
	writes    uint32

	mu            sync.Mutex // acquired after the host's lock and a stream's
	watches       map[*watch]bool
	watched       map[string]bool // by GROUP/KIND
	hold          hold
	stale         staleness
	reads         directReads
	disconnection disconnection
}

// NewSession returns a session to pass to SetSession.
func (p *Proxy) NewSession(c Config) *Session {
	s := &Session{
		proxy: p, host: c.Host, kinds: c.Kinds, requests: c.Requests, fault: c.Fault, maxHold: c.MaxHold,
		exempt: c.Exempt, beforeEvent: c.BeforeEvent,
		target:  target{WriteTarget: c.Fault.GetWrite()},
		watches: map[*watch]bool{}, watched: map[string]bool{}, hold: hold{repeats: map[string]int{}},
		reads: directReads{kinds: map[string]bool{}, failed: map[string]bool{}},
		stale: staleness{only: c.Fault.GetGroupKind(), version: c.StaleVersion, readable: map[string]bool{}, served: map[string]bool{}},
	}
	switch c.Fault.GetKind() {
	case protocol.Fault_STALE_STATE:
		s.stale.stage = allKindsStale
	case protocol.Fault_PAUSED_LEADER:
		s.Takeover = &Takeover{session: s, unguarded: map[string]bool{}, wake: make(chan struct{})}
	}
	return s
}

// Host returns the run that the session belongs to.
func (s *Session) Host() Host { return s.host }

// Busy keeps the system from being idle until end is called, for work that may wait in real time.
// It does nothing if s is nil.
func (s *Session) Busy() (end func()) {
	if s == nil {
		return func() {}
	}
	s.requests.AddInFlight(1)
	return func() { s.requests.AddInFlight(-1) }
}

// Fired reports whether the fault has affected a write, a read or a watch, or deposed a leader.
func (s *Session) Fired() bool { return s.fired.Load() }

// Writes returns the number of writes attempted, except to locks. It must not be called during one.
func (s *Session) Writes() uint32 { return s.writes }

func (s *Session) abortIfOver() {
	if s.over() {
		panic(http.ErrAbortHandler)
	}
}

func (s *Session) over() bool {
	s.proxy.mu.Lock()
	defer s.proxy.mu.Unlock()
	return s.proxy.session != s
}

func (s *Session) kindIn(info *apirequest.RequestInfo) string {
	return info.APIGroup + "/" + s.kinds.KindOf(resourceIn(info))
}
