// Package application leads the names and addresses of Services and Pods to a stub that listens on
// 127.0.0.1, to the Pods of podnet, or to the controller. It stands in for a cluster's DNS server and
// kube-proxy.
//
// See: https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/
package application

import (
	"net/netip"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"

	"stopgap.dev/sandbox/internal/node/podnet"
)

const domain = "cluster.local."

// Target is the Service, Pod or Host that a client has addressed.
type Target struct {
	Kind, Namespace, Name string
	uid                   types.UID
}

// String returns "KIND NAMESPACE/NAME", or "Host NAME".
func (t Target) String() string { return t.Kind + " " + path.Join(t.Namespace, t.Name) }

// route is an address that accepts connections.
type route struct {
	Target
	port uint16 // the stub's
}

// table is the cluster's network at one moment.
type table struct {
	routes      map[netip.AddrPort]route
	forwards    map[netip.AddrPort]forward
	owners      map[netip.Addr]Target
	targetPorts map[netip.AddrPort]uint16 // of the Services
	names       map[string][]netip.Addr   // by fully qualified name
	pointers    map[netip.Addr]string     // the reverse
}

// backends are the programs that serve Pods.
type backends struct {
	stubPorts       []uint16
	node            *podnet.Node                 // may be nil
	own, companions []*unstructured.Unstructured // as in Router
}

func isAmong(pod *corev1.Pod, all []*unstructured.Unstructured) bool {
	return slices.ContainsFunc(all, func(o *unstructured.Unstructured) bool { return o.GetUID() == pod.UID })
}

func (b backends) isOwn(pod *corev1.Pod) bool { return isAmong(pod, b.own) }

// isStubbed reports whether the application stub stands for a Pod.
func (b backends) isStubbed(pod *corev1.Pod) bool {
	return !b.isOwn(pod) && !isAmong(pod, b.companions) && !b.node.HasPod(addressOf(pod.Status.PodIP))
}

// newTable returns the network of objects. Only the stub's ports get routes.
func newTable(objects []*unstructured.Unstructured, b backends) table {
	t := table{
		routes: map[netip.AddrPort]route{}, forwards: map[netip.AddrPort]forward{}, owners: map[netip.Addr]Target{},
		names: map[string][]netip.Addr{}, pointers: map[netip.Addr]string{}, targetPorts: map[netip.AddrPort]uint16{},
	}
	if len(objects) > 0 {
		objects = slices.Concat(objects, b.own, b.companions)
	}
	pods := slices.DeleteFunc(allOf[corev1.Pod](objects, "Pod"), func(pod *corev1.Pod) bool {
		hasEnded := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
		return hasEnded || !addressOf(pod.Status.PodIP).IsValid()
	})
	for _, pod := range pods {
		t.addPod(pod, b)
	}
	for _, service := range allOf[corev1.Service](objects, "Service") {
		t.addService(service, slices.Concat(endpointsOf(service, pods), listedFor(service, pods, objects)), b)
	}
	return t
}

func (t table) addName(name string, address netip.Addr) {
	t.names[name] = append(t.names[name], address)
}

func (t table) addPod(pod *corev1.Pod, b backends) {
	address := addressOf(pod.Status.PodIP)
	t.owners[address] = Target{"Pod", pod.Namespace, pod.Name, pod.UID}
	t.pointers[address] = pod.Name + "." + pod.Namespace + ".pod." + domain
	t.addName(t.pointers[address], address)
	t.addName(dashed(address)+"."+pod.Namespace+".pod."+domain, address)
	for _, container := range pod.Spec.Containers {
		for _, port := range container.Ports {
			t.addOwnPort(pod, uint16(port.ContainerPort), b)
		}
	}
	isWaiting := func(status corev1.ContainerStatus) bool { return status.State.Waiting != nil }
	if !b.isStubbed(pod) || slices.ContainsFunc(pod.Status.ContainerStatuses, isWaiting) {
		return
	}
	for _, port := range b.stubPorts {
		t.routes[netip.AddrPortFrom(address, port)] = route{t.owners[address], port}
	}
}

// addOwnPort lets real Pods reach a port of the controller at the address of its Pod. It ignores other Pods.
func (t table) addOwnPort(pod *corev1.Pod, port uint16, b backends) {
	if b.node != nil && b.isOwn(pod) && port != 0 {
		at := netip.AddrPortFrom(addressOf(pod.Status.PodIP), port)
		t.forwards[at] = forward{endpoints: []netip.AddrPort{at}, isOwn: true}
	}
}

