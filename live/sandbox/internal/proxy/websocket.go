package main

import (
	"bufio"
	"net"
	"net/http"
	"strings"
	"sync"
)

// Some clients, those of Java above all, watch through a WebSocket. The API server takes the connection over then, so what a run
// does to a watch is done to the connection.

func wantsSocket(q *http.Request) bool {
	return strings.EqualFold(q.Header.Get("Upgrade"), "websocket")
}

// socketWriter hands the API server a connection that can be held back and cut.
type socketWriter struct {
	http.ResponseWriter
	run    *run
	one    *watch
	isLate bool
}

// Flush and CloseNotify are what Kubernetes knows a connection by that can be taken over.
func (s *socketWriter) Flush() { s.ResponseWriter.(http.Flusher).Flush() }

func (s *socketWriter) CloseNotify() <-chan bool {
	return s.ResponseWriter.(http.CloseNotifier).CloseNotify()
}

func (s *socketWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	connection, both, err := s.ResponseWriter.(http.Hijacker).Hijack()
	if err != nil {
		return nil, nil, err
	}
	socket := &socket{Conn: connection, isLate: s.isLate}
	w := &s.run.watches
	w.mu.Lock()
	defer w.mu.Unlock()
	if s.isLate {
		s.one.late = socket
	}
	cancel := s.one.cancel
	s.one.cancel = func() {
		cancel()
		connection.Close()
	}
	return socket, bufio.NewReadWriter(both.Reader, bufio.NewWriter(socket)), nil
}

// socket is a connection whose end hears late of all but the greeting.
type socket struct {
	net.Conn
	isLate bool

	mu      sync.Mutex
	greeted bool
	held    []byte
}

func (s *socket) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isLate || !s.greeted {
		s.greeted = true
		return s.Conn.Write(b)
	}
	s.held = append(s.held, b...)
	return len(b), nil
}

func (s *socket) tell() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.held) == 0 {
		return false
	}
	_, err := s.Conn.Write(s.held)
	s.held = nil
	return err == nil
}

func (s *socket) close() {}
