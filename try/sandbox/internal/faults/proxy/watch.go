package proxy

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"github.com/gorilla/websocket"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/cluster/upstream"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/observe/health"
)

// watch is an open watch.
type watch struct {
	upstream.Watch
	revision int64 // of its initial events, if it has any; 0 for the current one
	isStale  bool  // it continues from the stale state
	isClosed bool

	// These are nil unless it is the controller's.
	holds func(revision int64) bool // whether a fault withholds an event
	// arrived is called for each event before it is held or sent, and sent afterwards.
	arrived func(revision int64)
	sent    func(event []byte)
}

func (q *request) hasInitialEvents() bool {
	if q.URL.Query().Has("sendInitialEvents") {
		return q.isSet("sendInitialEvents")
	}
	return q.resumesAt() == 0
}

// resumesAt returns the resourceVersion after which a watch starts, or 0 if it names none or
// begins with the existing objects.
func (q *request) resumesAt() int64 {
	if q.isSet("sendInitialEvents") {
		return 0
	}
	version, _ := strconv.ParseInt(q.URL.Query().Get("resourceVersion"), 10, 64)
	return version
}

// watch serves a watch or a streaming list until it ends. w may be nil.
func (p *Proxy) watch(q *request, w *watch) *response {
	if w == nil {
		w = &watch{}
	}
	w.Watch = upstream.Watch{
		Resource: q.resource(), GroupKind: q.kind, Namespace: q.info.Namespace, Name: q.info.Name,
		Query: q.URL.Query(), Accept: q.Header.Get("Accept"),
	}
	if denial := p.authorize(q); denial != nil {
		return denial
	}
	if w.revision == 0 {
		w.revision = p.Upstream.Server.Storage.Revision()
	}
	var initial [][]byte
	if q.hasInitialEvents() || !q.isKnown() {
		list, failure := p.Upstream.List(&w.Watch, w.revision)
		if failure != nil {
			return failure
		}
		initial = initialEvents(q, list, w.revision)
	} else if q.resumesAt() != 0 {
		w.revision = q.resumesAt()
	}
	if !p.Upstream.Follow(&w.Watch, w.revision) {
		return expiredResponse(q)
	}
	p.World.Wait(lockstep.Reply, lockstep.Always)
	send, end := p.beginStream(q, w)
	defer end()
	for _, event := range initial {
		send(event)
	}
	for {
		p.World.Wait(lockstep.WatchEvent, func() bool { return w.isClosed || w.Pending() })
		if w.isClosed {
			return nil
		}
		event, revision, isError := w.Next()
		if event == nil {
			continue
		}
		if w.holds != nil {
			w.arrived(revision)
			if w.holds(revision) {
				p.World.Wait(lockstep.WatchEvent, func() bool { return w.isClosed || !w.holds(revision) })
			}
		}
		if w.isClosed {
			return nil
		}
		send(event)
		if isError {
			return nil
		}
	}
}

func initialEvents(q *request, list *upstream.List, revision int64) (events [][]byte) {
	for _, item := range list.Items {
		events = append(events, upstream.Event("ADDED", item))
	}
	if q.isSet("sendInitialEvents") && q.isSet("allowWatchBookmarks") {
		events = append(events, upstream.Event("BOOKMARK", jsonOf(metav1.PartialObjectMetadata{
			TypeMeta:   list.TypeMeta,
			ObjectMeta: metav1.ObjectMeta{ResourceVersion: fmt.Sprint(revision), Annotations: map[string]string{metav1.InitialEventsAnnotationKey: "true"}},
		})))
	}
	return events
}

// beginStream sends the start of a watch's response, over HTTP or a WebSocket. Another task notices
// when the client closes it.
func (p *Proxy) beginStream(q *request, w *watch) (send func(event []byte), end func()) {
	write := func(event []byte) { fmt.Fprintf(q.Stream, "%x\r\n%s\r\n", len(event), event) }
	read := func() { io.Copy(io.Discard, q.Reader) }
	end = func() { write(nil) }
	if !q.wantsSocket() {
		io.WriteString(q.Stream, "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n")
	} else if socket, err := q.openSocket(); err == nil {
		write = func(event []byte) { socket.WriteMessage(websocket.TextMessage, event) }
		end = func() { closeSocket(socket) }
		read = func() {
			for err == nil {
				_, _, err = socket.ReadMessage()
			}
		}
	} else {
		read = func() {}
	}
	p.World.Go(q.Conn.Owner, func() {
		read()
		w.isClosed = true
	})
	send = func(event []byte) {
		write(event)
		if w.sent != nil {
			w.sent(event)
		}
	}
	return send, end
}

func closeSocket(socket *websocket.Conn) {
	socket.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""))
}

// expiredResponse is 410 Gone, which makes the client list again.
func expiredResponse(q *request) *response {
	status := APIError(http.StatusGone, metav1.StatusReasonExpired, "too old resource version")
	if q.wantsSocket() {
		return errorResponse(status)
	}
	return jsonResponse(http.StatusOK, upstream.Event("ERROR", jsonOf(status)))
}

// watch serves a watch of the controller.
func (s *Session) watch(q *request) *response {
	s.host.Read(q.kind, q.info.Namespace, q.info.Name)
	s.host.Accessed(health.Access{Resource: q.resource(), Served: q.isKnown(), Needed: true})
	if q.info.Resource == "events" {
		s.StoreEvents()
	}
	if s.isExpired(q) {
		return expiredResponse(q)
	}
	if refusal := s.refuseStreamingList(q); refusal != nil {
		return refusal
	}
	w := &watch{revision: s.staleVersionFor(q)}
	if w.revision != 0 {
		s.servedStale(q)
	}
	from := max(w.revision, q.resumesAt())
	w.isStale = s.stale.served[q.kind] && from > 0 && from <= s.stale.version
	w.holds = func(revision int64) bool { return s.holds(w, revision) }
	w.arrived = func(revision int64) { s.arrived(q.kind, revision) }
	w.sent = func(event []byte) { s.Note("an event of the watch "+q.URL.RequestURI(), event) }
	s.watched[q.kind], s.usage.watched[q.kind] = true, true
	s.watches = append(s.watches, w)
	defer func() { s.watches = slices.DeleteFunc(s.watches, func(other *watch) bool { return other == w }) }()
	if s.disconnection.awaited == q.kind {
		s.Disconnect(q.kind, s.disconnection.onEffect)
	}
	s.trace(q, 0, nil)
	return s.Proxy.watch(q, w)
}

// IsWatched reports whether the controller has watched a kind, given as GROUP/KIND, since Restarted.
func (s *Session) IsWatched(kind string) bool { return s.watched[kind] }

// Watched returns every GROUP/KIND that the controller has watched, sorted.
func (s *Session) Watched() []string { return slices.Sorted(maps.Keys(s.usage.watched)) }

// Notified returns every GROUP/KIND for which a watch has had an event after its initial ones, sorted.
func (s *Session) Notified() []string { return slices.Sorted(maps.Keys(s.usage.notified)) }
