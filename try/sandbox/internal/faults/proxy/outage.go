package proxy

import (
	"net/http"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ServerPhase is the state of the API server as the controller sees it.
type ServerPhase int

const (
	// Serving is the normal state.
	Serving ServerPhase = iota
	// Down closes each connection without a response.
	Down
	// Unavailable answers each request with 503, as a load balancer without a healthy server does.
	Unavailable
	// WithoutRoles answers each request with 403, as a server does that has just started.
	WithoutRoles
)

type outage struct {
	phase       ServerPhase
	lastRefusal time.Time
	refusals    int // at that time
}

// SetPhase begins a phase of an outage, or ends the outage. Any phase but Serving ends the open watches.
func (s *Session) SetPhase(phase ServerPhase) {
	s.outage.phase = phase
	for _, w := range s.watches {
		w.isClosed = w.isClosed || phase != Serving
	}
}

// lockFailure is a period in which all requests for a leader election lock fail.
type lockFailure struct {
	until    time.Time
	onEffect func()
}

// FailLocks begins such a period.
func (s *Session) FailLocks(until time.Time, onEffect func()) {
	s.lockFailure = lockFailure{until, onEffect}
}

// FailsLocks reports whether that period still lasts.
func (s *Session) FailsLocks() bool { return s.World.Now().Before(s.lockFailure.until) }

// noteRefusal slows down a client that retries without any pause, because that client would stop the clock.
func (s *Session) noteRefusal() {
	const refusalsWithoutPause, pause = 50, 10 * time.Second
	s.hasRequests = true
	if now := s.World.Now(); !now.Equal(s.outage.lastRefusal) {
		s.outage.lastRefusal, s.outage.refusals = now, 0
	}
	s.outage.refusals++
	if s.outage.refusals > refusalsWithoutPause {
		s.World.WaitFor(pause, func() bool { return s.outage.phase == Serving })
	}
}

// refuse serves a request during an outage.
func (s *Session) refuse(q *request) *response {
	phase := s.outage.phase
	s.noteRefusal()
	switch phase {
	case Unavailable:
		return errorResponse(APIError(http.StatusServiceUnavailable, metav1.StatusReasonServiceUnavailable, "the server is currently unable to handle the request"))
	case WithoutRoles:
		return errorResponse(APIError(http.StatusForbidden, metav1.StatusReasonForbidden, q.URL.Path+" is forbidden: the roles are not loaded yet"))
	}
	return nil
}

func (s *Session) needsLostKubelet(q *request) bool {
	info := q.info
	needsKubelet := info.Resource == "pods" && (info.Subresource == "exec" || info.Subresource == "log")
	return needsKubelet && s.IsCutOff != nil && s.IsCutOff(info.Namespace+"/"+info.Name)
}

// timeOutAtKubelet waits for as long as the API server tries to reach a kubelet.
func (s *Session) timeOutAtKubelet(q *request) *response {
	s.World.WaitFor(30*time.Second, q.Conn.Ended)
	return errorResponse(APIError(http.StatusInternalServerError, metav1.StatusReasonInternalError, "error dialing backend: i/o timeout"))
}
