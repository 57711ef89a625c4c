package apiserver

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"regexp"
	"sync/atomic"
	"syscall"

	"stopgap.dev/sandbox/internal/storage"
)

// firstRevision gives every resourceVersion enough digits for the oracles to learn a copy of one.
const firstRevision = 1000

// serveStorage serves the storage on a Unix socket in the private directory, and returns its path.
func (s *Server) serveStorage() (string, error) {
	const name = "storage.sock"
	path := s.path(name)
	if len(path) >= len(syscall.RawSockaddrUnix{}.Path) {
		dir, err := os.Open(s.options.Dir)
		if err != nil {
			return "", err
		}
		s.closers = append(s.closers, func() { dir.Close() })
		path = fmt.Sprintf("/proc/%d/fd/%d/%s", os.Getpid(), dir.Fd(), name)
	}
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	if err != nil {
		return "", err
	}
	s.Storage.Skip(firstRevision)
	server := storage.NewServer(s.Storage, backdateEstablished)
	s.closers = append(s.closers, server.Stop)
	go server.Serve(peerListener{listener, &s.pid})
	return path, nil
}

// peerListener records its client's process ID. A Runner may start the server through a wrapper.
type peerListener struct {
	*net.UnixListener
	pid *atomic.Int32
}

func (l peerListener) Accept() (net.Conn, error) {
	connection, err := l.AcceptUnix()
	if err != nil {
		return nil, err
	}
	raw, err := connection.SyscallConn()
	if err != nil {
		return nil, err
	}
	return connection, raw.Control(func(fd uintptr) {
		if peer, err := syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED); err == nil {
			l.pid.CompareAndSwap(0, peer.Pid)
		}
	})
}

const crdPrefix = Prefix + "apiextensions.k8s.io/customresourcedefinitions/"

var established = regexp.MustCompile(`("type":"Established","status":"True","lastTransitionTime":")[^"]+`)

// backdateEstablished makes a CRD look long established. For its first five seconds, kube-apiserver
// delays each create of a custom resource by two real seconds, and every run would start in them.
func backdateEstablished(key, value []byte) []byte {
	if !bytes.HasPrefix(key, []byte(crdPrefix)) {
		return value
	}
	return established.ReplaceAll(value, []byte("${1}2000-01-01T00:00:00Z"))
}
