package application

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/node/podnet"
)

// forward is a port of the controller's Pod, or of a Service whose endpoints are programs other than the stub.
type forward struct {
	endpoints []netip.AddrPort
	isOwn     bool // the endpoint is the controller
}

// AddNode serves DNS, the API and the Services of real Pods in the node's namespace.
func (r *Router) AddNode(node *podnet.Node) error {
	r.node = node
	if _, err := r.world.Listen(node.Network, podnet.API, r.API); err != nil {
		return err
	}
	return r.serveDNS(node.Network, podnet.DNS)
}

// TargetAt returns the Pod or Service that has an address, as of the last Update.
func (r *Router) TargetAt(address netip.Addr) (target Target, isKnown bool) {
	target, isKnown = r.table.owners[address]
	return target, isKnown
}

// Forward makes the listeners at cluster IPs match the table. As with kube-proxy, a connection outlasts
// the readiness of its endpoint.
func (r *Router) Forward() error {
	maps.DeleteFunc(r.forwards, func(address netip.AddrPort, l *lockstep.Listener) bool {
		_, isKept := r.table.forwards[address]
		if !isKept {
			l.StopAccepting()
		}
		return !isKept
	})
	for _, address := range slices.SortedFunc(maps.Keys(r.table.forwards), netip.AddrPort.Compare) {
		switch one := r.table.forwards[address]; {
		case r.forwards[address] != nil:
		case one.isOwn && r.node == nil:
			r.forwardToController(address, one.endpoints[0].Port())
		default:
			if err := r.forwardToPods(address); err != nil {
				return fmt.Errorf("serving the cluster IP %s: %w", address, err)
			}
		}
	}
	return nil
}

func (r *Router) forwardToPods(address netip.AddrPort) error {
	if err := r.node.AddService(address.Addr()); err != nil {
		return err
	}
	turn := 0 // selects the next endpoint
	l, err := r.world.Listen(r.node.Network, address, func(client *lockstep.Conn) {
		endpoints := r.table.forwards[address].endpoints
		if len(endpoints) == 0 {
			return
		}
		turn++
		endpoint := endpoints[turn%len(endpoints)]
		if r.table.forwards[address].isOwn {
			r.relayToController(client, endpoint.Port())
		} else if r.isCutOff(endpoint.Addr()) {
			r.world.Wait(lockstep.Immediate, func() bool { return client.Ended() || !r.isCutOff(endpoint.Addr()) })
		} else if server, err := r.node.Dial(endpoint); err == nil {
			r.world.Relay(client, server, nil)
		}
	})
	if err == nil {
		r.forwards[address] = l
	}
	return err
}

// forwardToController is for a sandbox without a node. It waits until the controller has opened its ports, because
// the listener would keep it from using the Service's port. If it does use that one, it gets the Service's
// connections there.
func (r *Router) forwardToController(address netip.AddrPort, port uint16) {
	isTarget := func(one netip.AddrPort) bool { return one.Port() == port && one.Addr().IsUnspecified() }
	if !slices.ContainsFunc(listeningIn(r.OwnNetwork), isTarget) {
		return
	}
	l, err := r.world.Listen(nil, address, func(client *lockstep.Conn) { r.relayToController(client, port) })
	if err == nil {
		r.forwards[address] = l
	}
}

func (r *Router) relayToController(client *lockstep.Conn, port uint16) {
	if server, err := r.world.Dial(r.OwnNetwork, netip.Addr{}, lockstep.Loopback(port)); err == nil {
		r.world.Relay(client, server, nil)
	}
}

func listeningIn(network *isolate.Network) (addresses []netip.AddrPort) {
	network.Do(func() error {
		addresses = process.ListeningAddresses()
		return nil
	})
	return addresses
}
