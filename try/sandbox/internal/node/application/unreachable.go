package application

import (
	"encoding/binary"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/bpf"
	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/node/podnet"
	"stopgap.dev/sandbox/internal/protocol"
)

// refusals selects the packets with which the kernel refuses a connection to the cluster or to loopback: a reset
// with the sequence number 0. See RFC 9293, section 3.10.7.1.
var refusals = []bpf.Instruction{
	bpf.LoadAbsolute{Off: 12, Size: 1},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: 127, SkipTrue: 1},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(podnet.Addresses.Addr().As4()[0]), SkipFalse: 5},
	bpf.LoadAbsolute{Off: ipv4.HeaderLen + 13, Size: 1},
	bpf.JumpIf{Cond: bpf.JumpBitsSet, Val: 4, SkipFalse: 3},
	bpf.LoadAbsolute{Off: ipv4.HeaderLen + 4, Size: 4},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: 0, SkipFalse: 1},
	bpf.RetConstant{Val: ipv4.HeaderLen + 2}, // up to the source port
	bpf.RetConstant{Val: 0},
}

// watchRefusals returns a socket that receives the refusals in the calling thread's network namespace.
// It keeps the first hundreds. It needs CAP_NET_RAW.
func watchRefusals() (int, error) {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.IPPROTO_TCP)
	if err != nil {
		return 0, err
	}
	return socket, podnet.AttachFilter(socket, refusals)
}

// refused returns the addresses that have refused a connection since Reset, in that order.
func (r *Router) refused() []netip.AddrPort {
	packet := make([]byte, ipv4.HeaderLen+2)
	for _, socket := range r.watchers {
		for size, _ := unix.Read(socket, packet); size > 0; size, _ = unix.Read(socket, packet) {
			address := netip.AddrPortFrom(netip.AddrFrom4([4]byte(packet[12:])), binary.BigEndian.Uint16(packet[ipv4.HeaderLen:]))
			if !slices.Contains(r.refusals, address) {
				r.refusals = append(r.refusals, address)
			}
		}
	}
	return r.refusals
}

// forgetRefusal is for an address that has accepted a connection. It lacks no server; earlier calls came before
// that was ready.
func (r *Router) forgetRefusal(address netip.AddrPort) {
	r.refusals = slices.DeleteFunc(r.refused(), func(refused netip.AddrPort) bool { return refused == address })
}

// Miss is a call that has reached no server.
type Miss struct {
	*protocol.Unreachable
	name    string         // that did not resolve, if any
	address netip.AddrPort // that has refused the connection; for a name, in a Probe
	// The address of the object, and the target ports of all Services.
	owner       netip.Addr
	targetPorts map[netip.AddrPort]uint16
}

func (m *Miss) setAddress(address netip.AddrPort) {
	m.address = address
	m.Port = uint32(address.Port())
	if port := m.targetPorts[netip.AddrPortFrom(m.owner, address.Port())]; port != 0 {
		m.Port = uint32(port)
	}
}

// Misses returns the names that have never resolved since Reset, and then the ports that have refused a
// connection. namespace is the controller's. Call it while the programs are running. r may be nil.
func (r *Router) Misses(objects []*unstructured.Unstructured, namespace string) (all []*Miss) {
	if r == nil {
		return nil
	}
	names, addresses := r.unresolved(), slices.DeleteFunc(slices.Clone(r.refused()), r.isRoutineRefusal)
	if len(names)+len(addresses) == 0 {
		return nil
	}
	t := newTable(objects, backends{}) // without a stub, the router has no table
	add := func(host string, owner netip.Addr) *Miss {
		call := &protocol.Unreachable{Host: host, IsListed: slices.Contains(r.Hosts, host), IsAddress: addressOf(host).IsValid()}
		if target, isKnown := t.owners[owner]; isKnown {
			call = &protocol.Unreachable{Object: target.String()}
		}
		all = append(all, &Miss{Unreachable: call, owner: owner, targetPorts: t.targetPorts})
		return all[len(all)-1]
	}
	for _, name := range names {
		add(name, t.search(name, namespace)).name = name
	}
	for _, address := range addresses {
		add(r.hostAt(address.Addr()), address.Addr()).setAddress(address)
	}
	return all
}

// unresolved returns sorted names without the final dot.
func (r *Router) unresolved() (all []string) {
	names := slices.Sorted(maps.Keys(r.resolved))
	for _, name := range names {
		// A resolver tries a name with each domain of its search list, and without any. It tries an
		// absolute name only as it is.
		_, isWhole := r.resolved[name+domain]
		isWhole = isWhole || !strings.HasSuffix(name, domain)
		if isWhole && !slices.ContainsFunc(names, func(other string) bool { return r.resolved[other] && strings.HasPrefix(other, name) }) {
			all = append(all, strings.TrimSuffix(name, "."))
		}
	}
	return all
}

// isRoutineRefusal reports whether a program has the address, and so may have refused while it was starting.
func (r *Router) isRoutineRefusal(address netip.AddrPort) bool {
	if !address.Addr().IsLoopback() {
		return r.node.HasServed(address.Addr())
	}
	accepts := func(at netip.AddrPort) bool {
		return at == address || at.Port() == address.Port() && at.Addr().IsUnspecified()
	}
	return slices.ContainsFunc(slices.Concat(r.world.FailedDials, listeningIn(r.OwnNetwork)), accepts)
}

// hostAt returns the name of an address outside the cluster, or else the address itself.
func (r *Router) hostAt(address netip.Addr) string {
	if address.IsLoopback() {
		return localhost
	}
	for i, name := range r.Hosts {
		if addressIn(hostBlock, i) == address {
			return name
		}
	}
	return address.String()
}

// search resolves a name with the search list of a namespace. The result is invalid if it has no address.
func (t table) search(name, namespace string) netip.Addr {
	for _, suffix := range []string{namespace + ".svc." + domain, "svc." + domain, domain, ""} {
		if found := t.names[name+"."+suffix]; len(found) > 0 {
			return found[0]
		}
	}
	return netip.Addr{}
}
