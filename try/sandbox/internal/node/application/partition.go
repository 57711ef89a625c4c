package application

import (
	"errors"
	"net/netip"
	"slices"

	"stopgap.dev/sandbox/internal/node/podnet"
)

// Partition drops all packets to and from the Pods with these addresses, until Heal or Reset. r may be nil.
func (r *Router) Partition(addresses []netip.Addr) error {
	if r == nil {
		return nil
	}
	r.cutOff = addresses
	return r.setCut(true)
}

// Heal ends the partition. It first aborts the connections that cross the partition, because the kernel would
// repeat their lost packets after a real time. r may be nil. Errors: those of podnet.AbortConnections.
func (r *Router) Heal() (err error) {
	if r == nil || len(r.cutOff) == 0 {
		return nil
	}
	for _, network := range r.networks { // a connection to the stub may have the Pod's address at both ends
		err = errors.Join(err, podnet.AbortConnections(network, func(local, remote netip.Addr) bool {
			return r.isCutOff(local) || r.isCutOff(remote)
		}))
	}
	for _, network := range r.node.Networks() {
		err = errors.Join(err, podnet.AbortConnections(network, func(local, remote netip.Addr) bool {
			return local != remote && (r.isCutOff(local) || r.isCutOff(remote))
		}))
	}
	err = errors.Join(err, r.setCut(false))
	r.cutOff = nil
	return errors.Join(err, r.listen())
}

func (r *Router) isCutOff(address netip.Addr) bool { return slices.Contains(r.cutOff, address) }

func (r *Router) setCut(isCut bool) (err error) {
	for _, address := range r.cutOff {
		err = errors.Join(err, r.node.SetCut(address, isCut))
	}
	for key, listener := range r.listeners {
		if r.isCutOff(key.address.Addr()) {
			err = errors.Join(err, listener.SetDeaf(isCut))
		}
	}
	return err
}
