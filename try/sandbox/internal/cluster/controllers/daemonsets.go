package controllers

import (
	"cmp"
	"fmt"
	"slices"
)

// runDaemonSet maintains one Pod per node and replaces outdated Pods, unless the update strategy is
// OnDelete.
func runDaemonSet(w *state, set *object) *Act {
	if set.deleting {
		return nil
	}
	revision, act := keepRevision(w, set)
	if act != nil {
		return act
	}
	if revision == nil {
		return nil
	}
	hash := text(revision.labels(), "controller-revision-hash")
	if act := w.firstDue(w.kinds[nodeKind], func(node *object) *Act { return runDaemon(w, set, node, hash) }); act != nil {
		return act
	}
	return forgetRevisions(w, set, revision)
}

func runDaemon(w *state, set, node *object, revision string) *Act {
	pod := daemonOn(w, set, node)
	switch {
	case pod == nil:
		pod := podFrom(set, w.freeName(podKind, set.namespace, set.name+"-"), part(set.spec, "template"))
		metadata, spec := part(pod, "metadata"), part(pod, "spec")
		metadata["generateName"] = set.name + "-"
		metadata["labels"] = merged(part(metadata, "labels"), fields{
			"controller-revision-hash": revision, "pod-template-generation": templateGeneration(set),
		})
		spec["affinity"] = onlyOn(node.name, part(spec, "affinity"))
		spec["tolerations"] = append(slices.Clone(list(spec, "tolerations")), tolerated()...)
		return w.createPod(pod)
	case pod.deleting:
		return nil // wait until the old Pod is gone
	case ended(pod), text(pod.labels(), "controller-revision-hash") != revision && text(set.spec, "updateStrategy", "type") != "OnDelete":
		return w.remove(pod, nil)
	}
	return nil
}

// daemonOn returns the set's Pod for a node. An unscheduled Pod is matched by its affinity.
func daemonOn(w *state, set, node *object) *object {
	for _, pod := range w.controlled(set, podKind) {
		if text(pod.spec, "nodeName") == node.name || affinityNode(pod) == node.name {
			return pod
		}
	}
	return nil
}

// onlyOn returns the affinity that pins a DaemonSet's Pod to its node.
func onlyOn(node string, affinity fields) fields {
	field := fields{"key": "metadata.name", "operator": "In", "values": []any{node}}
	terms := []any{fields{"matchFields": []any{field}}}
	required := fields{"requiredDuringSchedulingIgnoredDuringExecution": fields{"nodeSelectorTerms": terms}}
	return with(affinity, "nodeAffinity", merged(part(affinity, "nodeAffinity"), required))
}

// templateGeneration returns the generation of a DaemonSet's template, which the API server stores
// in an annotation.
func templateGeneration(set *object) string {
	return cmp.Or(text(set.metadata, "annotations", "deprecated.daemonset.template.generation"), fmt.Sprint(set.generation()))
}

// tolerated lists the node taints that a DaemonSet's Pods tolerate.
func tolerated() []any {
	result := []any{}
	for _, trouble := range []string{"not-ready", "unreachable", "disk-pressure", "memory-pressure", "pid-pressure", "unschedulable"} {
		effect := "NoSchedule"
		if trouble == "not-ready" || trouble == "unreachable" {
			effect = "NoExecute"
		}
		result = append(result, fields{"key": "node.kubernetes.io/" + trouble, "operator": "Exists", "effect": effect})
	}
	return result
}

// affinityNode returns the node that a Pod's affinity names, or "".
func affinityNode(pod *object) string {
	required := part(pod.spec, "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution")
	for _, term := range list(required, "nodeSelectorTerms") {
		for _, field := range list(term, "matchFields") {
			if values := list(field, "values"); text(field, "key") == "metadata.name" && len(values) == 1 {
				return values[0].(string)
			}
		}
	}
	return ""
}

func countDaemonSet(w *state, set *object) *Act {
	revision, _ := keepRevision(w, set)
	nodes, scheduled, updated, running := len(w.kinds[nodeKind]), 0, 0, 0
	for _, node := range w.kinds[nodeKind] {
		pod := daemonOn(w, set, node)
		if pod == nil {
			continue
		}
		scheduled++
		if ready(pod) {
			running++
		}
		if revision != nil && text(pod.labels(), "controller-revision-hash") == text(revision.labels(), "controller-revision-hash") {
			updated++
		}
	}
	return w.patchStatus(set, fields{
		"currentNumberScheduled": scheduled, "desiredNumberScheduled": nodes, "numberMisscheduled": 0, "numberReady": running,
		"numberAvailable": w.countAvailable(set), "numberUnavailable": max(0, nodes-w.countAvailable(set)), "updatedNumberScheduled": updated,
		"observedGeneration": set.generation(),
	})
}
