package controllers

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	templateHash       = "pod-template-hash"
	historyAnnotation  = "deployment.kubernetes.io/revision-history"
	revisionAnnotation = "deployment.kubernetes.io/revision"
)

// rollOut maintains a ReplicaSet for the Deployment's template and scales down the others:
// first for Recreate, and otherwise within maxSurge and maxUnavailable.
func rollOut(w *state, deployment *object) *Act {
	if deployment.deleting {
		return nil
	}
	latest, old := replicaSets(w, deployment)
	if yes(deployment.spec, "paused") {
		return scalePaused(w, deployment)
	}
	if text(deployment.spec, "strategy", "type") == "Recreate" {
		if act, gone := scaleDown(w, old); act != nil || !gone {
			return act
		}
	}
	wanted := replicasOf(deployment)
	surge, unavailable := tolerance(deployment, wanted)
	room := wanted + surge
	for _, set := range old {
		room = max(0, room-max(replicasOf(set), len(active(w.controlled(set, podKind)))))
	}
	if latest == nil {
		return createReplicaSet(w, deployment, old, min(wanted, room))
	}
	revision := max(revisionOf(latest), newestRevision(old)+1) // a rollback gets a new revision number
	if act := first(
		updateReplicaSet(w, deployment, latest, min(wanted, max(room, replicasOf(latest))), revision),
		// Through the status, an annotation does not increment the generation.
		w.patchPart(deployment, "status", fields{"metadata": fields{"annotations": fields{revisionAnnotation: strconv.Itoa(revision)}}}),
		retire(w, old, replicasOf(old...)+w.countAvailable(latest)-(wanted-unavailable)),
	); act != nil || replicasOf(old...) > 0 || w.countAvailable(latest) < wanted {
		return act
	}
	return forget(w, deployment, old, revisionOf)
}

// replicasOf sums spec.replicas.
func replicasOf(workloads ...*object) (sum int) {
	for _, workload := range workloads {
		sum += number(1, workload.spec, "replicas")
	}
	return sum
}

func byRevision(a, b *object) int { return cmp.Compare(revisionOf(a), revisionOf(b)) }

// scalePaused scales the only ReplicaSet that has replicas, or else the newest.
func scalePaused(w *state, deployment *object) *Act {
	sets := w.controlled(deployment, replicaSetKind)
	slices.SortFunc(sets, byRevision)
	for _, set := range slices.Backward(sets) {
		if replicasOf(set) == replicasOf(sets...) {
			return updateReplicaSet(w, deployment, set, replicasOf(deployment), revisionOf(set))
		}
	}
	return nil
}

func updateReplicaSet(w *state, deployment, set *object, replicas, revision int) *Act {
	annotations := replicaSetAnnotations(deployment, revision)
	if former := revisionOf(set); former != revision && former > 0 {
		annotations[historyAnnotation] = strings.TrimPrefix(fmt.Sprint(text(set.metadata, "annotations", historyAnnotation), ",", former), ",")
	}
	spec := fields{"replicas": replicas, "minReadySeconds": number(0, deployment.spec, "minReadySeconds")}
	return w.patch(set, fields{"metadata": fields{"annotations": annotations}, "spec": spec})
}

// retire removes at most limit replicas from an old ReplicaSet: unavailable ones, then the oldest.
func retire(w *state, old []*object, limit int) *Act {
	unavailable := func(set *object) int { return replicasOf(set) - w.countAvailable(set) }
	all := func(set *object) int { return replicasOf(set) }
	for _, removable := range []func(*object) int{unavailable, all} {
		for _, set := range slices.SortedStableFunc(slices.Values(old), byRevision) {
			if n := min(limit, removable(set)); n > 0 {
				return w.patch(set, fields{"spec": fields{"replicas": replicasOf(set) - n}})
			}
		}
	}
	return nil
}

