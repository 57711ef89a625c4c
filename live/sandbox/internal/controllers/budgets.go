package controllers

import "k8s.io/apimachinery/pkg/util/intstr"

// countBudget updates each PodDisruptionBudget's status. It counts existing Pods as expected Pods;
// a real cluster uses their controllers' replica counts, which is the same after convergence.
func countBudget(w *state) *Act {
	for _, budget := range w.kinds[budgetKind] {
		selector := part(budget.spec, "selector")
		pods := []*object{}
		for _, pod := range w.kinds[podKind] {
			// Unlike in workloads, an empty selector matches every Pod.
			if pod.namespace == budget.namespace && selector != nil && (len(selector) == 0 || selects(selector, pod.labels())) {
				pods = append(pods, pod)
			}
		}
		pods = active(pods)
		healthy, needed := countReady(pods), neededOf(budget, len(pods))
		allowed := max(0, healthy-needed)
		conditions := list(budget.status, "conditions")
		if allowed > 0 {
			conditions = w.conditions(conditions, "DisruptionAllowed", "True", "SufficientPods", "")
		} else {
			conditions = w.conditions(conditions, "DisruptionAllowed", "False", "InsufficientPods", "")
		}
		if act := w.patchStatus(budget, fields{
			"currentHealthy": healthy, "desiredHealthy": needed, "expectedPods": len(pods), "disruptionsAllowed": allowed,
			"observedGeneration": budget.generation(), "conditions": conditions,
		}); act != nil {
			return act
		}
	}
	return nil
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
