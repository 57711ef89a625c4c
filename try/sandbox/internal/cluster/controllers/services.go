package controllers

import (
	"fmt"
	"hash/fnv"
	"slices"
)

const (
	endpointsManager = "endpoints.kubernetes.io/managed-by"
	sliceManager     = "endpointslice.kubernetes.io/managed-by"
	balancerCleanup  = "service.kubernetes.io/load-balancer-cleanup"
)

// balanceLoad assigns and releases the addresses of LoadBalancer Services.
func balanceLoad(w *state, service *object) *Act {
	finalizers := service.finalizers()
	wanted := !service.deleting && text(service.spec, "type") == "LoadBalancer" && text(service.spec, "loadBalancerClass") == ""
	held := contains(finalizers, balancerCleanup)
	var act *Act
	switch {
	case wanted && !held:
		act = w.patch(service, fields{"metadata": fields{"finalizers": append(append([]any{}, finalizers...), balancerCleanup)}})
	case wanted && len(list(service.status, "loadBalancer", "ingress")) == 0:
		act = w.patchStatus(service, fields{"loadBalancer": fields{"ingress": []any{fields{"ip": balancerAddress(service)}}}})
	case wanted:
	case held:
		if !service.deleting {
			act = w.patchStatus(service, fields{"loadBalancer": fields{"ingress": []any{}}})
		}
		if act == nil {
			act = w.removeFinalizer(service, balancerCleanup)
		}
	}
	return act
}

func balancerAddress(service *object) string {
	sum := fnv.New32a()
	fmt.Fprint(sum, service.namespace, "/", service.name)
	n := sum.Sum32()
	return fmt.Sprintf("198.%d.%d.%d", 18+n>>16&1, n>>8&255, n&255)
}

// sliceEndpoints maintains one EndpointSlice for a Service with a selector, even if no Pod
// matches.
func sliceEndpoints(w *state, service *object) *Act {
	if !selectsPods(service) || service.deleting {
		return nil
	}
	pods, endpoints := podsBehind(w, service), []any{}
	for _, pod := range pods {
		serving := ready(pod)
		endpoints = append(endpoints, merged(hostnameFor(service, pod), fields{
			"addresses":  []any{text(pod.status, "podIP")},
			"conditions": fields{"ready": getsTraffic(service, pod), "serving": serving, "terminating": pod.deleting},
			"nodeName":   text(pod.spec, "nodeName"), "targetRef": target(pod),
		}))
	}
	labels := merged(part(service.metadata, "labels"), headless(service), fields{
		"kubernetes.io/service-name": service.name, sliceManager: "endpointslice-controller.k8s.io",
	})
	content := fields{"metadata": fields{"labels": labels}, "endpoints": nil, "ports": nil}
	if len(pods) > 0 {
		content["endpoints"] = endpoints
		if all := ports(service, pods); len(all) > 0 {
			content["ports"] = all
		}
	}
	return writeSlice(w, service, content)
}

func writeSlice(w *state, service *object, content fields) *Act {
	for _, slice := range w.controlled(service, sliceKind) {
		if text(slice.labels(), sliceManager) == "endpointslice-controller.k8s.io" {
			if text(slice.all, "apiVersion") == "discovery.k8s.io/v1beta1" { // as stored, it repeats the node's name
				for _, endpoint := range list(content, "endpoints") {
					endpoint.(fields)["topology"] = fields{"kubernetes.io/hostname": text(endpoint, "nodeName")}
				}
			}
			return w.patch(slice, replacingLabels(slice, content))
		}
	}
	prefix := service.name + "-"
	metadata := merged(part(content, "metadata"), fields{
		"name": w.freeName(sliceKind, service.namespace, prefix), "generateName": prefix, "namespace": service.namespace,
		"ownerReferences": []any{reference(service)},
	})
	return w.create(sliceKind, merged(content, fields{"metadata": metadata, "addressType": "IPv4"}))
}

// listEndpoints maintains the Endpoints of a Service with a selector.
func listEndpoints(w *state, service *object) *Act {
	if !selectsPods(service) || service.deleting {
		return nil
	}
	pods := podsBehind(w, service)
	reached, waiting := []any{}, []any{}
	for _, pod := range pods {
		address := merged(hostnameFor(service, pod), fields{
			"ip": text(pod.status, "podIP"), "nodeName": text(pod.spec, "nodeName"), "targetRef": target(pod),
		})
		switch {
		case getsTraffic(service, pod):
			reached = append(reached, address)
		case !pod.deleting:
			waiting = append(waiting, address)
		}
	}
	subsets := []any{}
	if len(reached)+len(waiting) > 0 {
		subset := fields{"ports": ports(service, pods)}
		if len(reached) > 0 {
			subset["addresses"] = reached
		}
		if len(waiting) > 0 {
			subset["notReadyAddresses"] = waiting
		}
		subsets = append(subsets, subset)
	}
	labels := merged(part(service.metadata, "labels"), headless(service), fields{endpointsManager: "endpoint-controller"})
	content := fields{"metadata": fields{"labels": labels}, "subsets": subsets}
	if endpoints := w.find(endpointsKind, service.namespace, service.name); endpoints != nil {
		return w.patch(endpoints, replacingLabels(endpoints, content))
	}
	metadata := fields{"name": service.name, "namespace": service.namespace, "labels": labels}
	return w.create(endpointsKind, merged(content, fields{"metadata": metadata}))
}

