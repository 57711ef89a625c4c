package application

import (
	"encoding/binary"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/podnet"
)

// localNameserver is in each of the controller's namespaces.
var localNameserver = netip.MustParseAddrPort("127.0.0.53:53")

// The name of the Service default/kubernetes.
const apiName = "kubernetes.default.svc." + domain

// ResolvConf returns the /etc/resolv.conf of the controller in a namespace.
func ResolvConf(namespace string) string { return resolvConf(localNameserver, namespace) }

// PodResolvConf returns that of a container.
func PodResolvConf(namespace string) string { return resolvConf(podnet.DNS, namespace) }

// resolvConf asks for TCP, because responses are never truncated.
func resolvConf(server netip.AddrPort, namespace string) string {
	return fmt.Sprintf("nameserver %s\nsearch %s.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5 use-vc\n", server.Addr(), namespace)
}

// isNode reports whether a query in this namespace comes from a container.
func (r *Router) isNode(network *isolate.Network) bool {
	return r.node != nil && network == r.node.Network
}

// respond returns the response to a DNS query, or nothing if it is malformed. It forwards no query.
func (r *Router) respond(network *isolate.Network, query []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil || len(m.Questions) != 1 {
		return nil
	}
	wanted := m.Questions[0]
	name := strings.ToLower(wanted.Name.String())
	m.Answers, m.Authorities, m.Additionals = nil, nil, nil
	m.Header = dnsmessage.Header{
		ID: m.ID, Response: true, Authoritative: true, RecursionDesired: m.RecursionDesired, RecursionAvailable: true,
		RCode: dnsmessage.RCodeNameError,
	}
	add := func(kind dnsmessage.Type, body dnsmessage.ResourceBody) {
		m.RCode = dnsmessage.RCodeSuccess
		if wanted.Type == kind {
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: wanted.Name, Class: dnsmessage.ClassINET}, Body: body})
		}
	}
	for _, address := range r.resolve(network, name) {
		add(dnsmessage.TypeA, &dnsmessage.AResource{A: address.As4()})
	}
	if reversed, ok := strings.CutSuffix(name, ".in-addr.arpa."); ok {
		parts := strings.Split(reversed, ".")
		slices.Reverse(parts)
		if pointer, err := dnsmessage.NewName(r.table.pointers[addressOf(strings.Join(parts, "."))]); err == nil && pointer.Length > 0 {
			add(dnsmessage.TypePTR, &dnsmessage.PTRResource{PTR: pointer})
		}
	}
	if wanted.Type == dnsmessage.TypeA && !r.isNode(network) {
		r.resolved[name] = r.resolved[name] || len(m.Answers) > 0
	}
	response, _ := m.Pack()
	return response
}

// resolve opens the API's port only for a client that asks for its name, because a controller cannot
// listen at that port of all addresses afterwards.
func (r *Router) resolve(network *isolate.Network, name string) []netip.Addr {
	host := strings.TrimSuffix(name, ".")
	if i := slices.Index(r.Hosts, host); i >= 0 && host != localhost {
		return []netip.Addr{addressIn(hostBlock, i)}
	}
	if address, isProbed := r.probe.addressOf(host); isProbed {
		return []netip.Addr{address}
	}
	switch {
	case r.isNode(network) && name == apiName:
		return []netip.Addr{podnet.API.Addr()}
	case r.isNode(network):
	case slices.Contains(r.Hostnames, host):
		return []netip.Addr{lockstep.Loopback(0).Addr()}
	case name == apiName:
		r.world.Go(nil, func() {
			if l, err := r.world.Listen(network, podnet.API, r.API); err == nil {
				r.api[network] = l
			}
		})
		return []netip.Addr{podnet.API.Addr()}
	}
	return r.table.names[name]
}

func (r *Router) serveDNS(network *isolate.Network, address netip.AddrPort) error {
	if _, err := r.world.ListenUDP(network, address, func(query []byte) []byte { return r.respond(network, query) }); err != nil {
		return err
	}
	_, err := r.world.Listen(network, address, func(client *lockstep.Conn) {
		for size := uint16(0); binary.Read(client, binary.BigEndian, &size) == nil; {
			query := make([]byte, size)
			if _, err := io.ReadFull(client, query); err != nil {
				return
			}
			response := r.respond(network, query)
			client.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(response))), response...))
		}
	})
	return err
}
