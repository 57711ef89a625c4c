package idle

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Constants and structures of linux/inet_diag.h. See sock_diag(7).
const (
	tcpdiagGetsock = 18 // unlike SOCK_DIAG_BY_FAMILY, it covers IPv4 and IPv6 in one pass
	inetDiagInfo   = 2
)

type socketID struct {
	localPort, remotePort uint16
	local, remote         [16]byte
	_                     [3]uint32
}

type diagRequest struct {
	header     unix.NlMsghdr
	_          [3]uint8
	extensions uint8
	_          socketID
	states, _  uint32
}

type diagMessage struct {
	_, state, _, _ uint8
	socketID
	_, unread, unacknowledged, _, inode uint32
}

// connection is one end of a TCP connection.
type connection struct {
	diagMessage
	info unix.TCPInfo
}

// network lists the TCP connections of a network namespace.
type network struct {
	socket int
	buffer []byte
}

// openNetwork observes the calling thread's namespace.
func openNetwork() *network {
	socket, _ := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	return &network{socket: socket, buffer: make([]byte, 32<<10)}
}

func (n *network) close() { unix.Close(n.socket) }

// connections returns nothing if the kernel lacks CONFIG_INET_TCP_DIAG.
func (n *network) connections() (found []connection) {
	request := diagRequest{extensions: 1 << (inetDiagInfo - 1)}
	request.header = unix.NlMsghdr{Len: uint32(unsafe.Sizeof(request)), Type: tcpdiagGetsock, Flags: unix.NLM_F_REQUEST | unix.NLM_F_DUMP}
	request.states = 1<<unix.BPF_TCP_ESTABLISHED | 1<<unix.BPF_TCP_SYN_SENT | 1<<unix.BPF_TCP_FIN_WAIT1 | 1<<unix.BPF_TCP_CLOSE_WAIT
	n.transfer(unix.SYS_WRITE, bytesOf(&request))
	for {
		messages, _ := syscall.ParseNetlinkMessage(n.transfer(unix.SYS_READ, n.buffer))
		if len(messages) == 0 {
			return found
		}
		for _, m := range messages {
			if m.Header.Type != tcpdiagGetsock {
				return found
			}
			found = append(found, parseConnection(m.Data))
		}
	}
}

// transfer reads or writes data, bypassing the Go scheduler as procFile.read does.
func (n *network) transfer(call uintptr, data []byte) []byte {
	size, _, errno := unix.RawSyscall(call, uintptr(n.socket), uintptr(unsafe.Pointer(&data[0])), uintptr(len(data)))
	if errno != 0 {
		return nil
	}
	return data[:size]
}

func parseConnection(data []byte) (c connection) {
	data = data[copy(bytesOf(&c.diagMessage), data):]
	for len(data) >= unix.SizeofRtAttr {
		var attribute unix.RtAttr
		copy(bytesOf(&attribute), data)
		if attribute.Type == inetDiagInfo {
			copy(bytesOf(&c.info), data[unix.SizeofRtAttr:attribute.Len])
		}
		data = data[(attribute.Len+3)&^3:]
	}
	return c
}

func bytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

// isDelivering reports whether the kernel has yet to complete a local connection, or to deliver
// bytes to a local reader. For example, Nagle's algorithm holds bytes for up to 40 ms of real time.
// A blocked peer that already has unread bytes is not waiting for more.
func isDelivering(connections []connection) bool {
	for _, c := range connections {
		if c.state == unix.BPF_TCP_SYN_SENT && (c.local == c.remote || c.remote[0] == 127) {
			return true
		}
		if c.unacknowledged == 0 {
			continue
		}
		written := c.info.Bytes_sent - c.info.Bytes_retrans + uint64(c.info.Notsent_bytes)
		for _, peer := range connections {
			if peer.localPort == c.remotePort && peer.remotePort == c.localPort && peer.unread == 0 && peer.info.Bytes_received < written {
				return true
			}
		}
	}
	return false
}