// forget deletes the oldest ReplicaSet beyond revisionHistoryLimit.
func forget(w *state, owner *object, old []*object, revision func(*object) int) *Act {
	if len(old) <= number(10, owner.spec, "revisionHistoryLimit") {
		return nil
	}
	oldest := slices.MinFunc(old, func(a, b *object) int { return cmp.Compare(revision(a), revision(b)) })
	if oldest.deleting {
		return nil
	}
	return w.remove(oldest, nil)
}

// replicaSets returns the current template's ReplicaSet (nil if there is none) and the old ones.
func replicaSets(w *state, deployment *object) (latest *object, old []*object) {
	template := part(deployment.spec, "template")
	for _, set := range w.controlled(deployment, replicaSetKind) {
		its := part(set.spec, "template")
		labels := with(part(its, "metadata", "labels"), templateHash, nil)
		its = with(its, "metadata", with(part(its, "metadata"), "labels", labels))
		if latest == nil && (same(its, template) || set.name == replicaSetName(deployment)) {
			latest = set
		} else {
			old = append(old, set)
		}
	}
	return latest, old
}

func replicaSetName(deployment *object) string {
	return deployment.name + "-" + hash(part(deployment.spec, "template"))
}

// scaleDown sets old ReplicaSets to 0, and reports whether their Pods are gone.
func scaleDown(w *state, old []*object) (act *Act, done bool) {
	done = true
	for _, set := range old {
		if !set.deleting {
			if act := w.patch(set, fields{"spec": fields{"replicas": 0}}); act != nil {
				return act, false
			}
		}
		for _, pod := range w.controlled(set, podKind) {
			done = done && ended(pod)
		}
	}
	return nil, done
}

func createReplicaSet(w *state, deployment *object, old []*object, replicas int) *Act {
	name := replicaSetName(deployment)
	label := fields{templateHash: strings.TrimPrefix(name, deployment.name+"-")}
	template := part(deployment.spec, "template")
	labels := merged(part(template, "metadata", "labels"), label)
	template = with(template, "metadata", with(part(template, "metadata"), "labels", labels))
	selector := part(deployment.spec, "selector")
	selector = with(selector, "matchLabels", merged(part(selector, "matchLabels"), label))
	annotations := replicaSetAnnotations(deployment, newestRevision(old)+1)
	return w.create(replicaSetKind, fields{
		"metadata": fields{
			"name": name, "namespace": deployment.namespace, "labels": labels, "annotations": annotations,
			"ownerReferences": []any{reference(deployment)},
		},
		"spec": fields{
			"replicas": replicas, "selector": selector, "template": template,
			"minReadySeconds": number(0, deployment.spec, "minReadySeconds"),
		},
	})
}

// replicaSetAnnotations returns the Deployment's annotations plus the rollout annotations.
func replicaSetAnnotations(deployment *object, revision int) fields {
	replicas := replicasOf(deployment)
	surge, _ := tolerance(deployment, replicas)
	annotations := merged(part(deployment.metadata, "annotations"), fields{
		revisionAnnotation:                          strconv.Itoa(revision),
		"deployment.kubernetes.io/desired-replicas": strconv.Itoa(replicas),
		"deployment.kubernetes.io/max-replicas":     strconv.Itoa(replicas + surge),
	})
	delete(annotations, "kubectl.kubernetes.io/last-applied-configuration")
	return annotations
}

// tolerance returns maxSurge and maxUnavailable in Pods. Both default to 25%.
func tolerance(deployment *object, replicas int) (surge, unavailable int) {
	if text(deployment.spec, "strategy", "type") == "Recreate" || replicas == 0 {
		return 0, 0
	}
	rolling := merged(fields{"maxSurge": "25%", "maxUnavailable": "25%"}, part(deployment.spec, "strategy", "rollingUpdate"))
	surge = share(rolling["maxSurge"], replicas, true)
	unavailable = share(rolling["maxUnavailable"], replicas, false)
	if surge == 0 && unavailable == 0 {
		unavailable = 1
	}
	return surge, unavailable
}

func revisionOf(set *object) int {
	revision, _ := strconv.Atoi(text(set.metadata, "annotations", revisionAnnotation))
	return revision
}

