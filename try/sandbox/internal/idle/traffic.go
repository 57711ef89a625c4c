package idle

import (
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/process"
)

// DependencyTraffic returns text that changes whenever the dependency is used over TCP, and
// sometimes when it is not. It returns "" if there is no dependency or the kernel does not say.
func (d *Detector) DependencyTraffic() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	accepted, connections := acceptedConnections(d.dependency.pid), d.networks[0].connections()
	if accepted == "" || len(connections) == 0 {
		return ""
	}
	counters, owned := []string{accepted}, process.SocketInodes(d.dependency.pid)
	for _, c := range connections {
		if owned[c.inode] && c.state == unix.BPF_TCP_ESTABLISHED {
			counters = append(counters, fmt.Sprint(c.inode, c.info.Bytes_received, c.info.Bytes_sent))
		}
	}
	return strings.Join(counters, ",")
}

// PeerInode returns the inode of the other end of a TCP connection within the first network, or 0.
func (d *Detector) PeerInode(socket net.Conn) uint32 {
	d.mu.Lock()
	defer d.mu.Unlock()
	portOf := func(address net.Addr) uint16 { // in network byte order
		return binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, uint16(address.(*net.TCPAddr).Port)))
	}
	for _, c := range d.networks[0].connections() {
		if c.localPort == portOf(socket.RemoteAddr()) && c.remotePort == portOf(socket.LocalAddr()) {
			return c.inode
		}
	}
	return 0
}

// acceptedConnections returns tcpPassiveOpens (RFC 4022) of a process's network namespace, or "".
// It reveals connections that were opened and closed between two observations.
func acceptedConnections(pid int) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/snmp", pid))
	column := -1
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if column >= 0 && column < len(words) {
			return words[column]
		}
		column = slices.Index(words, "PassiveOpens")
	}
	return ""
}
