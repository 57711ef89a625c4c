// Package podnet gives each Pod with real containers a network namespace and an address.
//
// One more namespace, the node, routes between the Pods and the controller's namespaces, over veth pairs.
// It also hosts the DNS server, the API and the cluster IPs, where no port can clash with the controller's.
// Other addresses of the cluster lead to the sandbox's namespace, and all others refuse connections.
//
// A packet must arrive within the call that sends it, because no real timer may decide anything. So there is
// no ARP, and TCP neither delays acknowledgments nor starts slowly. See docs/internals/try.md#pods.
package podnet

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
)

var (
	// Addresses contains the addresses of all Services and Pods.
	Addresses = netip.MustParsePrefix("10.0.0.0/8")
	// API and DNS are the addresses of the Services kubernetes and kube-dns.
	API = netip.MustParseAddrPort("10.96.0.1:443")
	DNS = netip.MustParseAddrPort("10.96.0.10:53")

	nodeAddress = netip.MustParseAddr("10.0.0.1") // the controller's namespaces have the next ones
	everywhere  = netip.MustParsePrefix("0.0.0.0/0")

	// Without ARP, a link sends to its own hardware address, so both ends need the same address.
	hardware      = net.HardwareAddr{2, 0, 0, 0, 0, 1}
	otherHardware = net.HardwareAddr{2, 0, 0, 0, 0, 2}
)

// The node's source ports lie above the kernel's own range.
const firstPort, portCount = 61000, 4000

// Node is the router. It is not safe for concurrent use.
type Node struct {
	Network *isolate.Network

	world  *lockstep.World
	handle *netlink.Handle
	hosts  []*host
	links  int // ever created

	pods     map[netip.Addr]*Link // nil after the end of the link
	services map[netip.Addr]bool
	dials    int
}

// end is the far end of a veth pair.
type end struct {
	handle *netlink.Handle
	index  int // of its link
	near   int // that of the node's link
}

// host is a namespace of the controller.
type host struct {
	end
	address netip.Addr
	capture int // a socket that receives what the controller sends
}

// Open creates the node, and connects the controller's namespaces, the sandbox's own one first. It needs
// CAP_SYS_ADMIN, CAP_NET_ADMIN and CAP_NET_RAW. The node lasts until this process exits.
func Open(world *lockstep.World, hosts ...*isolate.Network) (n *Node, err error) {
	n = &Node{world: world, pods: map[netip.Addr]*Link{}, services: map[netip.Addr]bool{}}
	if n.Network, err = isolate.NewNetwork(); err != nil {
		return nil, fmt.Errorf("cannot create a network namespace: %w", err)
	}
	if n.handle, err = prepare(n.Network, map[string]string{"ipv4/ip_forward": "1"}); err != nil {
		return nil, err
	}
	for _, prefix := range []netip.Prefix{everywhere, only(nodeAddress), only(API.Addr()), only(DNS.Addr())} {
		if err := n.handle.RouteReplace(localRoute(prefix)); err != nil {
			return nil, fmt.Errorf("adding the node's route to %s: %w", prefix, err)
		}
	}
	address := nodeAddress
	for _, network := range hosts {
		address = address.Next()
		if err := n.addHost(network, address); err != nil {
			return nil, err
		}
	}
	return n, n.handle.RouteReplace(route(Addresses, n.hosts[0].near, nodeAddress))
}

// prepare configures a namespace, and returns a handle for its links and routes.
func prepare(network *isolate.Network, more map[string]string) (handle *netlink.Handle, err error) {
	settings := map[string]string{
		"ipv6/conf/default/disable_ipv6": "1", "ipv4/icmp_ratemask": "0",
		"ipv4/tcp_slow_start_after_idle": "0", "ipv4/tcp_autocorking": "0",
		"ipv4/tcp_syn_retries": "127", // a connection across a partition must not fail after a real time
	}
	maps.Copy(settings, more)
	err = network.Do(func() (err error) {
		for name, value := range settings {
			if err := os.WriteFile("/proc/sys/net/"+name, []byte(value), 0); err != nil && !os.IsNotExist(err) {
				return fmt.Errorf("cannot configure a network namespace: %w", err)
			}
		}
		handle, err = netlink.NewHandle(unix.NETLINK_ROUTE)
		return err
	})
	return handle, err
}

