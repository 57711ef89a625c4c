package application

import (
	"encoding/binary"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/bpf"
	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/node/podnet"
)

// refusals selects the packets with which the kernel refuses a connection to the cluster: a reset with
// the sequence number 0. See RFC 9293, section 3.10.7.1.
var refusals = []bpf.Instruction{
	bpf.LoadAbsolute{Off: 12, Size: 1},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(podnet.Addresses.Addr().As4()[0]), SkipFalse: 5},
	bpf.LoadAbsolute{Off: ipv4.HeaderLen + 13, Size: 1},
	bpf.JumpIf{Cond: bpf.JumpBitsSet, Val: 4, SkipFalse: 3},
	bpf.LoadAbsolute{Off: ipv4.HeaderLen + 4, Size: 4},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: 0, SkipFalse: 1},
	bpf.RetConstant{Val: ipv4.HeaderLen + 2}, // up to the source port
	bpf.RetConstant{Val: 0},
}

// watchRefusals returns a socket that receives the refusals in the calling thread's network namespace.
// It keeps the first hundreds. It needs CAP_NET_RAW.
func watchRefusals() (int, error) {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.IPPROTO_TCP)
	if err != nil {
		return 0, err
	}
	return socket, podnet.AttachFilter(socket, refusals)
}

// refused returns the addresses that have refused a connection since the last call.
func (r *Router) refused() (addresses []netip.AddrPort) {
	packet := make([]byte, ipv4.HeaderLen+2)
	for _, socket := range r.watchers {
		for size, _ := unix.Read(socket, packet); size > 0; size, _ = unix.Read(socket, packet) {
			addresses = append(addresses, netip.AddrPortFrom(netip.AddrFrom4([4]byte(packet[12:])), binary.BigEndian.Uint16(packet[ipv4.HeaderLen:])))
		}
	}
	return addresses
}

// Unreachable returns the sorted names that have never resolved since Reset, and the ports of Pods and
// Services that have refused a connection since Reset or the last call. Addresses of objects are
// replaced with their names. hasObject reports whether there is such an address.
func (r *Router) Unreachable(objects []*unstructured.Unstructured) (all []string, hasObject bool) {
	names := slices.Collect(maps.Keys(r.resolved))
	for _, name := range names {
		// A resolver tries a name with each domain of its search list, and without any. It tries an
		// absolute name only as it is.
		_, isWhole := r.resolved[name+domain]
		isWhole = isWhole || !strings.HasSuffix(name, domain)
		if isWhole && !slices.ContainsFunc(names, func(other string) bool { return r.resolved[other] && strings.HasPrefix(other, name) }) {
			all = append(all, strings.TrimSuffix(name, "."))
		}
	}
	// A real container refuses connections while it starts.
	refused := slices.DeleteFunc(r.refused(), func(address netip.AddrPort) bool { return r.node.HasServed(address.Addr()) })
	if len(refused) == 0 {
		objects = nil
	}
	owners := map[string]Target{}
	for _, pod := range allOf[corev1.Pod](objects, "Pod") {
		owners[pod.Status.PodIP] = Target{Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name}
	}
	for _, service := range allOf[corev1.Service](objects, "Service") {
		owners[service.Spec.ClusterIP] = Target{Kind: "Service", Namespace: service.Namespace, Name: service.Name}
	}
	for _, address := range refused {
		if owner, ok := owners[address.Addr().String()]; ok {
			all = append(all, fmt.Sprintf("port %d of %v", address.Port(), owner))
			hasObject = true
		} else {
			all = append(all, address.String())
		}
	}
	slices.Sort(all)
	return slices.Compact(all), hasObject
}
