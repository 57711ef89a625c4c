package controllers

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/observe/facts"
	"stopgap.dev/sandbox/internal/protocol"
)

// PodGroups returns the groups that have a ready Pod, in a reproducible order; see protocol.PodGroup.
func PodGroups(objects []*unstructured.Unstructured) (groups []*protocol.PodGroup) {
	w, seen := newState(objects, Options{}), map[podGroup]bool{}
	for _, pod := range w.kinds[podKind] {
		if group := groupOf(pod); serves(pod) && !seen[group] {
			seen[group] = true
			groups = append(groups, group.describe(w))
		}
	}
	for _, budget := range w.kinds[budgetKind] {
		if group := describeBudget(w, budget); group.Ready > 0 {
			groups = append(groups, group)
		}
	}
	return groups
}

// Services returns the value of protocol.ClusterView.services.
func Services(objects []*unstructured.Unstructured) (views []*protocol.ServiceView) {
	w := newState(objects, Options{})
	for _, service := range w.kinds[serviceKind] {
		if !selectsPods(service) {
			continue
		}
		view := &protocol.ServiceView{Namespace: service.namespace, Name: service.name}
		for _, pod := range podsBehind(w, service) {
			if serves(pod) {
				view.PodUids = append(view.PodUids, pod.uid)
			}
		}
		views = append(views, view)
	}
	return views
}

// AsRunningPod describes a long-running Pod for which IsRunning holds. It returns nil for any other object. The
// caller sets the fields containers and is_given.
func AsRunningPod(stored *unstructured.Unstructured, options Options) *protocol.RunningPod {
	if !IsPod(stored) || !IsRunning(stored) {
		return nil
	}
	w, pod := &state{options: options}, newObject(stored)
	if !runsForever(pod) && !w.keepsRunning(pod) {
		return nil
	}
	return &protocol.RunningPod{
		Name:  pod.namespace + "/" + pod.name,
		Group: hash(fmt.Sprint(groupOf(pod))),
		Role:  hash(facts.Pattern(strings.ReplaceAll(fmt.Sprint(pod.labels()), pod.name, ""))),
		Node:  text(pod.spec, "nodeName"),
	}
}

// Disrupted returns the groups in which the change of one object leaves a ready Pod fewer; see
// protocol.WriteRecord. Either version may be nil. actor is as in Act, or empty for the controller.
// objects returns the cluster after the change.
func Disrupted(before, after *unstructured.Unstructured, actor string, objects func() []*unstructured.Unstructured) []*protocol.PodGroup {
	if before == nil || before.GroupVersionKind().GroupKind() != podKind {
		return nil
	}
	pod := newObject(before)
	if stillServes := after != nil && serves(newObject(after)); stillServes || !serves(pod) {
		return nil
	}
	w := newState(objects(), Options{})
	if isDeclared(w, pod, actor) {
		return nil
	}
	groups := []*protocol.PodGroup{groupOf(pod).describe(w)}
	for _, budget := range w.kinds[budgetKind] {
		if !budget.deleting && covers(budget, pod) {
			groups = append(groups, describeBudget(w, budget))
		}
	}
	return groups
}

// serves reports whether a Pod is long-running, ready and not terminating.
func serves(pod *object) bool { return runsForever(pod) && ready(pod) && !pod.deleting }

// isDeclared reports whether the spec of a Pod's workload gives up the availability that its loss costs.
func isDeclared(w *state, pod *object, actor string) bool {
	group := groupOf(pod)
	workload := w.find(group.kind, group.namespace, group.name)
	if workload == nil {
		return false
	}
	if group.kind == deploymentKind {
		return text(workload.spec, "strategy", "type") == "Recreate"
	}
	// With the Parallel policy, an update begins at once, even if the previous one has a Pod down.
	isUpdate := actor == statefulSetController.actor && ordinal(workload, pod) < number(0, workload.spec, "ordinals", "start")+replicasOf(workload)
	return isUpdate && int(group.describe(w).Ready) < replicasOf(workload)-1
}

// podGroup identifies a group other than that of a budget.
type podGroup struct {
	place
	container string
}

// groupOf needs no other object, because the owners of a Pod may be deleted before it.
func groupOf(pod *object) podGroup {
	var container string
	if containers := list(pod.spec, "containers"); len(containers) > 0 {
		container = text(containers[0], "name")
	}
	if len(pod.owners()) == 0 {
		return podGroup{place{podKind, pod.namespace, facts.Pattern(pod.name)}, container}
	}
	reference := pod.controller
	if reference == nil {
		reference = pod.owners()[0]
	}
	kind := schema.FromAPIVersionAndKind(text(reference, "apiVersion"), text(reference, "kind")).GroupKind()
	owner := place{kind, pod.namespace, text(reference, "name")}
	if name, found := strings.CutSuffix(owner.name, "-"+text(pod.labels(), templateHash)); found && kind == replicaSetKind {
		owner.kind, owner.name = deploymentKind, name
	}
	if isWorkload := slices.Contains([]schema.GroupKind{deploymentKind, replicaSetKind, statefulSetKind, daemonSetKind}, owner.kind); isWorkload {
		return podGroup{place: owner}
	}
	return podGroup{owner, container}
}

func (g podGroup) describe(w *state) *protocol.PodGroup {
	group := &protocol.PodGroup{GroupKind: g.kind.Group + "/" + g.kind.Kind, Namespace: g.namespace, Name: g.name, Container: g.container}
	for _, pod := range w.kinds[podKind] {
		if serves(pod) && groupOf(pod) == g {
			group.Ready++
		}
	}
	return group
}

// describeBudget does not use the budget's status, which may lag.
func describeBudget(w *state, budget *object) *protocol.PodGroup {
	pods := podsUnder(w, budget)
	group := &protocol.PodGroup{
		GroupKind: budgetKind.Group + "/" + budgetKind.Kind, Namespace: budget.namespace, Name: budget.name,
		Required: uint32(neededOf(budget, expectedOf(w, budget, pods))),
	}
	for _, pod := range pods {
		if serves(pod) {
			group.Ready++
		}
	}
	return group
}
