package upstream

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/big"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/storage"
)

const servicePrefix = apiserver.Prefix + "services/specs/"

// The parts of the ranges from which kube-apiserver allocates. It leaves the rest for explicit requests.
const (
	firstNodePort, firstDynamicPort, dynamicPorts = 30000, 30086, 2682
	firstDynamicAddress, dynamicAddresses         = 257, 65278 // as offsets in 10.96.0.0/16
)

// allocations replaces the cluster IP and the node ports that one request allocates.
type allocations struct {
	taken   []byte // the JSON of all Services before the request
	service string // the path of the one that was changed, if any

	fromAddress, toAddress netip.Addr
	fromPorts, toPorts     []int
}

func (s *state) allocations() *allocations {
	a := &allocations{}
	for _, o := range s.objects {
		if o.GroupKind == "/Service" {
			a.taken = append(a.taken, o.entry.Value...)
		}
	}
	return a
}

func (a *allocations) isTaken(format string, value any) bool {
	return bytes.Contains(a.taken, fmt.Appendf(nil, format, value))
}

// portField is the end of the fields nodePort and healthCheckNodePort in JSON.
const portField = `odePort":%d`

// choose replaces the new values in a Service with ones that derive from d.
func (a *allocations) choose(value []byte, d digest) []byte {
	var service corev1.Service
	if json.Unmarshal(value, &service) != nil {
		return value
	}
	number := int(binary.BigEndian.Uint32(d[:]) >> 1)
	pairs := a.chooseAddress(&service, number)
	pairs = append(pairs, a.choosePorts(&service, number)...)
	if len(pairs) > 0 {
		a.service = "/api/v1/namespaces/" + service.Namespace + "/services/" + service.Name
	}
	return []byte(strings.NewReplacer(pairs...).Replace(string(value)))
}

// isRequested reports whether a client has set a field of the spec. Such a field has a manager.
func isRequested(service *corev1.Service, path ...string) bool {
	for _, manager := range service.ManagedFields {
		var fields map[string]any
		if manager.FieldsV1 != nil {
			json.Unmarshal(manager.FieldsV1.GetRawBytes(), &fields)
		}
		for _, name := range append([]string{"f:spec"}, path...) {
			fields, _ = fields[name].(map[string]any)
		}
		if fields != nil {
			return true
		}
	}
	return false
}

// chooseAddress returns the old and the new text of a cluster IP that the server has just allocated, if any.
func (a *allocations) chooseAddress(service *corev1.Service, number int) (pairs []string) {
	from, err := netip.ParseAddr(service.Spec.ClusterIP)
	isNew := err == nil && !a.isTaken("%q", from)
	if !isNew || isRequested(service, "f:clusterIP") || isRequested(service, "f:clusterIPs") {
		return nil
	}
	for !a.toAddress.IsValid() || a.isTaken("%q", a.toAddress) {
		offset := firstDynamicAddress + number%dynamicAddresses
		a.fromAddress = from
		a.toAddress = netip.AddrFrom4([4]byte{10, 96, byte(offset >> 8), byte(offset)})
		number++
	}
	return []string{fmt.Sprintf("%q", from), fmt.Sprintf("%q", a.toAddress)}
}

// choosePorts returns the old and the new text of each node port that the server has just allocated.
func (a *allocations) choosePorts(service *corev1.Service, number int) (pairs []string) {
	var allocated []int32
	note := func(port int32, path ...string) {
		if isRequested(service, path...) {
			a.taken = fmt.Appendf(a.taken, portField, port)
		} else if port != 0 && !slices.Contains(allocated, port) {
			allocated = append(allocated, port)
		}
	}
	for _, p := range service.Spec.Ports {
		note(p.NodePort, "f:ports", fmt.Sprintf(`k:{"port":%d,"protocol":%q}`, p.Port, p.Protocol), "f:nodePort")
	}
	note(service.Spec.HealthCheckNodePort, "f:healthCheckNodePort")
	nextPort := func() int {
		number++
		return firstDynamicPort + number%dynamicPorts
	}
	for _, from := range allocated {
		if isOld := a.isTaken(portField, from); isOld {
			continue
		}
		to := nextPort()
		for a.isTaken(portField, to) {
			to = nextPort()
		}
		a.fromPorts = append(a.fromPorts, int(from))
		a.toPorts = append(a.toPorts, to)
		pairs = append(pairs, fmt.Sprintf(portField, from), fmt.Sprintf(portField, to))
	}
	return pairs
}

// moveRecords makes the allocators' own records agree, so that they still reject duplicates.
func (a *allocations) moveRecords(store *storage.Store) {
	moveBits(store, "servicenodeports", firstNodePort, a.fromPorts, a.toPorts)
	if !a.toAddress.IsValid() {
		return
	}
	// Before Kubernetes 1.33, addresses are in a bitmap too.
	offset := func(address netip.Addr) []int { return []int{int(binary.BigEndian.Uint16(address.AsSlice()[2:]))} }
	const prefix = apiserver.Prefix + "ipaddresses/"
	from, to := a.fromAddress.String(), a.toAddress.String()
	if record := store.Get(prefix + from); record != nil {
		store.Write(prefix+from, nil)
		store.Write(prefix+to, bytes.ReplaceAll(record.Value, []byte(`"`+from+`"`), []byte(`"`+to+`"`)))
	} else {
		moveBits(store, "serviceips", 1, offset(a.fromAddress), offset(a.toAddress))
	}
}

func moveBits(store *storage.Store, name string, first int, from, to []int) {
	key := apiserver.Prefix + "ranges/" + name
	var record corev1.RangeAllocation
	entry := store.Get(key)
	if len(from) == 0 || entry == nil || json.Unmarshal(entry.Value, &record) != nil {
		return
	}
	bits := new(big.Int).SetBytes(record.Data)
	for _, n := range from {
		bits.SetBit(bits, n-first, 0)
	}
	for _, n := range to {
		bits.SetBit(bits, n-first, 1)
	}
	record.Data = bits.Bytes()
	value, _ := json.Marshal(record)
	store.Write(key, append(value, '\n'))
}
