package network

import (
	"testing"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/testing/fake"
)

func TestInterceptingSwapsTheNamespacesOfTheReplicas(t *testing.T) {
	n := &Network{second: &isolate.Network{}}
	if n.Of(0) != nil || n.Of(1) != n.second {
		t.Error("the first replica must share the stubs' namespace")
	}
	n.Intercept(func(_, _ *lockstep.Conn) {})
	if n.Of(0) != n.second || n.Of(1) != nil {
		t.Error("the first replica must reach the stubs through relays")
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
	if n.Router != nil || n.Of(1) != nil || n.relays != nil || !n.IsListening(1, int64(n.Address.Port())) {
		t.Errorf("%+v", n)
	}
}
