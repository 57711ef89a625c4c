package controllers

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/observe/facts"
)

// registerNode creates the default nodes unless the user has given any node, and marks nodes as ready.
func registerNode(w *state) *Act {
	hasGivenNodes := slices.ContainsFunc(w.kinds[nodeKind], func(node *object) bool { return !slices.Contains(facts.DefaultNodes, node.name) })
	for _, name := range facts.DefaultNodes {
		if hasGivenNodes || name == w.options.LostNode || w.find(nodeKind, "", name) != nil {
			continue
		}
		labels := fields{"kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
		if act := w.create(nodeKind, fields{"metadata": fields{"name": name, "labels": labels}, "spec": fields{}}); w.isDue(act) {
			return act
		}
	}
	for _, node := range w.kinds[nodeKind] {
		if len(list(node.status, "conditions")) > 0 {
			continue
		}
		room := fields{"cpu": "64", "memory": "256Gi", "ephemeral-storage": "1Ti", "pods": "110"}
		act := w.patchStatus(node, fields{
			"capacity": room, "allocatable": room,
			"addresses":  []any{fields{"type": "InternalIP", "address": facts.AddressOfNode(node.name)}, fields{"type": "Hostname", "address": node.name}},
			"conditions": w.conditions(nil, "Ready", "True", "KubeletReady", "kubelet is posting ready status"),
		})
		if w.isDue(act) {
			return act
		}
	}
	return nil
}

// untaint removes the taint that admission puts on a new node, once the node is ready.
func untaint(w *state, node *object) *Act {
	if !isTrue(node, "Ready") {
		return nil
	}
	return w.removeTaints(node, "node.kubernetes.io/not-ready")
}

func (w *state) removeTaints(node *object, key string) *Act {
	taints := slices.DeleteFunc(slices.Clone(list(node.spec, "taints")), func(taint any) bool { return text(taint, "key") == key })
	return w.patch(node, fields{"spec": fields{"taints": taints}})
}

// schedulePod binds a Pod to a node once its claims are bound. It ignores resource requests.
func schedulePod(w *state, pod *object) *Act {
	if pod.deleting || ended(pod) || text(pod.spec, "nodeName") != "" || schedulingGate(pod) != "" || unboundClaim(w, pod) != "" {
		return nil
	}
	node := cmp.Or(affinityNode(pod), chooseNode(w, pod))
	if node == "" || w.mustWait(pod) {
		message := fmt.Sprintf("0/%d nodes are available", len(w.kinds[nodeKind]))
		conditions := w.conditions(list(pod.status, "conditions"), "PodScheduled", "False", "Unschedulable", message)
		return w.patchStatus(pod, fields{"conditions": conditions})
	}
	act := w.on(pod, "create")
	act.Subresource = "binding"
	return w.act(act, fields{
		"apiVersion": "v1", "kind": "Binding", "metadata": fields{"name": pod.name, "namespace": pod.namespace, "uid": pod.uid},
		"target": fields{"apiVersion": "v1", "kind": "Node", "name": node},
	})
}

// chooseNode spreads Pods, as the scheduler's default topology constraints do. It returns "" if no node is
// reachable. A node selector that matches no node is ignored, since it may name a label of the user's cluster.
func chooseNode(w *state, pod *object) string {
	nodes := slices.Clone(w.kinds[nodeKind])
	isSelected := func(node *object) bool { return has(node.labels(), part(pod.spec, "nodeSelector")) }
	hasSelection := slices.ContainsFunc(nodes, isSelected)
	nodes = slices.DeleteFunc(nodes, func(node *object) bool {
		return node.name == w.options.LostNode || (hasSelection && !isSelected(node))
	})
	if len(nodes) == 0 {
		return ""
	}
	return slices.MinFunc(nodes, func(a, b *object) int { return slices.Compare(costOf(w, pod, a), costOf(w, pod, b)) }).name
}

// costOf returns the reasons against placing a Pod on a node, the strongest reason first.
func costOf(w *state, pod, node *object) []int {
	var cordoned, siblings, neighbours int
	if yes(node.spec, "unschedulable") {
		cordoned = 1
	}
	for _, other := range active(w.kinds[podKind]) {
		if text(other.spec, "nodeName") != node.name || other.namespace != pod.namespace || !runsForever(other) {
			continue
		}
		neighbours++
		if groupOf(other) == groupOf(pod) && text(other.controller, "uid") == text(pod.controller, "uid") {
			siblings++
		}
	}
	return []int{cordoned, siblings, neighbours}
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

// input is a Secret or ConfigMap that a Pod lacks, or a key of one.
type input struct {
	kind      schema.GroupKind
	name, key string // key is "" if the whole object is missing.
	isVolume  bool
}

// String describes what is missing, or returns "" for nil.
func (missing *input) String() string {
	switch {
	case missing == nil:
		return ""
	case missing.key == "":
		return fmt.Sprintf("the %s %s does not exist", missing.kind.Kind, missing.name)
	}
	return fmt.Sprintf("the %s %s has no key %s", missing.kind.Kind, missing.name, missing.key)
}

// waitingState returns the state of a container that waits for the input, in the kubelet's words. A
// volume that cannot be mounted is named only in an Event.
// See: makeEnvironmentVariables in pkg/kubelet/kubelet_pods.go of Kubernetes.
func (missing *input) waitingState(namespace string) fields {
	if missing.isVolume {
		return fields{"waiting": fields{"reason": "ContainerCreating"}}
	}
	message := fmt.Sprintf("%s %q not found", strings.ToLower(missing.kind.Kind), missing.name)
	if missing.key != "" {
		message = fmt.Sprintf("couldn't find key %s in %s %s/%s", missing.key, missing.kind.Kind, namespace, missing.name)
	}
	return fields{"waiting": fields{"reason": "CreateContainerConfigError", "message": message}}
}

// volumesToMount returns the volumes that the kubelet has yet to set up. It skips those that no container uses.
// See: GetPodVolumeNames in pkg/volume/util/util.go of Kubernetes.
func volumesToMount(pod *object) []any {
	if isInitializing(pod) {
		return nil
	}
	used := map[string]bool{}
	for _, container := range slices.Concat(list(pod.spec, "initContainers"), list(pod.spec, "containers")) {
		for _, use := range slices.Concat(list(container, "volumeMounts"), list(container, "volumeDevices")) {
			used[text(use, "name")] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(list(pod.spec, "volumes")), func(volume any) bool { return !used[text(volume, "name")] })
}

// missingInput returns the first input that a Pod's containers need and lack, or nil.
func missingInput(w *state, pod *object) (missing *input) {
	need := func(kind schema.GroupKind, from fields, key string) {
		if missing != nil || from == nil || yes(from, "optional") {
			return
		}
		name := text(from, key)
		if source := w.find(kind, pod.namespace, name); source == nil {
			missing = &input{kind: kind, name: name}
		} else if key := missingKey(source, from); key != "" {
			missing = &input{kind: kind, name: name, key: key}
		}
	}
	for _, volume := range volumesToMount(pod) {
		need(secretKind, part(volume, "secret"), "secretName")
		need(configMapKind, part(volume, "configMap"), "name")
		for _, source := range list(volume, "projected", "sources") {
			need(secretKind, part(source, "secret"), "name")
			need(configMapKind, part(source, "configMap"), "name")
		}
	}
	if missing != nil {
		missing.isVolume = true
		return missing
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
