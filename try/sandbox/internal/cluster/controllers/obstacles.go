package controllers

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/protocol"
)

// Obstacles returns the obstacle of each Pod that cannot start or has failed, and of each workload
// that cannot create a Pod.
func Obstacles(objects []*unstructured.Unstructured) map[types.UID]*protocol.Obstacle {
	w, all := newState(objects, Options{}), map[types.UID]*protocol.Obstacle{}
	for _, o := range slices.Concat(w.kinds[replicaSetKind], w.kinds[statefulSetKind], w.kinds[daemonSetKind], w.kinds[jobKind]) {
		if number(1, o.spec, "replicas") == 0 {
			continue
		}
		if account := w.missingAccount(o.namespace, part(o.spec, "template", "spec")); account != "" {
			message := fmt.Sprintf("the ServiceAccount %s does not exist", account)
			all[types.UID(o.uid)] = &protocol.Obstacle{Kind: protocol.Obstacle_POD_NOT_CREATED, Message: message}
		}
	}
	for _, pod := range w.kinds[podKind] {
		if obstacle := podObstacle(w, pod); obstacle != nil {
			all[types.UID(pod.uid)] = obstacle
		}
	}
	return all
}

// WhyPending returns the reason why a Pod that is Pending cannot start among objects, or "".
func WhyPending(stored *unstructured.Unstructured, objects []*unstructured.Unstructured) string {
	pod := newObject(stored)
	if phase(pod) != "Pending" {
		return ""
	}
	unscheduled := ""
	if condition := conditionOf(pod, "PodScheduled"); text(condition, "status") == "False" {
		unscheduled = text(condition, "message")
	}
	return cmp.Or(podObstacle(newState(objects, Options{}), pod).GetMessage(), unscheduled)
}

// podObstacle returns nil if the Pod has none.
func podObstacle(w *state, pod *object) *protocol.Obstacle {
	switch phase(pod) {
	case "Pending":
		if message := cmp.Or(schedulingGate(pod), unboundClaim(w, pod), missingInput(w, pod).String()); message != "" {
			return &protocol.Obstacle{Kind: protocol.Obstacle_POD_NOT_STARTED, Message: message}
		}
	case "Running":
		if text(firstStatus(pod), "state", "waiting", "reason") == "CrashLoopBackOff" {
			return failure(part(firstStatus(pod), "lastState", "terminated"))
		}
	case "Failed":
		for _, status := range slices.Concat(list(pod.status, "initContainerStatuses"), list(pod.status, "containerStatuses")) {
			isSidecar := slices.ContainsFunc(list(pod.spec, "initContainers"), func(init any) bool {
				return text(init, "name") == text(status, "name") && text(init, "restartPolicy") == "Always"
			})
			if terminated := part(status, "state", "terminated"); !isSidecar && number(0, terminated, "exitCode") != 0 {
				return failure(terminated)
			}
		}
		return failure(part(firstStatus(pod), "state", "terminated"))
	}
	return nil
}

func failure(terminated fields) *protocol.Obstacle {
	return &protocol.Obstacle{
		Kind:     protocol.Obstacle_POD_FAILED,
		Message:  text(terminated, "message"),
		ExitCode: int32(number(0, terminated, "exitCode")),
	}
}
