package install

import (
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Progress is the state of a workload, as `helm install --wait --wait-for-jobs` sees it.
type Progress int

const (
	// Waiting means that it may still succeed.
	Waiting Progress = iota
	// Done means that it has succeeded, or that all its Pods are ready.
	Done
	// Failed is final.
	Failed
)

// RunsToCompletion reports whether an object is a Job, or a Pod that can end.
func RunsToCompletion(o *unstructured.Unstructured) bool {
	policy, _, _ := unstructured.NestedString(o.Object, "spec", "restartPolicy")
	return o.GetKind() == "Job" || o.GetKind() == "Pod" && policy != "" && policy != string(core.RestartPolicyAlways)
}

// ProgressOf reads a stored object. One without Pods is Done.
func ProgressOf(o *unstructured.Unstructured) Progress {
	number := func(path ...string) int64 {
		n, _, _ := unstructured.NestedInt64(o.Object, path...)
		return n
	}
	phase, _, _ := unstructured.NestedString(o.Object, "status", "phase")
	isDone, hasFailed := true, false
	switch o.GetKind() {
	case "Job":
		isDone, hasFailed = isTrue(o, "Complete"), isTrue(o, "Failed")
	case "Pod":
		isDone = phase == string(core.PodSucceeded) || !RunsToCompletion(o) && isTrue(o, "Ready")
		hasFailed = phase == string(core.PodFailed)
	case "Deployment", "StatefulSet":
		isDone = number("status", "readyReplicas") >= number("spec", "replicas")
	case "DaemonSet":
		isDone = number("status", "observedGeneration") > 0 && number("status", "numberReady") >= number("status", "desiredNumberScheduled")
	}
	switch {
	case hasFailed:
		return Failed
	case isDone:
		return Done
	}
	return Waiting
}

func isTrue(o *unstructured.Unstructured, condition string) bool {
	conditions, _, _ := unstructured.NestedSlice(o.Object, "status", "conditions")
	return slices.ContainsFunc(conditions, func(item any) bool {
		fields, _ := item.(map[string]any)
		return fields["type"] == condition && fields["status"] == "True"
	})
}
