package controllers

import "k8s.io/apimachinery/pkg/util/intstr"

// countBudget updates a PodDisruptionBudget's status.
func countBudget(w *state, budget *object) *Act {
	pods := podsUnder(w, budget)
	expected := expectedOf(w, budget, pods)
	healthy, needed := countReady(active(pods)), neededOf(budget, expected)
	allowed := max(0, healthy-needed)
	if expected == 0 {
		allowed = 0
	}
	conditions := list(budget.status, "conditions")
	if allowed > 0 {
		conditions = w.conditions(conditions, "DisruptionAllowed", "True", "SufficientPods", "")
	} else {
		conditions = w.conditions(conditions, "DisruptionAllowed", "False", "InsufficientPods", "")
	}
	for _, condition := range conditions {
		if text(condition, "type") == "DisruptionAllowed" {
			condition.(fields)["observedGeneration"] = budget.generation()
		}
	}
	return w.patchStatus(budget, fields{
		"currentHealthy": healthy, "desiredHealthy": needed, "expectedPods": expected, "disruptionsAllowed": allowed,
		"observedGeneration": budget.generation(), "conditions": conditions,
		"disruptedPods": nil, // the evicted Pods are terminating by now
	})
}

// covers reports whether a budget selects a Pod. Unlike in workloads, an empty selector matches every Pod.
func covers(budget, pod *object) bool {
	selector := part(budget.spec, "selector")
	return pod.namespace == budget.namespace && selector != nil && (len(selector) == 0 || selects(selector, pod.labels()))
}

func podsUnder(w *state, budget *object) (pods []*object) {
	for _, pod := range w.kinds[podKind] {
		if covers(budget, pod) {
			pods = append(pods, pod)
		}
	}
	return pods
}

// expectedOf returns the number of Pods for an absolute minAvailable, and otherwise the replicas of
// their controllers. A custom controller is assumed to have all its Pods.
func expectedOf(w *state, budget *object, pods []*object) (expected int) {
	if isNumber(at(budget.spec, "minAvailable")) {
		return len(pods)
	}
	counted := map[*object]bool{}
	for _, pod := range pods {
		if pod.controller == nil {
			continue
		}
		owner, _ := findOwner(w, pod, pod.controller)
		if owner != nil && text(owner.controller, "kind") == deploymentKind.Kind {
			owner, _ = findOwner(w, owner, owner.controller)
		}
		if owner == nil || owner.kind.Group != "apps" {
			expected++
		} else if !counted[owner] {
			counted[owner] = true
			expected += replicasOf(owner)
		}
	}
	return expected
}

// neededOf returns how many Pods must stay healthy. Percentages round up, for both minAvailable and
// maxUnavailable.
func neededOf(budget *object, expected int) int {
	if gone := at(budget.spec, "maxUnavailable"); gone != nil {
		return max(0, expected-share(gone, expected, true))
	}
	if kept := at(budget.spec, "minAvailable"); kept != nil {
		return share(kept, expected, true)
	}
	return min(1, expected)
}

// share resolves an integer or a percentage of the total.
func share(value any, whole int, roundUp bool) int {
	limit := intstr.FromInt32(int32(number(0, value)))
	if written, ok := value.(string); ok {
		limit = intstr.Parse(written)
	}
	scaled, err := intstr.GetScaledValueFromIntOrPercent(&limit, whole, roundUp)
	if err != nil {
		return 0
	}
	return scaled
}
