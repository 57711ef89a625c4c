package sandbox

import (
	"fmt"
	"io"
	"net"
	"path/filepath"

	"stopgap.dev/sandbox/internal/protocol"
)

// socketIn returns the socket in the shared directory at which a sandbox serves a client on the host. Unlike
// a port, it is reachable from the host's network namespace. Connections carry TLS, and require the
// administrator's token.
func socketIn(dir string) string { return filepath.Join(dir, "paused.sock") }

// pause restores a snapshot and serves it until the sandbox exits.
func (s *sandbox) pause(q *protocol.PauseRequest) error {
	if _, err := s.restore(q.Snapshot); err != nil {
		return err
	}
	s.upstream.Share()
	s.hasServedHost = true
	if err := s.server.ServeAdmin(socketIn(s.dir), s.server.Relay()); err != nil {
		return fmt.Errorf("serving the snapshot: %w", err)
	}
	s.out.Send(&protocol.Paused{Address: q.Address, Kubeconfig: s.server.KubeconfigAt(q.Address)})
	return nil
}

// Forward relays a loopback port to the sandbox that is paused in dir, until the end of in. It
// first sends the port's address to out.
func Forward(dir string, in io.Reader, out *protocol.Writer) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("opening a port for the paused sandbox: %w", err)
	}
	defer listener.Close()
	go splice(listener, socketIn(dir))
	out.Send(&protocol.Paused{Address: listener.Addr().String()})
	_, err = io.Copy(io.Discard, in)
	return err
}

// splice connects each client of listener to a Unix socket.
func splice(listener net.Listener, socket string) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer client.Close()
			server, err := net.Dial("unix", socket)
			if err != nil {
				return
			}
			go func() {
				io.Copy(server, client)
				server.Close()
			}()
			io.Copy(client, server)
		}()
	}
}
