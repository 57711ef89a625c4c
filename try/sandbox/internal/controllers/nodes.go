package controllers

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

const nodeAddress = "172.18.0.2"

// registerNode creates a node if there is none, and marks nodes as ready.
func registerNode(w *state) *Act {
	if len(w.kinds[nodeKind]) == 0 {
		labels := fields{"kubernetes.io/hostname": "node", "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
		return w.create(nodeKind, fields{"metadata": fields{"name": "node", "labels": labels}, "spec": fields{}})
	}
	for _, node := range w.kinds[nodeKind] {
		if len(list(node.status, "conditions")) > 0 {
			continue
		}
		room := fields{"cpu": "64", "memory": "256Gi", "ephemeral-storage": "1Ti", "pods": "110"}
		return w.patchStatus(node, fields{
			"capacity": room, "allocatable": room,
			"addresses":  []any{fields{"type": "InternalIP", "address": nodeAddress}, fields{"type": "Hostname", "address": node.name}},
			"conditions": w.conditions(nil, "Ready", "True", "KubeletReady", "kubelet is posting ready status"),
		})
	}
	return nil
}

// untaint removes the taint that admission puts on a new node, once the node is ready.
func untaint(w *state, node *object) *Act {
	if !isTrue(node, "Ready") {
		return nil
	}
	taints := slices.DeleteFunc(slices.Clone(list(node.spec, "taints")), func(taint any) bool {
		return text(taint, "key") == "node.kubernetes.io/not-ready"
	})
	return w.patch(node, fields{"spec": fields{"taints": taints}})
}

// schedulePod binds a Pod to a node once its claims are bound. It ignores resource requests and
// node labels.
func schedulePod(w *state) *Act {
	for _, pod := range w.kinds[podKind] {
		if pod.deleting || ended(pod) || text(pod.spec, "nodeName") != "" || len(list(pod.spec, "schedulingGates")) > 0 || !claimsBound(w, pod) {
			continue
		}
		node := affinityNode(pod)
		if node == "" && len(w.kinds[nodeKind]) > 0 {
			node = w.kinds[nodeKind][0].name
		}
		if node == "" {
			continue
		}
		act := w.on(pod, "create")
		act.Subresource = "binding"
		return w.act(act, fields{
			"apiVersion": "v1", "kind": "Binding", "metadata": fields{"name": pod.name, "namespace": pod.namespace, "uid": pod.uid},
			"target": fields{"apiVersion": "v1", "kind": "Node", "name": node},
		})
	}
	return nil
}

func claimsBound(w *state, pod *object) bool {
	for _, volume := range list(pod.spec, "volumes") {
		name := text(volume, "persistentVolumeClaim", "claimName")
		if name == "" {
			continue
		}
		claim := w.find(claimKind, pod.namespace, name)
		if claim == nil || claim.deleting || text(claim.status, "phase") != "Bound" {
			return false
		}
	}
	return true
}

// canStart reports whether the objects that a Pod's containers need exist. Without them, a real Pod
// waits in ContainerCreating or CreateContainerConfigError.
func canStart(w *state, pod *object) bool {
	there := func(kind schema.GroupKind, from fields, name string) bool {
		return from == nil || yes(from, "optional") || hasKeys(w.find(kind, pod.namespace, text(from, name)), from)
	}
	for _, volume := range list(pod.spec, "volumes") {
		if !there(secretKind, part(volume, "secret"), "secretName") || !there(configMapKind, part(volume, "configMap"), "name") {
			return false
		}
		for _, source := range list(volume, "projected", "sources") {
			if !there(secretKind, part(source, "secret"), "name") || !there(configMapKind, part(source, "configMap"), "name") {
				return false
			}
		}
	}
	for _, container := range append(append([]any{}, list(pod.spec, "initContainers")...), list(pod.spec, "containers")...) {
		for _, all := range list(container, "envFrom") {
			if !there(secretKind, part(all, "secretRef"), "name") || !there(configMapKind, part(all, "configMapRef"), "name") {
				return false
			}
		}
		for _, one := range list(container, "env") {
			if !there(secretKind, part(one, "valueFrom", "secretKeyRef"), "name") || !there(configMapKind, part(one, "valueFrom", "configMapKeyRef"), "name") {
				return false
			}
		}
	}
	return true
}

// hasKeys reports whether a Secret or ConfigMap exists and has the referenced keys.
func hasKeys(source *object, from fields) bool {
	if source == nil {
		return false
	}
	keys := []any{}
	if key := text(from, "key"); key != "" {
		keys = append(keys, key)
	}
	for _, item := range list(from, "items") {
		keys = append(keys, text(item, "key"))
	}
	for _, key := range keys {
		if at(source.all, "data", key.(string)) == nil && at(source.all, "binaryData", key.(string)) == nil {
			return false
		}
	}
	return true
}
