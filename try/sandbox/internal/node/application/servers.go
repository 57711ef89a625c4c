package application

import (
	"net/netip"
	"slices"

	"stopgap.dev/sandbox/internal/host/lockstep"
)

// Servers describes where the routes of a campaign lead.
type Servers struct {
	Hosts   []string // names outside the cluster that have a route for each port
	Handler Handler  // for the application stub
	// Imitate, if not nil, serves the connections in place of Handler. No program then listens on loopback.
	Imitate func(client *lockstep.Conn, to Target)

	Dependency      []netip.AddrPort // at which it listens
	RelayDependency func(client, server *lockstep.Conn)
}

const localhost = "localhost"

// The blocks 10.BLOCK.0.0/16 that no Pod or Service uses.
const (
	hostBlock  = 1
	probeBlock = 2
)

func addressIn(block byte, index int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, block, byte((index + 1) >> 8), byte(index + 1)})
}

func (s Servers) isDependency(port uint16) bool {
	return slices.ContainsFunc(s.Dependency, func(at netip.AddrPort) bool { return at.Port() == port })
}

// DependencyAt returns the address at which to call a port of the dependency. Unless that is at 127.0.0.1, the
// router serves the port there too.
func (s Servers) DependencyAt(port uint16) netip.AddrPort {
	for _, at := range s.Dependency { // sorted, so 127.0.0.1 comes first
		if at.Port() == port && at.Addr().Is4() && at.Addr().IsLoopback() {
			return at
		}
	}
	return lockstep.Loopback(port)
}

// occupiesAllAddresses reports whether the dependency itself accepts all connections to a port of its namespace.
func (s Servers) occupiesAllAddresses(port uint16) bool {
	return slices.ContainsFunc(s.Dependency, func(at netip.AddrPort) bool { return at.Port() == port && at.Addr().IsUnspecified() })
}

func (t table) addHosts(s Servers, ports []uint16) {
	for _, port := range ports {
		isImitated := s.Imitate != nil && !s.isDependency(port) && slices.Contains(s.Hosts, localhost)
		if isImitated || s.DependencyAt(port) != lockstep.Loopback(port) {
			t.routes[lockstep.Loopback(port)] = route{Target{Kind: "Host", Name: localhost}, port}
		}
	}
	for i, name := range s.Hosts {
		for _, port := range ports {
			t.routes[netip.AddrPortFrom(addressIn(hostBlock, i), port)] = route{Target{Kind: "Host", Name: name}, port}
		}
	}
}

// serve returns when the connection is over.
func (r *Router) serve(client *lockstep.Conn, key listenerKey) {
	r.forgetRefusal(key.address)
	switch {
	case r.isDependency(key.port):
		if server, err := r.world.Dial(nil, netip.Addr{}, r.DependencyAt(key.port)); err == nil {
			r.RelayDependency(client, server)
		}
	case r.Imitate != nil:
		r.Imitate(client, key.Target)
	default:
		r.serveStub(client, key)
	}
}
