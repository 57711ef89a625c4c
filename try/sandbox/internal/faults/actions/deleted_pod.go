package actions

import (
	"fmt"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/run/workload"
)

// deletedPod deletes the Pod that Fault.pod and Fault.pod_index name, with its grace period.
type deletedPod struct {
	base
	fired bool
}

func (a *deletedPod) inject(*proxy.Write) {
	if running := a.runningPod(); running != nil {
		a.fired = true
		a.send(workload.Deletion(a.Kinds, a.Kubelet.Stored(running.Name)), true)
	}
}

func (a *deletedPod) obstacle() string {
	return fmt.Sprintf("no container of Pod %s was running", a.fault.Pod)
}

func (a *deletedPod) hasFired() bool { return a.fired }
