package proxy

import (
	"crypto/sha256"
	"fmt"
	"time"

	"stopgap.dev/sandbox/internal/cluster/upstream"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/observe/gostack"
	"stopgap.dev/sandbox/internal/observe/health"
	"stopgap.dev/sandbox/internal/protocol"
)

// Host is the run on whose behalf a Session serves requests.
type Host interface {
	// Step returns the number of workload steps applied so far.
	Step() int32
	// IsLock reports whether an object is known to be a leader election lock.
	IsLock(groupKind, namespace, name string) bool
	// PassesOver follows a Pod's write to an object, and reports whether that is not to be recorded.
	PassesOver(groupKind, namespace, name string) bool
	// AwaitsElection reports whether the controller is waiting for a lock.
	AwaitsElection() bool
	// Read notes a get, list or watch. The namespace and name may be empty.
	Read(groupKind, namespace, name string)
	// Observe fills in the effect of a write that was performed. It returns false for the renewal
	// of a lock.
	Observe(*protocol.WriteRecord) bool
	// Record takes a snapshot after a write and reports both to the client.
	Record(*protocol.WriteRecord)
	// Accessed records whether a requested resource is served.
	Accessed(health.Access)
	// Responded records the API server's response to a request such as "update configmaps".
	Responded(request string, code int, body []byte)
}

// Stubs stands in for everything outside the API server.
type Stubs interface {
	// RecordExternal records a write if the external dependency's state has changed.
	RecordExternal()
	// Exec runs a command in the Pod NAMESPACE/NAME and adds it to the state.
	Exec(pod, container string, command []string, stdin []byte) Result
	// Called adds a mutating call to the application, whose record has its code, to the state.
	Called(record *protocol.WriteRecord, uri string)
	// PodLog returns the log of a container, which may be "", and whether the Pod exists.
	PodLog(namespace, name, container string, isPrevious bool) ([]byte, bool)
	// BeforeEvent is called before a watch event of a GROUP/KIND is sent or held.
	BeforeEvent(groupKind string)
}

// Config describes a run to the proxy.
type Config struct {
	Host        Host
	Stubs       Stubs
	Interceptor Interceptor
	MaxHold     time.Duration // limits each period in which watch events are held
	// OnlyWrites, if not nil, selects the only writes that get a response, apart from those to Leases.
	OnlyWrites func(resource, namespace, name string) bool
}

// Session is the proxy's state for one run. A method that begins a fault takes onEffect, which it calls whenever that
// fault has an effect.
type Session struct {
	*Proxy
	// Trace has a line for each response and watch event; see protocol.Ended.log.
	Trace []byte
	// IsCutOff, if not nil, selects the Pods whose kubelet does not answer. It takes NAMESPACE/NAME.
	IsCutOff func(pod string) bool

	host        Host
	stubs       Stubs
	interceptor Interceptor
	maxHold     time.Duration
	onlyWrites  func(resource, namespace, name string) bool

	writes uint32
	usage  usage
	outage outage
	client

	losesCommitResponse bool

	readsEvents bool
	events      map[string]*response // those that are not stored, by name
	deferred    []*upstream.Request  // their writes
}

// usage is what the controller has asked for in the whole run. The keys are GROUP/KIND.
type usage struct {
	watched, notified map[string]bool
	read, listed      map[string]bool // see ReadDirectly and ListedCustom
	staleReadable     map[string]bool
	streamsLists      bool
	calls             []*protocol.Call
}

// client is the state that ends with the controller's processes, including the faults of their connections.
type client struct {
	hasRequests bool
	watches     []*watch
	watched     map[string]bool                      // by GROUP/KIND
	senders     map[*lockstep.Conn][]gostack.Process // the Go programs at the time of a connection's first write

	takeover      *Takeover // nil before BeginTakeover
	lockFailure   lockFailure
	hold          hold
	delay         delay
	listDelays    []delay
	stale         staleness
	readFailures  []*ReadFailure
	callFailures  []*callFailure
	disconnection disconnection
}

// NewSession returns a session to assign to p.Session.
func (p *Proxy) NewSession(c Config) *Session {
	s := &Session{
		Proxy:       p,
		host:        c.Host,
		stubs:       c.Stubs,
		interceptor: c.Interceptor,
		maxHold:     c.MaxHold,
		onlyWrites:  c.OnlyWrites,
		usage: usage{
			watched: map[string]bool{}, notified: map[string]bool{}, read: map[string]bool{}, listed: map[string]bool{},
			staleReadable: map[string]bool{},
		},
		events: map[string]*response{},
	}
	s.Restarted()
	return s
}

// Restarted ends the faults of the controller's connections, which must be closed. An outage and IsCutOff go on.
func (s *Session) Restarted() {
	s.client = client{
		watched:       map[string]bool{},
		senders:       map[*lockstep.Conn][]gostack.Process{},
		hold:          hold{repeats: map[string]int{}},
		stale:         staleness{served: map[string]bool{}},
		disconnection: disconnection{closed: map[string]int{}},
	}
}

// HasRequests reports whether the controller has made any request since Restarted.
func (s *Session) HasRequests() bool { return s.hasRequests }

// Writes returns the number of writes attempted, except to locks.
func (s *Session) Writes() uint32 { return s.writes }

func (s *Session) trace(q *request, code int, result []byte) {
	s.Note(q.Method+" "+q.URL.RequestURI(), q.Payload, fmt.Append(nil, code), result)
}

// Note adds a line to the trace, with a digest of the text and the data.
func (s *Session) Note(text string, data ...[]byte) {
	sum := sha256.New()
	for _, part := range append(data, []byte(text)) {
		sum.Write(part)
	}
	s.Trace = fmt.Appendf(s.Trace, "%x %d %.300s\n", sum.Sum(nil)[:4], s.World.Now().UnixNano(), text)
}
