package proxy

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"sync"
)

// stream is the response to a watch, over HTTP or a WebSocket. It can hold back events without
// decoding them. Headers and error responses are never held.
type stream struct {
	http.ResponseWriter
	holds    func() bool // whether to hold the bytes that have just arrived
	onHeader func()      // called when the API server responds; may be nil

	mu     sync.Mutex
	socket net.Conn // set after a WebSocket upgrade
	code   int      // the status that was sent, or 0
	held   []byte
	closed bool
}

// WriteHeader ignores all calls but the first, so that one response can continue another.
func (s *stream) WriteHeader(code int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.onHeader != nil {
		defer s.onHeader()
	}
	if s.code == 0 {
		s.code = code
		s.ResponseWriter.WriteHeader(code)
	}
}

func (s *stream) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closed:
		return 0, io.ErrClosedPipe
	case s.code < http.StatusBadRequest && (s.holds() || len(s.held) > 0):
		s.held = append(s.held, b...)
		return len(b), nil
	}
	return s.send(b)
}

func (s *stream) send(b []byte) (int, error) {
	if s.socket != nil {
		return s.socket.Write(b)
	}
	defer http.NewResponseController(s.ResponseWriter).Flush()
	return s.ResponseWriter.Write(b)
}

// Flush implements http.Flusher.
func (s *stream) Flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	http.NewResponseController(s.ResponseWriter).Flush()
}

// Hijack implements http.Hijacker. httputil.ReverseProxy writes the WebSocket handshake to the
// buffer, which is not held, and the frames to the connection.
func (s *stream) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	socket, buffer, err := http.NewResponseController(s.ResponseWriter).Hijack()
	s.socket = socket
	s.onHeader()
	return streamConn{socket, s}, buffer, err
}

type streamConn struct {
	net.Conn
	stream *stream
}

func (c streamConn) Write(b []byte) (int, error) { return c.stream.Write(b) }

// deliver sends the held events.
func (s *stream) deliver() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.held) > 0 {
		s.send(s.held)
		s.held = nil
	}
}

// close discards the held events and all later ones.
func (s *stream) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held, s.closed = nil, true
}