func (n *Node) addHost(network *isolate.Network, address netip.Addr) (err error) {
	h := &host{address: address}
	if h.end, err = n.connect(network, "pods"); err != nil {
		return err
	}
	if err := n.handle.RouteReplace(route(only(address), h.near, nodeAddress)); err != nil {
		return fmt.Errorf("adding the route to the controller: %w", err)
	}
	err = n.Network.Do(func() (err error) {
		h.capture, err = openCapture(h.near)
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot open a packet socket: %w", err)
	}
	n.hosts = append(n.hosts, h)
	return nil
}

// connect creates a veth pair between the node and a namespace, where its link has the given name.
func (n *Node) connect(network *isolate.Network, name string) (e end, err error) {
	if e.handle, err = prepare(network, nil); err != nil {
		return e, err
	}
	namespace, err := network.Open()
	if err != nil {
		return e, err
	}
	defer namespace.Close()
	n.links++
	const mtu = 65535
	near := netlink.NewLinkAttrs()
	near.Name, near.HardwareAddr, near.MTU = fmt.Sprint("veth", n.links), hardware, mtu
	pair := netlink.NewVeth(near)
	pair.PeerName, pair.PeerHardwareAddr, pair.PeerNamespace = name, hardware, netlink.NsFd(namespace.Fd())
	if err := n.handle.LinkAdd(pair); err != nil {
		return e, fmt.Errorf("cannot create a veth pair, which needs the kernel module veth: %w", err)
	}
	if err := errors.Join(bringUp(n.handle, near.Name), bringUp(e.handle, name)); err != nil {
		return e, fmt.Errorf("starting a veth pair: %w", err)
	}
	if e.near, err = awaitCarrier(n.handle, near.Name); err != nil {
		return e, err
	}
	e.index, err = awaitCarrier(e.handle, name)
	return e, err
}

func bringUp(handle *netlink.Handle, name string) error {
	link, err := handle.LinkByName(name)
	if err != nil {
		return err
	}
	return errors.Join(handle.LinkSetARPOff(link), handle.LinkSetUp(link))
}

// awaitCarrier returns a link's index once it no longer drops packets. The kernel sees to that in the
// background.
func awaitCarrier(handle *netlink.Handle, name string) (index int, err error) {
	for began := time.Now(); time.Since(began) < 10*time.Second; time.Sleep(time.Millisecond) {
		link, err := handle.LinkByName(name)
		if err != nil {
			return 0, err
		}
		if link.Attrs().OperState == netlink.OperUp {
			return link.Attrs().Index, nil
		}
	}
	return 0, fmt.Errorf("the link %s did not come up", name)
}

func only(address netip.Addr) netip.Prefix { return netip.PrefixFrom(address, address.BitLen()) }

func networkOf(prefix netip.Prefix) *net.IPNet {
	return &net.IPNet{IP: prefix.Addr().AsSlice(), Mask: net.CIDRMask(prefix.Bits(), prefix.Addr().BitLen())}
}

// route is in the table of local routes, so that it can be an exception from a wider one of those.
func route(to netip.Prefix, link int, from netip.Addr) *netlink.Route {
	const windowSegments = 4000
	return &netlink.Route{
		Table: unix.RT_TABLE_LOCAL, Type: unix.RTN_UNICAST, Scope: netlink.SCOPE_LINK, Dst: networkOf(to), LinkIndex: link,
		Src: from.AsSlice(), QuickACK: 1, InitCwnd: windowSegments, InitRwnd: windowSegments,
	}
}

func localRoute(to netip.Prefix) *netlink.Route {
	const loopbackIndex = 1
	return &netlink.Route{Table: unix.RT_TABLE_LOCAL, Type: unix.RTN_LOCAL, Scope: netlink.SCOPE_HOST, Dst: networkOf(to), LinkIndex: loopbackIndex, QuickACK: 1}
}

// attract leads the controller's packets for an address to the node.
func (n *Node) attract(address netip.Addr) (err error) {
	for _, h := range n.hosts {
		err = errors.Join(err, h.handle.RouteReplace(route(only(address), h.index, h.address)))
	}
	return err
}

// release removes all routes to an address, which then refuses connections.
func (n *Node) release(address netip.Addr) {
	anyRoute := &netlink.Route{Table: unix.RT_TABLE_LOCAL, Scope: netlink.SCOPE_NOWHERE, Dst: networkOf(only(address))}
	for _, h := range n.hosts {
		h.handle.RouteDel(anyRoute)
	}
	n.handle.RouteDel(anyRoute)
}

// Link is the network of one Pod.
type Link struct {
	Network *isolate.Network
	node    *Node
	address netip.Addr
	near    int // the index of the node's end
	isCut   bool
}

// AddPod creates a namespace with the interface eth0. The address must be free and in Addresses.
func (n *Node) AddPod(address netip.Addr, hostname string) (*Link, error) {
	if n.HasPod(address) {
		return nil, fmt.Errorf("two Pods have the address %s", address)
	}
	network, err := isolate.NewNetwork()
	if err != nil {
		return nil, fmt.Errorf("cannot create a network namespace: %w", err)
	}
	l := &Link{Network: network, node: n, address: address}
	n.pods[address] = l
	if err := errors.Join(network.SetHostname(hostname), network.SeparateIPC(), l.configure()); err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

func (l *Link) configure() error {
	n := l.node
	e, err := n.connect(l.Network, "eth0")
	if e.handle != nil {
		defer e.handle.Close()
	}
	if err != nil {
		return err
	}
	l.near = e.near
	outward := route(everywhere, e.index, l.address)
	outward.Table = unix.RT_TABLE_MAIN
	eth0 := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: e.index, Name: "eth0"}}
	err = errors.Join(
		e.handle.AddrAdd(eth0, &netlink.Addr{IPNet: networkOf(only(l.address))}),
		e.handle.RouteReplace(outward),
		e.handle.RouteReplace(localRoute(only(lockstep.Loopback(0).Addr()))),
		n.handle.RouteReplace(route(only(l.address), e.near, nodeAddress)),
		n.attract(l.address),
	)
	if err != nil {
		return fmt.Errorf("adding the routes of a Pod: %w", err)
	}
	return nil
}

