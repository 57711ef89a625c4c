package controllers

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Faults are the failures of the cluster that last. The package actions sets them. With the zero value, nothing fails.
type Faults struct {
	// PodFails selects Pods that exit with code 1 or, with restartPolicy Always, crash repeatedly.
	PodFails func(pod *unstructured.Unstructured) bool
	// PodWaits selects Pending Pods that are neither scheduled nor started.
	PodWaits func(pod *unstructured.Unstructured) bool
	// PodIsUnready selects running Pods whose readiness probe fails.
	PodIsUnready func(pod *unstructured.Unstructured) bool
	// PruneJobs deletes finished Jobs regardless of their TTL, as a cleanup tool would.
	PruneJobs bool

	// LostNode names a node whose kubelet has been silent since LostAt. IsSpared must then be set. It selects the
	// Pods that go on all the same.
	LostNode string
	LostAt   time.Time
	IsSpared func(pod *unstructured.Unstructured) bool
	// ReturnedNode names a node that was lost.
	ReturnedNode string
}

const (
	// nodeGraceSeconds is the default of kube-controller-manager's --node-monitor-grace-period.
	nodeGraceSeconds = 50

	unreachableTaint  = "node.kubernetes.io/unreachable"
	outOfServiceTaint = "node.kubernetes.io/out-of-service"
	evictedReason     = "Evicted"
)

func (w *state) mustWait(pod *object) bool {
	return w.options.PodWaits != nil && w.options.PodWaits(pod.stored)
}

func (w *state) failsProbe(pod *object) bool {
	return w.options.PodIsUnready != nil && w.options.PodIsUnready(pod.stored)
}

func (w *state) isCutOff(pod *object) bool {
	lost := w.options.LostNode
	return lost != "" && text(pod.spec, "nodeName") == lost && !w.options.IsSpared(pod.stored)
}

func taintOf(node *object, key string) any {
	for _, taint := range list(node.spec, "taints") {
		if text(taint, "key") == key && text(taint, "effect") == "NoExecute" {
			return taint
		}
	}
	return nil
}

// giveUpNode marks a lost node and its Pods, and evicts the Pods when their tolerations end. No kubelet completes
// those deletions. See https://kubernetes.io/docs/concepts/architecture/nodes/#node-controller.
func giveUpNode(w *state) *Act {
	if w.options.LostNode == "" || !w.passed(w.options.LostAt.UTC().Format(time.RFC3339), nodeGraceSeconds) {
		return nil
	}
	node := w.find(nodeKind, "", w.options.LostNode)
	if act := markUnreachable(w, node); w.isDue(act) {
		return act
	}
	return forEach(podKind, giveUpPod)(w)
}

// giveUpPod marks a Pod of the unreachable node as unready, and later evicts or removes it.
func giveUpPod(w *state, pod *object) *Act {
	if !w.isCutOff(pod) {
		return nil
	}
	node := w.find(nodeKind, "", w.options.LostNode)
	isFenced := node == nil || taintOf(node, outOfServiceTaint) != nil
	switch {
	case isTrue(pod, "Ready"): // the containers keep their last status, which is ready
		return w.patchStatus(pod, fields{"conditions": w.conditions(list(pod.status, "conditions"), "Ready", "False", "", "")})
	case isFenced && len(pod.finalizers()) > 0 && !ended(pod): // as in stopPod
		return w.patchStatus(pod, fields{"phase": "Failed"})
	case isFenced && number(-1, pod.metadata, "deletionGracePeriodSeconds") != 0:
		return w.remove(pod, fields{"gracePeriodSeconds": 0})
	case !isFenced && !pod.deleting && !ended(pod) && !tolerates(w, pod, taintOf(node, unreachableTaint)):
		return w.remove(pod, nil)
	}
	return nil
}

// markUnreachable accepts a node that is nil.
func markUnreachable(w *state, node *object) *Act {
	if node == nil {
		return nil
	}
	conditions := w.conditions(list(node.status, "conditions"), "Ready", "Unknown", "NodeStatusUnknown", "Kubelet stopped posting node status.")
	if act := w.patchStatus(node, fields{"conditions": conditions}); act != nil || taintOf(node, unreachableTaint) != nil {
		return act
	}
	taints := slices.DeleteFunc(slices.Clone(list(node.spec, "taints")), func(taint any) bool { return text(taint, "key") == unreachableTaint })
	for _, effect := range []string{"NoSchedule", "NoExecute"} {
		taints = append(taints, fields{"key": unreachableTaint, "effect": effect, "timeAdded": w.now()})
	}
	return w.patch(node, fields{"spec": fields{"taints": taints}})
}

