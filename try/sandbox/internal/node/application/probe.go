package application

import (
	"net/netip"
	"slices"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/postgres"
	"stopgap.dev/sandbox/internal/protocol"
)

// Probe learns about the Misses of a run while that run is repeated. A name that does not resolve shows no
// port, so it gets an address. A port that refuses shows no protocol, so it gets a listener.
type Probe struct {
	router    *Router
	misses    []*Miss
	open      map[*Miss]bool // nothing new is known of these
	listeners []*lockstep.Listener
}

// StartProbe begins a Probe that lasts until Reset. It updates misses.
func (r *Router) StartProbe(misses []*Miss) *Probe {
	p := &Probe{router: r, misses: misses, open: map[*Miss]bool{}}
	r.probe = p
	for _, m := range misses {
		p.open[m] = m.Protocol == protocol.Unreachable_UNKNOWN
		if !m.address.IsValid() {
			continue
		}
		l, err := r.world.Listen(r.OwnNetwork, m.address, func(client *lockstep.Conn) {
			r.world.Wait(lockstep.Last, lockstep.Always) // the client may expect the server to speak first
			if len(client.Buffered()) > 0 {
				m.Protocol = protocolOf(client.Buffered())
			}
			p.open[m] = false
		})
		if err == nil {
			p.listeners = append(p.listeners, l)
		}
	}
	return p
}

// Update notes the ports that have been called, and reports whether the probe is complete.
func (p *Probe) Update() (isComplete bool) {
	for _, address := range p.router.refused() {
		for i, m := range p.misses {
			if !m.address.IsValid() && address.Addr() == addressIn(probeBlock, i) {
				m.setAddress(address)
				p.open[m] = false
			}
		}
	}
	return !slices.ContainsFunc(p.misses, func(m *Miss) bool { return p.open[m] })
}

// addressOf accepts a Probe that is nil.
func (p *Probe) addressOf(host string) (address netip.Addr, isProbed bool) {
	if p == nil {
		return netip.Addr{}, false
	}
	i := slices.IndexFunc(p.misses, func(m *Miss) bool { return m.name == host })
	return addressIn(probeBlock, i), i >= 0
}

func (r *Router) endProbe() {
	if r.probe == nil {
		return
	}
	for _, l := range r.probe.listeners {
		l.Close()
	}
	r.probe = nil
}

func protocolOf(start []byte) protocol.Unreachable_Protocol {
	switch {
	case requestLine.Match(start):
		return protocol.Unreachable_HTTP
	case lockstep.StartsTLS(start):
		return protocol.Unreachable_TLS
	case postgres.IsStart(start):
		return protocol.Unreachable_POSTGRES
	}
	return protocol.Unreachable_UNKNOWN
}
