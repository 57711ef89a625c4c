package controllers

import (
	"fmt"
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
		if pod.deleting || ended(pod) || text(pod.spec, "nodeName") != "" || schedulingGate(pod) != "" || unboundClaim(w, pod) != "" {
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

// schedulingGate describes the first gate that keeps a Pod from being scheduled, or returns "".
func schedulingGate(pod *object) string {
	gates := list(pod.spec, "schedulingGates")
	if len(gates) == 0 {
		return ""
	}
	return "it has the scheduling gate " + text(gates[0], "name")
}

// unboundClaim describes the first claim that keeps a Pod from being scheduled, or returns "".
func unboundClaim(w *state, pod *object) string {
	for _, volume := range list(pod.spec, "volumes") {
		name := claimNameOf(pod, volume)
		switch claim := w.find(claimKind, pod.namespace, name); {
		case name == "":
		case claim == nil:
			return fmt.Sprintf("the PersistentVolumeClaim %s does not exist", name)
		case isEphemeral(volume) && !controls(pod, claim):
			return fmt.Sprintf("the PersistentVolumeClaim %s was not created for this Pod", name)
		case claim.deleting:
			return fmt.Sprintf("the PersistentVolumeClaim %s is terminating", name)
		case text(claim.status, "phase") != "Bound":
			return fmt.Sprintf("the PersistentVolumeClaim %s of the StorageClass %q is not bound", name, text(claim.spec, "storageClassName"))
		}
	}
	return ""
}

// missingInput describes the first Secret or ConfigMap that a Pod's containers need and lack, or returns
// "". A real Pod then waits in ContainerCreating or CreateContainerConfigError.
func missingInput(w *state, pod *object) (missing string) {
	need := func(kind schema.GroupKind, from fields, key string) {
		if missing != "" || from == nil || yes(from, "optional") {
			return
		}
		name := text(from, key)
		if source := w.find(kind, pod.namespace, name); source == nil {
			missing = fmt.Sprintf("the %s %s does not exist", kind.Kind, name)
		} else if key := missingKey(source, from); key != "" {
			missing = fmt.Sprintf("the %s %s has no key %s", kind.Kind, name, key)
		}
	}
	for _, volume := range list(pod.spec, "volumes") {
		need(secretKind, part(volume, "secret"), "secretName")
		need(configMapKind, part(volume, "configMap"), "name")
		for _, source := range list(volume, "projected", "sources") {
			need(secretKind, part(source, "secret"), "name")
			need(configMapKind, part(source, "configMap"), "name")
		}
	}
	for _, container := range slices.Concat(list(pod.spec, "initContainers"), list(pod.spec, "containers")) {
		for _, all := range list(container, "envFrom") {
			need(secretKind, part(all, "secretRef"), "name")
			need(configMapKind, part(all, "configMapRef"), "name")
		}
		for _, one := range list(container, "env") {
			need(secretKind, part(one, "valueFrom", "secretKeyRef"), "name")
			need(configMapKind, part(one, "valueFrom", "configMapKeyRef"), "name")
		}
	}
	return missing
}

// missingKey returns a referenced key that a Secret or ConfigMap lacks, or "".
func missingKey(source *object, from fields) string {
	keys := []any{}
	if key := text(from, "key"); key != "" {
		keys = append(keys, key)
	}
	for _, item := range list(from, "items") {
		keys = append(keys, text(item, "key"))
	}
	for _, key := range keys {
		// An empty value may be null.
		_, isText := part(source.all, "data")[key.(string)]
		_, isBinary := part(source.all, "binaryData")[key.(string)]
		if !isText && !isBinary {
			return key.(string)
		}
	}
	return ""
}
