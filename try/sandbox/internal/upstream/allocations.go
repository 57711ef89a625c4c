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

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/storage"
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

// choose replaces the new values in a Service. Those that a client has set have a field manager.
func (a *allocations) choose(value []byte, d digest) []byte {
	var service corev1.Service
	if json.Unmarshal(value, &service) != nil {
		return value
	}
	isRequested := func(path ...string) bool {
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
	var pairs []string
	number := int(binary.BigEndian.Uint32(d[:]) >> 1)
	if from, err := netip.ParseAddr(service.Spec.ClusterIP); err == nil && !a.isTaken("%q", from) && !isRequested("f:clusterIP") && !isRequested("f:clusterIPs") {
		for n := number; !a.toAddress.IsValid() || a.isTaken("%q", a.toAddress); n++ {
			offset := firstDynamicAddress + n%dynamicAddresses
			a.fromAddress, a.toAddress = from, netip.AddrFrom4([4]byte{10, 96, byte(offset >> 8), byte(offset)})
		}
		pairs = append(pairs, fmt.Sprintf("%q", from), fmt.Sprintf("%q", a.toAddress))
	}
	var chosen []int32
	note := func(port int32, isRequested bool) {
		if isRequested {
			a.taken = fmt.Appendf(a.taken, `odePort":%d`, port)
		} else if port != 0 && !slices.Contains(chosen, port) {
			chosen = append(chosen, port)
		}
	}
	for _, p := range service.Spec.Ports {
		note(p.NodePort, isRequested("f:ports", fmt.Sprintf(`k:{"port":%d,"protocol":%q}`, p.Port, p.Protocol), "f:nodePort"))
	}
	note(service.Spec.HealthCheckNodePort, isRequested("f:healthCheckNodePort"))
	const portField = `odePort":%d` // of nodePort and healthCheckNodePort
	for _, from := range slices.DeleteFunc(chosen, func(port int32) bool { return a.isTaken(portField, port) }) {
		for number++; a.isTaken(portField, firstDynamicPort+number%dynamicPorts); number++ {
		}
		to := firstDynamicPort + number%dynamicPorts
		a.fromPorts, a.toPorts = append(a.fromPorts, int(from)), append(a.toPorts, to)
		pairs = append(pairs, fmt.Sprintf(portField, from), fmt.Sprintf(portField, to))
	}
	if len(pairs) > 0 {
		a.service = "/api/v1/namespaces/" + service.Namespace + "/services/" + service.Name
	}
	return []byte(strings.NewReplacer(pairs...).Replace(string(value)))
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
	if entry := store.Get(key); len(from) == 0 || entry == nil || json.Unmarshal(entry.Value, &record) != nil {
		return
	}
	bits := new(big.Int).SetBytes(record.Data)
	for bit, numbers := range [][]int{from, to} {
		for _, n := range numbers {
			bits.SetBit(bits, n-first, uint(bit))
		}
	}
	record.Data = bits.Bytes()
	value, _ := json.Marshal(record)
	store.Write(key, append(value, '\n'))
}
