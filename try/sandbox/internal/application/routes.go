// Package application leads the names and addresses of Services and Pods to a stub that listens on
// 127.0.0.1. It stands in for a cluster's DNS server, kube-proxy and Pod network.
//
// See: https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/
package application

import (
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
)

const domain = "cluster.local."

// Target is the Service or Pod that a client has addressed.
type Target struct {
	Kind, Namespace, Name string
	uid                   types.UID
}

// String returns "KIND NAMESPACE/NAME".
func (t Target) String() string { return t.Kind + " " + t.Namespace + "/" + t.Name }

// route is an address that accepts connections.
type route struct {
	Target
	port uint16 // the stub's
}

// table is the cluster's network at one moment.
type table struct {
	routes   map[netip.AddrPort]route
	names    map[string][]netip.Addr // by fully qualified name
	pointers map[netip.Addr]string   // the reverse
}

// newTable returns the network of objects. Only the stub's ports get routes.
func newTable(objects []*unstructured.Unstructured, ports []uint16) table {
	t := table{routes: map[netip.AddrPort]route{}, names: map[string][]netip.Addr{}, pointers: map[netip.Addr]string{}}
	pods := slices.DeleteFunc(allOf[corev1.Pod](objects, "Pod"), func(pod *corev1.Pod) bool {
		return pod.Status.Phase != corev1.PodRunning || !addressOf(pod.Status.PodIP).IsValid()
	})
	for _, pod := range pods {
		address := addressOf(pod.Status.PodIP)
		t.pointers[address] = pod.Name + "." + pod.Namespace + ".pod." + domain
		t.addName(t.pointers[address], address)
		t.addName(dashed(address)+"."+pod.Namespace+".pod."+domain, address)
		for _, port := range ports {
			t.routes[netip.AddrPortFrom(address, port)] = route{Target{"Pod", pod.Namespace, pod.Name, pod.UID}, port}
		}
	}
	for _, service := range allOf[corev1.Service](objects, "Service") {
		t.addService(service, endpointsOf(service, pods), ports)
	}
	return t
}

func (t table) addName(name string, address netip.Addr) {
	t.names[name] = append(t.names[name], address)
}

func (t table) addService(service *corev1.Service, endpoints []*corev1.Pod, ports []uint16) {
	name := service.Name + "." + service.Namespace + ".svc." + domain
	address := addressOf(service.Spec.ClusterIP)
	for _, pod := range endpoints {
		ip := addressOf(pod.Status.PodIP)
		t.addName(dashed(ip)+"."+name, ip)
		if pod.Spec.Subdomain == service.Name && pod.Spec.Hostname != "" {
			t.addName(pod.Spec.Hostname+"."+name, ip)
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
	if len(endpoints) == 0 && len(service.Spec.Selector) > 0 {
		return
	}
	for _, port := range service.Spec.Ports {
		if to := targetPort(port, endpoints); port.Protocol == corev1.ProtocolTCP && slices.Contains(ports, to) {
			t.routes[netip.AddrPortFrom(address, uint16(port.Port))] = route{Target{"Service", service.Namespace, service.Name, service.UID}, to}
		}
	}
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

// addressOf returns an invalid address unless text is in Addresses.
func addressOf(text string) netip.Addr {
	if address, err := netip.ParseAddr(text); err == nil && Addresses.Contains(address) {
		return address
	}
	return netip.Addr{}
}

func dashed(address netip.Addr) string { return strings.ReplaceAll(address.String(), ".", "-") }