func newestRevision(sets []*object) int {
	if len(sets) == 0 {
		return 0
	}
	return revisionOf(slices.MaxFunc(sets, byRevision))
}

func countDeployment(w *state, deployment *object) *Act {
	latest, old := replicaSets(w, deployment)
	updated := []*object{}
	if latest != nil {
		updated = active(w.controlled(latest, podKind))
	}
	all := slices.Clone(updated)
	for _, set := range old {
		all = append(all, active(w.controlled(set, podKind))...)
	}
	sets := w.controlled(deployment, replicaSetKind)
	available := w.countAvailable(sets...)
	return w.patchStatus(deployment, fields{
		"replicas": len(all), "updatedReplicas": len(updated), "readyReplicas": countReady(all), "availableReplicas": available,
		"unavailableReplicas": max(0, replicasOf(sets...)-available), "observedGeneration": deployment.generation(),
		"conditions": deploymentConditions(w, deployment, latest, all, updated),
	})
}

// deploymentConditions returns the Available and Progressing conditions. A completed rollout stays
// complete if Pods fail later.
func deploymentConditions(w *state, deployment, latest *object, all, updated []*object) []any {
	wanted := number(1, deployment.spec, "replicas")
	_, unavailable := tolerance(deployment, wanted)
	now := list(deployment.status, "conditions")
	if w.countAvailable(w.controlled(deployment, replicaSetKind)...) >= wanted-unavailable {
		now = w.conditions(now, "Available", "True", "MinimumReplicasAvailable", "Deployment has minimum availability.", "lastUpdateTime")
	} else {
		now = w.conditions(now, "Available", "False", "MinimumReplicasUnavailable", "Deployment does not have minimum availability.", "lastUpdateTime")
	}
	if yes(deployment.spec, "paused") {
		return w.conditions(now, "Progressing", "Unknown", "DeploymentPaused", "Deployment is paused", "lastUpdateTime")
	}
	if latest == nil {
		return now
	}
	over := fmt.Sprintf("ReplicaSet %q has successfully progressed.", latest.name)
	wasOver := slices.ContainsFunc(now, func(condition any) bool { return text(condition, "message") == over })
	if len(all) == len(updated) && (wasOver || (len(updated) == wanted && w.countAvailable(latest) == wanted)) {
		return w.conditions(now, "Progressing", "True", "NewReplicaSetAvailable", over, "lastUpdateTime")
	}
	hasProgressed := len(updated) > number(0, deployment.status, "updatedReplicas") ||
		len(all) < number(0, deployment.status, "replicas") || countReady(all) > number(0, deployment.status, "readyReplicas")
	return rolloutConditions(w, deployment, now, latest.name, hasProgressed)
}

// rolloutConditions sets the condition Progressing of an unfinished rollout. Its lastUpdateTime is the time of the
// last progress. See https://kubernetes.io/docs/concepts/workloads/controllers/deployment/#failed-deployment.
func rolloutConditions(w *state, deployment *object, conditions []any, replicaSet string, hasProgressed bool) []any {
	progressing := fmt.Sprintf("ReplicaSet %q is progressing.", replicaSet)
	timedOut := fmt.Sprintf("ReplicaSet %q has timed out progressing.", replicaSet)
	last := conditionOf(deployment, "Progressing")
	isSameRollout := text(last, "message") == progressing || text(last, "message") == timedOut
	if hasProgressed || !isSameRollout {
		conditions = w.conditions(conditions, "Progressing", "True", "ReplicaSetUpdated", progressing)
		at := slices.IndexFunc(conditions, func(one any) bool { return text(one, "type") == "Progressing" })
		conditions[at] = with(part(conditions[at]), "lastUpdateTime", w.now())
	} else if w.passed(text(last, "lastUpdateTime"), number(600, deployment.spec, "progressDeadlineSeconds")) {
		conditions = w.conditions(conditions, "Progressing", "False", "ProgressDeadlineExceeded", timedOut, "lastUpdateTime")
	}
	return conditions
}
