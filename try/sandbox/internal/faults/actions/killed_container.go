package actions

import (
	"net/http"
	"slices"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// killedContainer sends SIGKILL to Fault.container of the Pod that Fault.pod and Fault.pod_index name.
type killedContainer struct{ clusterFault }

func (a *killedContainer) inject(*proxy.Write) {
	running, pod := a.target()
	if !slices.Contains(running.GetContainers(), a.fault.Container) {
		a.skip("container %s of Pod %s was not running", a.fault.Container, a.fault.Pod)
		return
	}
	a.hit(pod)
	a.Kubelet.KillContainer(running.Name, a.fault.Container)
	a.Record(&protocol.WriteRecord{
		By: protocol.WriteRecord_CLUSTER, Actor: OtherActor, Verb: "kill", Kind: "Pod", Subresource: a.fault.Container,
		Namespace: pod.GetNamespace(), Name: pod.GetName(), Code: http.StatusOK, Faulted: true,
	})
}
