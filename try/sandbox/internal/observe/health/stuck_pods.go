package health

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/protocol"
)

// Logs returns the output of a container's last instance, or of the one before that; see kubelet.Kubelet.Log.
type Logs func(pod *unstructured.Unstructured, container string, isPrevious bool) []byte

// StuckPods follows the Pods of a run. A Job or the controller often deletes a failed one before the cluster is idle,
// so each is described while it exists. The zero value is that of a run's start.
type StuckPods struct {
	last      map[types.UID]stuckPod
	succeeded map[types.UID]bool // the owners of the Pods that have
}

type stuckPod struct {
	*protocol.StuckPod
	owner types.UID // that of the Pod itself if it has none
}

// Observe takes a version of a Pod among the objects of that moment. It ignores any other object.
func (s *StuckPods) Observe(stored *unstructured.Unstructured, objects []*unstructured.Unstructured, logs Logs) {
	var pod core.Pod
	isLivePod := controllers.IsPod(stored) && stored.GetDeletionTimestamp() == nil // a deletion ends containers too
	if !isLivePod || runtime.DefaultUnstructuredConverter.FromUnstructured(stored.Object, &pod) != nil {
		return
	}
	if s.last == nil {
		s.last, s.succeeded = map[types.UID]stuckPod{}, map[types.UID]bool{}
	}
	owner := pod.UID
	if reference := metav1.GetControllerOf(&pod); reference != nil {
		owner = reference.UID
	}
	delete(s.last, pod.UID)
	if pod.Status.Phase == core.PodSucceeded {
		isRetry := slices.ContainsFunc(pod.OwnerReferences, func(r metav1.OwnerReference) bool { return r.Kind == "Job" })
		s.succeeded[owner] = s.succeeded[owner] || isRetry
		return
	}
	if reason := controllers.WhyPending(stored, objects); reason != "" {
		s.last[pod.UID] = stuckPod{CannotStart(pod.Namespace, pod.Name, reason), owner}
		return
	}
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		end := failureOf(status, pod.Spec.RestartPolicy)
		if end == nil {
			continue
		}
		failure := Failure{
			Namespace: pod.Namespace, Pod: pod.Name, Container: status.Name, ExitCode: int(end.ExitCode),
			IsInit: slices.ContainsFunc(pod.Spec.InitContainers, func(c core.Container) bool { return c.Name == status.Name }),
			Log:    logs(stored, status.Name, status.State.Terminated == nil),
		}
		described := failure.Describe()
		if end.Reason == "StartError" { // the message is the kubelet's own
			described = CannotStart(pod.Namespace, pod.Name, "its container "+status.Name+": "+end.Message)
		}
		s.last[pod.UID] = stuckPod{described, owner}
		return
	}
}

// failureOf returns the end from which a container has not recovered, or nil.
func failureOf(status core.ContainerStatus, policy core.RestartPolicy) *core.ContainerStateTerminated {
	if end := status.State.Terminated; end != nil {
		if end.ExitCode == 0 {
			return nil
		}
		return end
	}
	if isServing := status.Ready && policy == core.RestartPolicyAlways; isServing {
		return nil
	}
	return status.LastTerminationState.Terminated
}

// Sorted returns one Pod for each owner, by name. It omits a Job that has succeeded with another Pod.
func (s *StuckPods) Sorted() (all []*protocol.StuckPod) {
	listed := maps.Clone(s.succeeded)
	byName := func(a, b stuckPod) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Cause, b.Cause), cmp.Compare(a.LastLine, b.LastLine), cmp.Compare(a.owner, b.owner))
	}
	for _, one := range slices.SortedFunc(maps.Values(s.last), byName) {
		if !listed[one.owner] {
			listed[one.owner] = true
			all = append(all, one.StuckPod)
		}
	}
	return all
}

// CannotStart describes a Pod that waits for something.
func CannotStart(namespace, name, reason string) *protocol.StuckPod {
	return &protocol.StuckPod{Name: "Pod/" + namespace + "/" + name, Cause: "cannot start: " + reason}
}

// Failure is the end of a container.
type Failure struct {
	Namespace, Pod, Container string
	IsInit                    bool
	ExitCode                  int
	Log                       []byte
}

// Describe returns the container's Pod. The line is not shortened, because that could cut a secret which the client
// has yet to redact.
func (f Failure) Describe() *protocol.StuckPod {
	const lineBytesMax = 64 << 10
	noun := "container"
	if f.IsInit {
		noun = "init container"
	}
	log := bytes.TrimSpace(f.Log)
	line := string(log[bytes.LastIndexAny(log, "\r\n")+1:])
	if len(line) > lineBytesMax {
		line = fmt.Sprintf("(%d bytes)", len(line))
	}
	return &protocol.StuckPod{
		Name:     "Pod/" + f.Namespace + "/" + f.Pod,
		Cause:    fmt.Sprintf("fails: its %s %s exited with code %d", noun, f.Container, f.ExitCode),
		LastLine: strings.ToValidUTF8(line, "\uFFFD"),
	}
}
