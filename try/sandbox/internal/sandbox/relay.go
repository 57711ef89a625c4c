package sandbox

import (
	"fmt"
	"net/netip"

	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/lockstep"
)

// openNetwork prepares a second network namespace. It gives a second controller process its own ports,
// or lets the sandbox intercept the controller's traffic to the external dependency.
func (s *sandbox) openNetwork() (err error) {
	if s.network != nil {
		return nil
	}
	if s.network, err = isolate.NewNetwork(); err != nil {
		return fmt.Errorf("creating a network namespace: %w", err)
	}
	if _, err := s.world.Listen(s.network, s.address, s.serveAPI); err != nil {
		return err
	}
	if s.router != nil {
		return s.router.AddNetwork(s.network)
	}
	return nil
}

// startRelays leads the servers' ports in the second namespace to the sandbox's.
func (s *sandbox) startRelays() error {
	if s.relays != nil {
		return nil
	}
	for _, port := range s.serverPorts {
		address := lockstep.Loopback(port)
		listener, err := s.world.Listen(s.network, address, func(client *lockstep.Conn) {
			server, err := s.world.Dial(nil, netip.Addr{}, address)
			if err != nil {
				return
			}
			// The boundary between a response and the next request is a crash point.
			s.world.Relay(client, server, func() {
				if r := s.currentRun(); r != nil && s.interceptDependency {
					r.RecordExternal()
				}
			})
		})
		if err != nil {
			return fmt.Errorf("relaying a port into the network namespace: %w", err)
		}
		s.relays = append(s.relays, listener)
	}
	return nil
}

func (s *sandbox) stopRelays() {
	for _, listener := range s.relays {
		listener.Close()
	}
	s.relays = nil
}
