package actions

import (
	"net/http"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// killedContainer sends SIGKILL to Fault.container of the Pod that Fault.pod and Fault.pod_index name. With the index 0,
// that may also be a one-off Pod, or an init container. BEFORE_STEP, it waits until that container runs and is idle.
type killedContainer struct{ clusterFault }

func (a *killedContainer) inject(*proxy.Write) {
	if !a.awaitsOneOffPod() && !slices.ContainsFunc(a.candidates(), a.kill) {
		a.skip("container %s of Pod %s was not running", a.fault.Container, a.fault.Pod)
	}
}

func (a *killedContainer) act() bool {
	return a.awaitsOneOffPod() && slices.ContainsFunc(a.candidates(), a.kill)
}

// candidates returns the long-running Pod that the fault names, and then the other Pods that it may mean.
func (a *killedContainer) candidates() (pods []*unstructured.Unstructured) {
	others := slices.DeleteFunc(a.pods(), func(pod *unstructured.Unstructured) bool { return !a.matches(pod) })
	var running []*unstructured.Unstructured
	for _, one := range a.RunningPods() {
		if i := slices.IndexFunc(others, func(pod *unstructured.Unstructured) bool { return nameOf(pod) == one.Name }); i >= 0 {
			running = append(running, others[i])
			others = slices.Delete(others, i, i+1)
		}
	}
	if index := int(a.fault.PodIndex); index < len(running) {
		pods = append(pods, running[index])
	}
	if a.fault.PodIndex == 0 {
		pods = append(pods, others...)
	}
	return pods
}

// kill reports whether the Pod's container was running.
func (a *killedContainer) kill(pod *unstructured.Unstructured) bool {
	if !a.Kubelet.KillContainer(pod.GetUID(), a.fault.Container) {
		return false
	}
	a.hit(pod)
	a.Record(&protocol.WriteRecord{
		By: protocol.WriteRecord_CLUSTER, Actor: OtherActor, Verb: "kill", Kind: "Pod", Subresource: a.fault.Container,
		Namespace: pod.GetNamespace(), Name: pod.GetName(), Code: http.StatusOK, Faulted: true,
	})
	return true
}
