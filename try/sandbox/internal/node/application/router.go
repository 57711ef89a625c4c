package application

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/podnet"
)

// Router accepts connections at the addresses that have a route.
type Router struct {
	Servers
	API       func(*lockstep.Conn) // serves the Service default/kubernetes
	Hostnames []string             // resolve to loopback
	// Own has the Pods of the controller, and Companions the other Pods of its bundle. Neither are among the objects.
	Own, Companions []*unstructured.Unstructured
	OwnNetwork      *isolate.Network // of the controller's first replica

	world    *lockstep.World
	api      map[*isolate.Network]*lockstep.Listener
	isHTTP   map[uint16]bool  // the stub's ports that have received an HTTP request in this run
	resolved map[string]bool  // the names that were looked up in this run, and whether one has had an address
	watchers []int            // of refusals, for each network
	refusals []netip.AddrPort // that they have seen in this run
	probe    *Probe           // nil unless this run has one

	networks  []*isolate.Network
	objects   []*unstructured.Unstructured // the source of table
	ports     []uint16
	table     table
	listeners map[listenerKey]*lockstep.Listener

	node     *podnet.Node // nil until AddNode
	forwards map[netip.AddrPort]*lockstep.Listener
	cutOff   []netip.Addr // see Partition
}

type listenerKey struct {
	network *isolate.Network
	address netip.AddrPort
	route
}

// NewRouter returns a router without networks.
func NewRouter(world *lockstep.World) *Router {
	return &Router{
		world: world, api: map[*isolate.Network]*lockstep.Listener{}, isHTTP: map[uint16]bool{}, resolved: map[string]bool{},
		listeners: map[listenerKey]*lockstep.Listener{}, forwards: map[netip.AddrPort]*lockstep.Listener{},
	}
}

// AddNetwork serves DNS and the routes in a network namespace. The stub must be in that of this
// process. It needs CAP_NET_ADMIN.
func (r *Router) AddNetwork(network *isolate.Network) error {
	err := network.Do(func() error {
		if socket, err := watchRefusals(); err == nil { // only messages depend on it
			r.watchers = append(r.watchers, socket)
		}
		return isolate.AddLocalRoute(podnet.Addresses)
	})
	if err != nil {
		return err
	}
	if err := r.serveDNS(network, localNameserver); err != nil {
		return err
	}
	r.networks = append(r.networks, network)
	return r.listen()
}

// Reset removes all names and routes, and forgets the protocols and failures.
func (r *Router) Reset() {
	r.Heal() // a run may fail during a partition
	for _, l := range r.api {
		l.Close()
	}
	clear(r.api)
	clear(r.isHTTP)
	clear(r.resolved)
	r.refused()
	r.refusals = nil
	r.endProbe()
	r.Update(nil, nil)
	if r.node != nil {
		r.node.Reset()
	}
}

// Update makes the names and routes those of objects, for a stub that listens at ports. Unchanged
// objects must keep their addresses. It closes the connections of a route that is gone, and fails if
// another process occupies the port of a new one.
func (r *Router) Update(objects []*unstructured.Unstructured, ports []uint16) error {
	relevant := slices.DeleteFunc(objects, func(o *unstructured.Unstructured) bool {
		isRouted := isCore(o, "Pod") || isCore(o, "Service") || isCore(o, "Endpoints") && r.node != nil
		return !isRouted
	})
	if slices.Equal(relevant, r.objects) && slices.Equal(ports, r.ports) {
		return nil
	}
	r.objects = relevant
	r.ports = ports
	r.table = newTable(relevant, backends{stubPorts: ports, node: r.node, own: r.Own, companions: r.Companions})
	r.table.addHosts(r.Servers, ports)
	return errors.Join(r.listen(), r.Forward())
}

// listen makes the listeners match the table.
func (r *Router) listen() (err error) {
	maps.DeleteFunc(r.listeners, func(key listenerKey, l *lockstep.Listener) bool {
		isGone := r.table.routes[key.address] != key.route && !r.isCutOff(key.address.Addr())
		if isGone {
			l.Close()
		}
		return isGone
	})
	for _, network := range r.networks {
		for _, address := range slices.SortedFunc(maps.Keys(r.table.routes), netip.AddrPort.Compare) {
			key := listenerKey{network, address, r.table.routes[address]}
			if r.listeners[key] != nil || network == nil && r.occupiesAllAddresses(address.Port()) {
				continue
			}
			l, err := r.world.Listen(network, address, func(client *lockstep.Conn) { r.serve(client, key) })
			if err != nil {
				return fmt.Errorf("cannot serve port %d of %s; if the controller listens at that port, give it another one: %w", address.Port(), key.Target, err)
			}
			r.listeners[key] = l
		}
	}
	return nil
}
