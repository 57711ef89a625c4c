package idle

import (
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/process"
)

// dependency tracks the TCP connections on which the external dependency may owe a response.
type dependency struct {
	pid     int                 // 0 if there is none
	sockets map[uint32]exchange // by inode
}

// exchange is the traffic of one socket.
type exchange struct {
	owned    bool // by the dependency
	received uint64
	since    time.Time // when the last byte was received
}

// youngestRequest returns the time since the dependency last received bytes on a connection that is
// still open, or Never. Without knowing the protocol, bytes that it has sent since then cannot be
// taken for a complete response. Jumps of at most this length at most double a response time.
func (d *dependency) youngestRequest(connections []connection, now time.Time) time.Duration {
	if d.pid == 0 {
		return Never
	}
	owned := sync.OnceValue(func() map[uint32]bool { return process.SocketInodes(d.pid) })
	age, sockets := Never, map[uint32]exchange{}
	for _, c := range connections {
		e, known := d.sockets[c.inode]
		if !known {
			e.owned = owned()[c.inode]
		}
		if e.received != c.info.Bytes_received || e.since.After(now) {
			e.received, e.since = c.info.Bytes_received, now
		}
		if e.owned && e.received > 0 && c.state == unix.BPF_TCP_ESTABLISHED {
			age = min(age, now.Sub(e.since))
		}
		sockets[c.inode] = e
	}
	d.sockets = sockets
	return age
}
