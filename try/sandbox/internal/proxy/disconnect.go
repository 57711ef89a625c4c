package proxy

import "net/http"

const allKinds = "*"

// disconnection models a connection that fails silently for so long that the API server discards
// the events that the client has missed.
type disconnection struct {
	kind      string         // whose watches receive nothing; empty if all are connected
	compacted uint64         // closed watches cannot resume before this resourceVersion
	closed    map[string]int // by kind, the closed watches that have not tried to resume
}

func (d *disconnection) affects(kind string) bool { return d.kind == kind || d.kind == allKinds }

// Suspend disconnects all watches until the next call of Advance.
func (s *Session) Suspend() { s.disconnect(allKinds) }

// disconnect stops the events of a GROUP/KIND, or of allKinds. The first call of Advance after
// Fault.seconds closes these watches, and resuming them fails with 410 Gone.
func (s *Session) disconnect(kind string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disconnection = disconnection{kind: kind, closed: map[string]int{}}
	s.holdFor(s.faultDuration())
}

// endDisconnection marks the affected watches as disconnected. Session.mu must be held.
func (s *Session) endDisconnection() {
	d := &s.disconnection
	if d.kind == "" {
		return
	}
	for one := range s.watches {
		if d.affects(one.kind) && !one.isDisconnected {
			one.isDisconnected = true
			d.closed[one.kind]++
			s.requests.AddInFlight(1)
			s.fired.Store(true)
		}
	}
	d.kind, d.compacted = "", uint64(s.proxy.Server.Storage.Revision())
}

// isExpired reports whether a request resumes a disconnected watch, and counts it if so.
func (s *Session) isExpired(kind string, q *http.Request) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := &s.disconnection
	if version := resumesAt(q); d.closed[kind] == 0 || version == 0 || version >= d.compacted {
		return false
	}
	d.closed[kind]--
	return true
}