// tolerates reports whether a Pod may still stay on a node with this NoExecute taint. Admission gives a Pod
// without a toleration of its own five minutes.
func tolerates(w *state, pod *object, taint any) bool {
	for _, toleration := range list(pod.spec, "tolerations") {
		key, effect := text(toleration, "key"), text(toleration, "effect")
		if (key == "" || key == text(taint, "key")) && (effect == "" || effect == "NoExecute") {
			isUnlimited := at(toleration, "tolerationSeconds") == nil
			return isUnlimited || !w.passed(text(taint, "timeAdded"), number(0, toleration, "tolerationSeconds"))
		}
	}
	return false
}

// readmitNode undoes markUnreachable. The kubelet reports the node's Pods.
func readmitNode(w *state) *Act {
	node := w.find(nodeKind, "", w.options.ReturnedNode)
	if node == nil {
		return nil
	}
	conditions := w.conditions(list(node.status, "conditions"), "Ready", "True", "KubeletReady", "kubelet is posting ready status")
	return first(w.patchStatus(node, fields{"conditions": conditions}), w.removeTaints(node, unreachableTaint))
}

// The next three functions return the requests of faults that take no time. pod must be a Pod.

// Eviction returns the request of `kubectl drain`, which respects disruption budgets.
func Eviction(pod *unstructured.Unstructured) *Act {
	w := &state{}
	act := w.on(newObject(pod), "create")
	act.Subresource = "eviction"
	return w.act(act, fields{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": fields{"name": act.Name, "namespace": act.Namespace}})
}

// ForcedDeletion returns the request with which the cluster removes the Pod of a node that no longer exists.
func ForcedDeletion(pod *unstructured.Unstructured) *Act {
	act := (&state{}).remove(newObject(pod), fields{"gracePeriodSeconds": 0})
	act.User = podCollector
	return act
}

// Failure returns the request with which a kubelet that is short of memory ends a running Pod.
// See https://kubernetes.io/docs/concepts/scheduling-eviction/node-pressure-eviction/.
func Failure(stored *unstructured.Unstructured, options Options) *Act {
	const killed = 137
	w, pod := &state{options: options}, newObject(stored)
	why := fields{"reason": evictedReason, "message": "The node was low on resource: memory."}
	act := w.patchStatus(pod, merged(endedStatus(w, pod, killed), why))
	act.User = kubelet.userFor(act)
	return act
}

// IsPod reports whether an object is one of Kubernetes' own Pods.
func IsPod(o *unstructured.Unstructured) bool {
	return o.GetKind() == "Pod" && o.GetAPIVersion() == "v1"
}

// IsRunning reports whether a Pod's containers have started, and the Pod has neither ended nor been deleted.
func IsRunning(stored *unstructured.Unstructured) bool {
	pod := newObject(stored)
	return !pod.deleting && !ended(pod) && text(pod.status, "podIP") != ""
}

// HasRestarted reports whether the first container of a Pod has been restarted.
func HasRestarted(pod *unstructured.Unstructured) bool {
	return number(0, firstStatus(newObject(pod)), "restartCount") > 0
}

// ClaimsOf returns the NAMESPACE/NAME of each claim that a Pod mounts and that outlasts the Pod.
func ClaimsOf(pod *unstructured.Unstructured) (claims []string) {
	for _, volume := range list(pod.Object, "spec", "volumes") {
		if name := text(volume, "persistentVolumeClaim", "claimName"); name != "" {
			claims = append(claims, pod.GetNamespace()+"/"+name)
		}
	}
	return claims
}

// RevisionOfPod returns a text that is equal for Pods that are made from the same template. For a Pod that no
// built-in controller has made, the containers decide.
func RevisionOfPod(stored *unstructured.Unstructured) string {
	pod := newObject(stored)
	if revision := text(pod.labels(), "controller-revision-hash") + text(pod.labels(), templateHash); revision != "" {
		return revision
	}
	var containers []fields
	for _, container := range slices.Concat(list(pod.spec, "initContainers"), list(pod.spec, "containers")) {
		containers = append(containers, with(part(container), "volumeMounts", nil)) // the token's volume has a random name
	}
	encoded, _ := json.Marshal(containers)
	return strings.ReplaceAll(string(encoded), pod.name, "")
}

// AwaitsForcedRollback reports whether a Pod belongs to a StatefulSet that would replace the Pod if it became ready.
// See https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback.
func AwaitsForcedRollback(stored *unstructured.Unstructured, objects []*unstructured.Unstructured) bool {
	w, pod := newState(objects, Options{}), newObject(stored)
	set := w.find(statefulSetKind, pod.namespace, text(pod.controller, "name"))
	if set == nil || !controls(set, pod) || pod.deleting || text(set.spec, "updateStrategy", "type") == "OnDelete" {
		return false
	}
	return text(pod.labels(), "controller-revision-hash") != text(set.status, "updateRevision")
}
