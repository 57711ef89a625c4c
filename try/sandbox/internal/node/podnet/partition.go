package podnet

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/isolate"
)

// SetCut makes the link of a Pod drop all packets in both directions, or undoes that. It does nothing for an
// address without a link. n may be nil.
func (n *Node) SetCut(address netip.Addr, isCut bool) error {
	if !n.HasPod(address) {
		return nil
	}
	l, near := n.pods[address], hardware
	if isCut {
		near = otherHardware
	}
	l.isCut = isCut
	return n.handle.LinkSetHardwareAddr(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: l.near}}, near)
}

// Networks returns the namespaces of the node and of its Pods, in any order. n may be nil.
func (n *Node) Networks() (all []*isolate.Network) {
	if n == nil {
		return nil
	}
	for _, l := range n.pods {
		if l != nil {
			all = append(all, l.Network)
		}
	}
	return append(all, n.Network)
}

// AbortConnections ends the selected TCP connections of a namespace, as `ss --kill` does. Their owners get
// ECONNABORTED. It needs a kernel with CONFIG_INET_DIAG_DESTROY. See sock_diag(7).
func AbortConnections(network *isolate.Network, selects func(local, remote netip.Addr) bool) error {
	return network.Do(func() error {
		sockets, err := netlink.SocketDiagTCP(unix.AF_INET)
		if err != nil {
			return fmt.Errorf("listing the TCP connections: %w", err)
		}
		mapped, _ := netlink.SocketDiagTCP(unix.AF_INET6) // the kernel may lack IPv6
		for _, socket := range append(sockets, mapped...) {
			local := &net.TCPAddr{IP: socket.ID.Source, Port: int(socket.ID.SourcePort)}
			remote := &net.TCPAddr{IP: socket.ID.Destination, Port: int(socket.ID.DestinationPort)}
			isConnection := socket.State != netlink.TCP_LISTEN && socket.State != netlink.TCP_TIME_WAIT
			if !isConnection || !selects(local.AddrPort().Addr().Unmap(), remote.AddrPort().Addr().Unmap()) {
				continue
			}
			err := netlink.SocketDestroy(local, remote)
			// The kernel cannot abort a socket that only awaits its peer's FIN after it was closed. That sends nothing.
			if err != nil && !errors.Is(err, unix.ENOENT) && socket.State != netlink.TCP_FIN_WAIT2 {
				return fmt.Errorf("aborting a TCP connection, which needs CONFIG_INET_DIAG_DESTROY: %w", err)
			}
		}
		return nil
	})
}
