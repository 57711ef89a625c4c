package sandbox

import (
	"fmt"
	"io"
	"net"
	"sync/atomic"

	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/process"
)

// relaySource is the address from which relayed connections reach the proxy.
const relaySource = "127.0.0.2"

// openNetwork prepares a second network namespace and relays all listening ports into it. It gives
// a second controller process its own ports, or lets the sandbox intercept the controller's traffic
// to the external dependency.
func (s *sandbox) openNetwork() error {
	if s.network == nil {
		s.relayed = map[int]bool{}
		var err error
		if s.network, err = isolate.NewNetwork(); err != nil {
			return fmt.Errorf("creating a network namespace: %w", err)
		}
		s.detector.AddNetwork(s.network.Thread)
		if s.app != nil {
			if err := s.app.router.AddNetwork(s.network.Thread); err != nil {
				return fmt.Errorf("setting up the second network for app-stub: %w", err)
			}
		}
	}
	for _, port := range process.ListeningPorts() {
		if s.relayed[port] {
			continue
		}
		s.relayed[port] = true
		done := make(chan error)
		s.network.Thread <- func() { done <- s.relay(port) }
		if err := <-done; err != nil {
			return fmt.Errorf("relaying a port into the network namespace: %w", err)
		}
	}
	return nil
}

// relay forwards a port in the calling thread's network namespace to the sandbox's.
func (s *sandbox) relay(port int) error {
	address := fmt.Sprint("127.0.0.1:", port)
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	go func() {
		for {
			theirs, err := listener.Accept()
			if err != nil {
				return
			}
			go s.connect(theirs, address)
		}
	}()
	return nil
}

func (s *sandbox) connect(theirs net.Conn, address string) {
	defer theirs.Close()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(relaySource)}}
	if address != s.address && address != s.secureAddress {
		dialer.LocalAddr = nil // a dependency may accept only 127.0.0.1
	}
	ours, err := dialer.Dial("tcp", address)
	if err != nil {
		return
	}
	defer ours.Close()
	var onBoundary func()
	if s.interceptDependency && address != s.address && address != s.secureAddress {
		onBoundary = s.recordExternal
	}
	relayBytes(theirs, ours, onBoundary)
}

// relayBytes copies in both directions until the server, a TCP connection, is done. See exchange.
func relayBytes(client, server net.Conn, onBoundary func()) {
	t := &exchange{response: client, onBoundary: onBoundary}
	go func() {
		_, err := io.Copy(requestWriter{server, t}, client)
		t.boundary()
		if server.(*net.TCPConn).CloseWrite(); err != nil {
			server.Close()
		}
	}()
	io.Copy(t, server)
}

// exchange forwards the dependency's responses. The boundary between a response and the next
// request is a crash point, at which a snapshot is taken.
type exchange struct {
	response   io.Writer
	onBoundary func() // may be nil
	responded  atomic.Bool
}

func (t *exchange) Write(b []byte) (int, error) {
	t.responded.Store(true)
	return t.response.Write(b)
}

func (t *exchange) boundary() {
	if t.onBoundary != nil && t.responded.Swap(false) {
		t.onBoundary()
	}
}

// requestWriter forwards the requests of an exchange.
type requestWriter struct {
	to io.Writer
	*exchange
}

func (a requestWriter) Write(b []byte) (int, error) {
	a.boundary()
	return a.to.Write(b)
}

// recordExternal records changes to the external state in the current run, if there is one.
func (s *sandbox) recordExternal() {
	if session := s.proxy.Session(); session != nil {
		defer session.Busy()()
		r := session.Host()
		r.Lock()
		defer r.Unlock()
		r.RecordExternal()
	}
}
