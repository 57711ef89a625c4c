// Package network connects the controller's replicas to the API, the cluster's DNS and the stubs. Programs
// run in the sandbox's network namespace or in a second one. That gives a second replica its own ports, or
// lets the sandbox intercept the controller's traffic to the external dependency.
//
// See docs/internals/try.md#pods.
package network

import (
	"fmt"
	"net/netip"
	"slices"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/node/podnet"
)

// A fixed port keeps snapshots and traces comparable if a controller stores the address.
const apiPort = 16443

// Network holds the namespaces of a sandbox. It is not safe for concurrent use.
type Network struct {
	Address     netip.AddrPort      // of the API, in both namespaces
	Router      *application.Router // nil without cluster DNS
	Node        *podnet.Node        // nil before OpenNode
	ResolverErr error               // why an isolated sandbox has none

	world    *lockstep.World
	serveAPI func(*lockstep.Conn)
	isolated bool

	second      *isolate.Network                    // created on demand
	relays      []*lockstep.Listener                // of the servers' ports, in the second namespace
	interceptor func(client, server *lockstep.Conn) // nil unless the first replica runs there
}

// Open serves the API on loopback. Unless the sandbox is isolated, it uses any free port of the host.
func Open(world *lockstep.World, isolated bool, serveAPI func(*lockstep.Conn)) (*Network, error) {
	address := lockstep.Loopback(0)
	if isolated {
		address = lockstep.Loopback(apiPort)
	}
	listener, err := world.Listen(nil, address, serveAPI)
	if err != nil {
		return nil, fmt.Errorf("serving the API: %w", err)
	}
	return &Network{Address: listener.Address, world: world, serveAPI: serveAPI, isolated: isolated}, nil
}

// OpenRouter sets up the cluster's DNS and addresses, if the sandbox is isolated. resolvConf is the file that
// replaces /etc/resolv.conf. If that is impossible, it only sets ResolverErr.
func (n *Network) OpenRouter(resolvConf string) error {
	if !n.isolated {
		return nil
	}
	n.ResolverErr = isolate.UseResolver(resolvConf)
	if n.ResolverErr != nil {
		return nil
	}
	n.Router = application.NewRouter(n.world)
	n.Router.API = n.serveAPI
	if err := n.Router.AddNetwork(nil); err != nil {
		return fmt.Errorf("serving the cluster's addresses: %w", err)
	}
	return nil
}

// OpenNode creates the network of the real Pods, unless it exists. It needs a Router.
func (n *Network) OpenNode() error {
	if n.Node != nil {
		return nil
	}
	if err := n.openSecond(); err != nil {
		return err
	}
	node, err := podnet.Open(n.world, nil, n.second)
	if err != nil {
		return err
	}
	n.Node = node
	return n.Router.AddNode(node)
}

// Intercept moves the first replica into the second namespace. relay then serves its connections to the
// servers on loopback. nil undoes that.
func (n *Network) Intercept(relay func(client, server *lockstep.Conn)) { n.interceptor = relay }

// Prepare creates the namespaces for a run with a number of replicas. Unless the sandbox is isolated, they
// all share the host's.
func (n *Network) Prepare(replicas int) error {
	needsSecond := replicas > 1 || n.interceptor != nil
	if !n.isolated || !needsSecond {
		return nil
	}
	err := n.openSecond()
	if n.Router != nil {
		n.Router.OwnNetwork = n.Of(0)
	}
	return err
}

func (n *Network) openSecond() (err error) {
	if n.second != nil {
		return nil
	}
	if n.second, err = isolate.NewNetwork(); err != nil {
		return fmt.Errorf("creating a network namespace: %w", err)
	}
	if _, err := n.world.Listen(n.second, n.Address, n.serveAPI); err != nil {
		return fmt.Errorf("serving the API in the second network namespace: %w", err)
	}
	if n.Router == nil {
		return nil
	}
	if err := n.Router.AddNetwork(n.second); err != nil {
		return fmt.Errorf("serving the cluster's addresses in the second network namespace: %w", err)
	}
	return nil
}

// Of returns the namespace of a replica, counted from 0. nil is the sandbox's own.
func (n *Network) Of(replica int) *isolate.Network {
	isFirst, intercepts := replica == 0, n.interceptor != nil
	if isFirst == intercepts {
		return n.second
	}
	return nil
}

// NameHosts gives each replica a host name, which may be its identity as a leader. It needs a Router.
func (n *Network) NameHosts(names []string) error {
	if n.Router == nil {
		return nil
	}
	if err := n.openSecond(); err != nil {
		return err
	}
	n.Router.Hostnames = nil
	for replica, name := range names {
		if n.Of(replica).SetHostname(name) == nil { // it may be too long
			n.Router.Hostnames = append(n.Router.Hostnames, name)
		}
	}
	return nil
}

// ForgetCampaign undoes Intercept and NameHosts.
func (n *Network) ForgetCampaign() error {
	n.interceptor = nil
	if n.Router == nil {
		return nil
	}
	n.Router.Servers = application.Servers{}
	n.Router.Hostnames, n.Router.Own, n.Router.Companions, n.Router.OwnNetwork = nil, nil, nil, nil
	for replica := range 2 {
		if err := n.Of(replica).SetHostname(isolate.Hostname); err != nil {
			return fmt.Errorf("resetting the host name: %w", err)
		}
	}
	return nil
}

// Connect lets a replica reach the given loopback ports of the sandbox's namespace, until Reset.
func (n *Network) Connect(replica int, ports []uint16) error {
	if n.Of(replica) == nil || n.relays != nil {
		return nil
	}
	for _, port := range ports {
		address := lockstep.Loopback(port)
		if hasRoute := n.Router != nil && n.Router.DependencyAt(port) != address; hasRoute {
			continue
		}
		listener, err := n.world.Listen(n.second, address, func(client *lockstep.Conn) { n.relay(client, address) })
		if err != nil {
			return fmt.Errorf("relaying a port into the network namespace: %w", err)
		}
		n.relays = append(n.relays, listener)
	}
	return nil
}

func (n *Network) relay(client *lockstep.Conn, to netip.AddrPort) {
	server, err := n.world.Dial(nil, netip.Addr{}, to)
	if err != nil {
		return // the client sees its connection close
	}
	if n.interceptor != nil {
		n.interceptor(client, server)
	} else {
		n.world.Relay(client, server, nil)
	}
}

// IsListening reports whether any process listens at a TCP port in the namespace of a replica.
func (n *Network) IsListening(replica int, port int64) (isListening bool) {
	hasPort := func(address netip.AddrPort) bool { return int64(address.Port()) == port }
	n.Of(replica).Do(func() error {
		isListening = slices.ContainsFunc(process.ListeningAddresses(), hasPort)
		return nil
	})
	return isListening
}

// closeRelays undoes Connect.
func (n *Network) closeRelays() {
	for _, listener := range n.relays {
		listener.Close()
	}
	n.relays = nil
}

// Reset removes the relays and routes of a run.
func (n *Network) Reset() {
	n.closeRelays()
	if n.Router != nil {
		n.Router.Reset()
	}
}