func (t table) addService(service *corev1.Service, endpoints []*corev1.Pod, b backends) {
	name := service.Name + "." + service.Namespace + ".svc." + domain
	address := addressOf(service.Spec.ClusterIP)
	for _, pod := range endpoints {
		ip := addressOf(pod.Status.PodIP)
		t.addName(dashed(ip)+"."+name, ip)
		if pod.Spec.Subdomain == service.Name && pod.Spec.Hostname != "" {
			t.addName(pod.Spec.Hostname+"."+name, ip)
			if !b.isStubbed(pod) { // the members of a cluster check each other's names
				t.pointers[ip] = pod.Spec.Hostname + "." + name
			}
		}
		if service.Spec.ClusterIP == corev1.ClusterIPNone {
			t.addName(name, ip)
		}
	}
	if !address.IsValid() {
		return
	}
	t.addName(name, address)
	t.pointers[address] = name
	t.owners[address] = Target{"Service", service.Namespace, service.Name, service.UID}
	if len(endpoints) == 0 && len(service.Spec.Selector) > 0 {
		return
	}
	programs := slices.DeleteFunc(slices.Clone(endpoints), b.isStubbed)
	for _, port := range service.Spec.Ports {
		at := netip.AddrPortFrom(address, uint16(port.Port))
		t.targetPorts[at] = targetPort(port, endpoints)
		switch to := t.targetPorts[at]; {
		case port.Protocol != corev1.ProtocolTCP:
		case len(programs) > 0:
			t.forwards[at] = forwardTo(programs, port, b)
			for _, pod := range programs {
				t.addOwnPort(pod, to, b)
			}
		case slices.Contains(b.stubPorts, to) && !b.node.HasServed(address):
			t.routes[at] = route{t.owners[address], to}
		}
	}
}

func forwardTo(pods []*corev1.Pod, port corev1.ServicePort, b backends) forward {
	all := forward{isOwn: b.isOwn(pods[0])}
	for _, pod := range pods {
		all.endpoints = append(all.endpoints, netip.AddrPortFrom(addressOf(pod.Status.PodIP), targetPort(port, []*corev1.Pod{pod})))
	}
	return all
}

// endpointsOf returns the running Pods that receive a Service's traffic.
func endpointsOf(service *corev1.Service, pods []*corev1.Pod) (found []*corev1.Pod) {
	selector := labels.SelectorFromValidatedSet(service.Spec.Selector)
	for _, pod := range pods {
		isReady := pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
			return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
		})
		if pod.Namespace == service.Namespace && !selector.Empty() && selector.Matches(labels.Set(pod.Labels)) &&
			(isReady || service.Spec.PublishNotReadyAddresses) {
			found = append(found, pod)
		}
	}
	return found
}

// listedFor returns the Pods that the Endpoints of a Service without a selector name, as Patroni writes them.
func listedFor(service *corev1.Service, pods []*corev1.Pod, objects []*unstructured.Unstructured) []*corev1.Pod {
	if len(service.Spec.Selector) > 0 {
		return nil
	}
	isListed := map[string]bool{}
	//lint:ignore SA1019 The applications under test still write Endpoints.
	for _, endpoints := range allOf[corev1.Endpoints](objects, "Endpoints") {
		for _, subset := range endpoints.Subsets {
			for _, address := range subset.Addresses {
				isListed[address.IP] = isListed[address.IP] || endpoints.Namespace == service.Namespace && endpoints.Name == service.Name
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(pods), func(pod *corev1.Pod) bool { return !isListed[pod.Status.PodIP] })
}

// targetPort returns 0 for a name that no Pod defines.
func targetPort(port corev1.ServicePort, pods []*corev1.Pod) uint16 {
	if port.TargetPort.Type == intstr.Int {
		return uint16(port.TargetPort.IntVal)
	}
	for _, pod := range pods {
		for _, container := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
			for _, one := range container.Ports {
				if one.Name == port.TargetPort.StrVal {
					return uint16(one.ContainerPort)
				}
			}
		}
	}
	return 0
}

func allOf[T any](objects []*unstructured.Unstructured, kind string) (all []*T) {
	for _, o := range objects {
		if typed := new(T); isCore(o, kind) && runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, typed) == nil {
			all = append(all, typed)
		}
	}
	return all
}

func isCore(o *unstructured.Unstructured, kind string) bool {
	return o.GetKind() == kind && o.GetAPIVersion() == "v1"
}

// addressOf returns an invalid address unless text is in podnet.Addresses.
func addressOf(text string) netip.Addr {
	if address, err := netip.ParseAddr(text); err == nil && podnet.Addresses.Contains(address) {
		return address
	}
	return netip.Addr{}
}

func dashed(address netip.Addr) string { return strings.ReplaceAll(address.String(), ".", "-") }
