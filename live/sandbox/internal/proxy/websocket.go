package proxy

import (
	"bufio"
	"net"
	"net/http"
	"strings"
	"sync"
)

// Some clients, notably in Java, watch over a WebSocket. The API server hijacks the connection, so
// watch faults have to be injected at the connection level.

func wantsSocket(q *http.Request) bool {
	return strings.EqualFold(q.Header.Get("Upgrade"), "websocket")
}

// socketWriter gives the API server a connection that can be delayed or disconnected.
type socketWriter struct {
	http.ResponseWriter
	session   *Session
	one       *watch
	isDelayed bool
}

// Flush and CloseNotify are required by the API server's response writer wrappers.
func (s *socketWriter) Flush() { s.ResponseWriter.(http.Flusher).Flush() }

func (s *socketWriter) CloseNotify() <-chan bool {
	return s.ResponseWriter.(http.CloseNotifier).CloseNotify()
}

func (s *socketWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	connection, both, err := s.ResponseWriter.(http.Hijacker).Hijack()
	if err != nil {
		return nil, nil, err
	}
	conn := &delayedConn{Conn: connection, isDelayed: s.isDelayed}
	w := &s.session.watches
	w.mu.Lock()
	defer w.mu.Unlock()
	if s.isDelayed {
		s.one.delayed = conn
	}
	cancel := s.one.cancel
	s.one.cancel = func() {
		cancel()
		connection.Close()
	}
	return conn, bufio.NewReadWriter(both.Reader, bufio.NewWriter(conn)), nil
}

// delayedConn forwards the WebSocket handshake and, if isDelayed is set, buffers later frames until
// they are released.
type delayedConn struct {
	net.Conn
	isDelayed bool

	mu            sync.Mutex
	handshakeSent bool
	held          []byte
}

func (s *delayedConn) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isDelayed || !s.handshakeSent {
		s.handshakeSent = true
		return s.Conn.Write(b)
	}
	s.held = append(s.held, b...)
	return len(b), nil
}

func (s *delayedConn) deliver() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.held) == 0 {
		return false
	}
	_, err := s.Conn.Write(s.held)
	s.held = nil
	return err == nil
}

func (s *delayedConn) close() {}
