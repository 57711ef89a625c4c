package application

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/isolate"
)

// Addresses contains the addresses of all Services and Pods.
var Addresses = netip.MustParsePrefix("10.0.0.0/8")

// Caller describes how to serve one connection.
type Caller struct {
	// Intercept wraps the handler that forwards HTTP requests to the stub.
	Intercept func(Target, http.Handler) http.Handler
	// Relay copies the bytes of another protocol in both directions, until the server is done.
	Relay func(client, server net.Conn)
	// BlocksIdle means that the system cannot become idle while this caller waits.
	BlocksIdle bool
	// Failed receives the reason why the stub did not respond.
	Failed func(error)
}

// Router accepts connections at the addresses that have a route. It is safe for concurrent use.
type Router struct {
	identify func(client net.Conn, network int) Caller
	isHTTP   sync.Map // the stub's ports that have received an HTTP request
	silent   sync.Map // the connections whose protocol is still unknown

	mu        sync.Mutex
	networks  []chan<- func()
	objects   []*unstructured.Unstructured // the source of table
	ports     []uint16
	table     table
	listeners map[listenerKey]func() // each function closes a listener and its connections
}

type listenerKey struct {
	network int
	address netip.AddrPort
	route
}

// NewRouter returns a router without networks. It calls identify for each connection, with the
// index of its network.
func NewRouter(identify func(client net.Conn, network int) Caller) *Router {
	return &Router{identify: identify, listeners: map[listenerKey]func(){}}
}

// AddNetwork serves DNS and the routes in the network namespace in which thread runs functions. The
// stub must be in the namespace of this process. It needs CAP_NET_ADMIN.
func (r *Router) AddNetwork(thread chan<- func()) error {
	for _, f := range []func() error{func() error { return isolate.AddLocalRoute(Addresses) }, r.serveDNS} {
		if err := on(thread, f); err != nil {
			return err
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.networks = append(r.networks, thread)
	return r.listen()
}

func on(thread chan<- func(), f func() error) error {
	done := make(chan error)
	thread <- func() { done <- f() }
	return <-done
}

// Update makes the names and routes those of the result of objects, for a stub that listens at
// ports. Unchanged objects must keep their addresses. It closes the connections of a route that is
// gone, and fails if another process occupies the port of a new one.
func (r *Router) Update(objects func() []*unstructured.Unstructured, ports []uint16) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	relevant := slices.DeleteFunc(objects(), func(o *unstructured.Unstructured) bool { return !isCore(o, "Pod") && !isCore(o, "Service") })
	if slices.Equal(relevant, r.objects) && slices.Equal(ports, r.ports) {
		return nil
	}
	r.objects, r.ports, r.table = relevant, ports, newTable(relevant, ports)
	return r.listen()
}

func (r *Router) current() table {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.table
}

// listen makes the listeners match the table.
func (r *Router) listen() error {
	maps.DeleteFunc(r.listeners, func(key listenerKey, stop func()) bool {
		isGone := r.table.routes[key.address] != key.route
		if isGone {
			stop()
		}
		return isGone
	})
	for network, thread := range r.networks {
		for address, route := range r.table.routes {
			key := listenerKey{network, address, route}
			if r.listeners[key] != nil {
				continue
			}
			var listener net.Listener
			if err := on(thread, func() (err error) { listener, err = net.Listen("tcp4", address.String()); return err }); err != nil {
				return fmt.Errorf("cannot serve port %d of %s; if the controller listens at that port, give it another one: %w", address.Port(), route.Target, err)
			}
			ctx, cancel := context.WithCancel(context.Background())
			r.listeners[key] = func() { listener.Close(); cancel() }
			go acceptAll(listener, func(client net.Conn) {
				defer client.Close()
				defer context.AfterFunc(ctx, func() { client.Close() })()
				r.serve(client, key)
			})
		}
	}
	return nil
}

func acceptAll(listener net.Listener, serve func(net.Conn)) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		go serve(client)
	}
}
