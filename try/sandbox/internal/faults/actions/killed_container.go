package actions

import (
	"fmt"
	"net/http"
	"slices"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// killedContainer sends SIGKILL to Fault.container of the Pod that Fault.pod and Fault.pod_index name.
type killedContainer struct {
	base
	fired bool
}

func (a *killedContainer) inject(*proxy.Write) {
	running := a.runningPod()
	if running == nil || !slices.Contains(running.Containers, a.fault.Container) {
		return
	}
	a.fired = true
	pod := a.Kubelet.Stored(running.Name)
	a.Kubelet.KillContainer(running.Name, a.fault.Container)
	a.Record(&protocol.WriteRecord{
		By: protocol.WriteRecord_CLUSTER, Actor: OtherActor, Verb: "kill", Kind: "Pod", Subresource: a.fault.Container,
		Namespace: pod.GetNamespace(), Name: pod.GetName(), Code: http.StatusOK, Faulted: true,
	})
}

func (a *killedContainer) obstacle() string {
	return fmt.Sprintf("container %s of Pod %s was not running", a.fault.Container, a.fault.Pod)
}

func (a *killedContainer) hasFired() bool { return a.fired }