// Close removes the Pod's address. Its processes must be gone, so that their peers have been told.
func (l *Link) Close() {
	l.node.release(l.address)
	l.node.pods[l.address] = nil
	l.Network.Close()
}

// HasPod reports whether an address is that of a Link. n may be nil.
func (n *Node) HasPod(address netip.Addr) bool { return n != nil && n.pods[address] != nil }

// HasServed reports whether an address has been that of a Link or of AddService since Reset. n may be nil.
func (n *Node) HasServed(address netip.Addr) bool {
	if n == nil {
		return false
	}
	_, wasPod := n.pods[address]
	return wasPod || n.services[address]
}

// AddService makes a cluster IP an address of the node, until Reset.
func (n *Node) AddService(address netip.Addr) error {
	if n.services[address] {
		return nil
	}
	n.services[address] = true
	return errors.Join(n.handle.RouteReplace(localRoute(only(address))), n.attract(address))
}

// Dial connects from the node to a Pod, with a reproducible source port. Like a kubelet's probe, it also reaches a
// Pod whose link is cut.
func (n *Node) Dial(to netip.AddrPort) (*lockstep.Conn, error) {
	network, from := n.Network, nodeAddress
	if l := n.pods[to.Addr()]; l != nil && l.isCut {
		network, from = l.Network, l.address
	}
	for {
		port := firstPort + n.dials%portCount
		n.dials++
		conn, err := n.world.DialFrom(network, netip.AddrPortFrom(from, uint16(port)), to)
		if !errors.Is(err, unix.EADDRINUSE) {
			return conn, err
		}
	}
}

// Reset removes the Services. All Links must be closed.
func (n *Node) Reset() {
	for address := range n.services {
		n.release(address)
	}
	clear(n.services)
	clear(n.pods)
	n.dials = 0
	n.Commands()
}