// removeEndpoints deletes the Endpoints of a Service that is gone. They have no owner reference.
func removeEndpoints(w *state, endpoints *object) *Act {
	if text(endpoints.labels(), endpointsManager) != "" && !endpoints.deleting && w.find(serviceKind, endpoints.namespace, endpoints.name) == nil {
		return w.remove(endpoints, nil)
	}
	return nil
}

// replacingLabels extends a patch so that it removes the object's other labels.
func replacingLabels(o *object, patch fields) fields {
	removed := fields{}
	for name := range o.labels() {
		removed[name] = nil
	}
	return with(patch, "metadata", fields{"labels": merged(removed, part(patch, "metadata", "labels"))})
}

func selectsPods(service *object) bool {
	return len(part(service.spec, "selector")) > 0 && text(service.spec, "type") != "ExternalName"
}

// publishes reports whether a Service publishes the addresses of Pods that are not ready.
func publishes(service *object) bool { return yes(service.spec, "publishNotReadyAddresses") }

func headless(service *object) fields {
	if ip := text(service.spec, "clusterIP"); ip == "None" || ip == "" {
		return fields{"service.kubernetes.io/headless": ""}
	}
	return nil
}

// podsBehind returns the Service's Pods that have an IP address and have not terminated.
func podsBehind(w *state, service *object) []*object {
	result, pods := []*object{}, slices.Clip(w.kinds[podKind])
	if w.options.Backends != nil {
		for _, hidden := range w.options.Backends() {
			if hidden.GetNamespace() == service.namespace && w.find(podKind, service.namespace, hidden.GetName()) == nil {
				pods = append(pods, newObject(hidden))
			}
		}
	}
	for _, pod := range pods {
		if pod.namespace == service.namespace && text(pod.status, "podIP") != "" && !ended(pod) && has(pod.labels(), part(service.spec, "selector")) {
			result = append(result, pod)
		}
	}
	return result
}

func has(labels, wanted fields) bool {
	for name, value := range wanted {
		if labels[name] != value {
			return false
		}
	}
	return true
}

func target(pod *object) fields {
	return fields{"kind": "Pod", "namespace": pod.namespace, "name": pod.name, "uid": pod.uid}
}

// hostnameFor returns a Pod's DNS hostname if its subdomain is the Service's name.
func hostnameFor(service, pod *object) fields {
	if name := text(pod.spec, "hostname"); name != "" && text(pod.spec, "subdomain") == service.name {
		return fields{"hostname": name}
	}
	return nil
}

// ports returns a Service's target ports. A named port is resolved from the first Pod that defines
// it. Pods that map it differently would need separate slices, which is not modeled.
func ports(service *object, pods []*object) []any {
	result := []any{}
	for _, port := range list(service.spec, "ports") {
		protocol := text(port, "protocol")
		if protocol == "" {
			protocol = "TCP"
		}
		number := number(number(0, port, "port"), port, "targetPort")
		if name := text(port, "targetPort"); name != "" {
			number = namedPort(pods, name, protocol)
		}
		if number == 0 {
			continue
		}
		entry := fields{"name": text(port, "name"), "port": number, "protocol": protocol} // EndpointSlices store empty names too
		if application := text(port, "appProtocol"); application != "" {
			entry["appProtocol"] = application
		}
		result = append(result, entry)
	}
	return result
}

func namedPort(pods []*object, name, protocol string) int {
	for _, pod := range pods {
		for _, container := range list(pod.spec, "containers") {
			for _, port := range list(container, "ports") {
				its := text(port, "protocol")
				isDefault := its == "" && protocol == "TCP"
				if text(port, "name") == name && (its == protocol || isDefault) {
					return number(0, port, "containerPort")
				}
			}
		}
	}
	return 0
}

// getsTraffic reports whether a Pod behind a Service is among its ready endpoints.
func getsTraffic(service, pod *object) bool {
	return publishes(service) || (ready(pod) && !pod.deleting)
}
