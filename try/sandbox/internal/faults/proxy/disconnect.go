package proxy

import "cmp"

const allKinds = "*"

// disconnection models a connection that fails silently for so long that the API server discards
// the events that the client has missed.
type disconnection struct {
	kind      string         // whose watches receive nothing; empty if all are connected
	awaited   string         // a kind that had no watch to close, and whose first one will be disconnected
	compacted int64          // closed watches cannot resume before this resourceVersion
	closed    map[string]int // by kind, the closed watches that have not tried to resume
	onEffect  func()
}

func (d *disconnection) affects(kind string) bool { return d.kind == kind || d.kind == allKinds }

// Disconnect stops the events of a GROUP/KIND, or of all kinds if kind is empty. The next call of Advance closes
// these watches, and resuming them fails with 410 Gone. It requires that MayHoldEvents is false.
func (s *Session) Disconnect(kind string, onEffect func()) {
	d := &s.disconnection
	d.kind, d.awaited, d.onEffect = cmp.Or(kind, allKinds), "", onEffect
	s.holdFor(0)
}

func (s *Session) endDisconnection() {
	d := &s.disconnection
	if d.kind == "" {
		return
	}
	hasClosed := false
	for _, w := range s.watches {
		if d.affects(w.GroupKind) && !w.isClosed {
			w.isClosed = true
			hasClosed = true
			d.closed[w.GroupKind]++
		}
	}
	if hasClosed {
		d.onEffect()
	} else {
		d.awaited = d.kind
	}
	d.kind = ""
	d.compacted = s.Upstream.Server.Storage.Revision()
}

// isExpired reports whether a request resumes a disconnected watch, and counts it if so.
func (s *Session) isExpired(q *request) bool {
	d := &s.disconnection
	version := q.resumesAt()
	isCompacted := version != 0 && version < d.compacted
	if d.closed[q.kind] == 0 || !isCompacted {
		return false
	}
	d.closed[q.kind]--
	return true
}
