package network

import (
	"testing"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/testing/fake"
)

func TestInterceptingSwapsTheNamespacesOfTheReplicas(t *testing.T) {
	n := &Network{second: &isolate.Network{}}
	if first, second := n.Of(0), n.Of(1); first != nil || second != n.second {
		t.Errorf("namespaces of the replicas: got %p and %p, want nil (the stubs') and %p", first, second, n.second)
	}
	n.Intercept(func(_, _ *lockstep.Conn) {})
	if first, second := n.Of(0), n.Of(1); first != n.second || second != nil {
		t.Errorf("namespaces after Intercept: got %p and %p, want %p and nil (the stubs')", first, second, n.second)
	}
}

func TestWithoutIsolationAllShareTheHostsNetworkAtFreePorts(t *testing.T) {
	world := lockstep.Real()
	n, err := Open(world, false, nil)
	fake.Check(t, err)
	_, err = Open(world, false, nil)
	fake.Check(t, err)
	fake.Check(t, n.OpenRouter("absent"))
	fake.Check(t, n.Prepare(2))
	fake.Check(t, n.Connect(1, []uint16{n.Address.Port()}))
	if n.Router != nil {
		t.Errorf("router: got %p, want none", n.Router)
	}
	if got := n.Of(1); got != nil {
		t.Errorf("namespace of the second replica: got %p, want none", got)
	}
	if n.relays != nil {
		t.Errorf("relays: got %v, want none", n.relays)
	}
	if !n.IsListening(1, int64(n.Address.Port())) {
		t.Errorf("IsListening at %v: got false, want true", n.Address)
	}
}
