package apiserver

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"regexp"
	"sync/atomic"
	"syscall"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"stopgap.dev/sandbox/internal/cluster/storage"
)

// firstRevision gives every resourceVersion enough digits for the oracles to learn a copy of one.
const firstRevision = 1000

// storageSocket is given to kube-apiserver as a relative path, which is the host of its URL. Version
// 1.21 does not start until it can connect to that host.
const storageSocket = "storage.sock"

// serveStorage serves the storage on a Unix socket in the private directory.
func (s *Server) serveStorage() error {
	path := s.path(storageSocket)
	if len(path) >= len(syscall.RawSockaddrUnix{}.Path) {
		dir, err := os.Open(s.options.Dir)
		if err != nil {
			return err
		}
		s.closers = append(s.closers, func() { dir.Close() })
		path = fmt.Sprintf("/proc/%d/fd/%d/%s", os.Getpid(), dir.Fd(), storageSocket)
	}
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	if err != nil {
		return err
	}
	s.Storage.Skip(firstRevision)
	server := storage.NewServer(s.Storage, func(key, value, previous []byte, revision int64) ([]byte, []byte) {
		if s.options.Rewrite != nil {
			key, value = s.options.Rewrite(key, value, previous, revision)
		}
		return key, backdateEstablished(key, value)
	})
	s.closers = append(s.closers, server.Stop)
	go server.Serve(peerListener{listener, &s.pid})
	return nil
}

// peerListener records its client's process ID. Options.Wrap may start the server as a grandchild.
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

// IsInternal reports whether an entry is one of the records that kube-apiserver keeps for itself, and
// may rewrite at any time.
func IsInternal(entry *mvccpb.KeyValue) bool {
	marker, ok := internalMarkers[ResourceOfKey(string(entry.Key))]
	return ok && bytes.Contains(entry.Value, []byte(marker))
}

var internalMarkers = map[string]string{
	"ranges":                      "",
	"servicecidrs":                `"name":"kubernetes"`,
	"ipaddresses":                 `"ipaddress.kubernetes.io/managed-by":"ipallocator.k8s.io"`,
	"apiregistration.k8s.io":      `"kube-aggregator.kubernetes.io/automanaged":`,
	"flowschemas":                 `"apf.kubernetes.io/autoupdate-spec":"true"`,
	"prioritylevelconfigurations": `"apf.kubernetes.io/autoupdate-spec":"true"`,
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
