package apiserver

import (
	"encoding/binary"
	"net"
	"sync"

	"k8s.io/kubernetes/pkg/apis/core"
	"k8s.io/kubernetes/pkg/registry/core/service/ipallocator"
)

// addresses allocates cluster IPs sequentially instead of at random. It never reports an address as
// taken, because restoring a snapshot bypasses the allocator.
type addresses struct {
	mu   sync.Mutex
	next uint32
}

var serviceRange = net.IPNet{IP: net.IPv4(10, 96, 0, 0).To4(), Mask: net.CIDRMask(12, 32)}

func (a *addresses) AllocateNext() (net.IP, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.next = a.next%(1<<20-2) + 1
	return binary.BigEndian.AppendUint32(nil, binary.BigEndian.Uint32(serviceRange.IP)+a.next), nil
}

func (a *addresses) Allocate(net.IP) error         { return nil }
func (a *addresses) Release(net.IP) error          { return nil }
func (a *addresses) ForEach(func(net.IP))          {}
func (a *addresses) CIDR() net.IPNet               { return serviceRange }
func (a *addresses) IPFamily() core.IPFamily       { return core.IPv4Protocol }
func (a *addresses) Has(net.IP) bool               { return true }
func (a *addresses) Destroy()                      {}
func (a *addresses) EnableMetrics()                {}
func (a *addresses) DryRun() ipallocator.Interface { return a }

// ports are the same for nodePorts.
type ports struct {
	mu   sync.Mutex
	next int
}

func (p *ports) AllocateNext() (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next = p.next%2767 + 1
	return 30000 + p.next, nil
}

func (p *ports) Allocate(int) error { return nil }
func (p *ports) Release(int) error  { return nil }
func (p *ports) ForEach(func(int))  {}
func (p *ports) Has(int) bool       { return true }
func (p *ports) Destroy()           {}
func (p *ports) EnableMetrics()     {}
