package kubelet

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"

	core "k8s.io/api/core/v1"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/host/lockstep"
)

// The Pod stub is a shell command that stands for all containers of a Pod. It gets the Pod as JSON on standard input, and these
// files: $POD_ENV and $POD_ROOT with the inputs of the first container, $TERMINATION_LOG, and $POD_READY.

// newStub continues from the stored status, since a fault may have restarted the simulated containers.
func newStub(p *pod) *container {
	c := newContainer(p, p.spec.Spec.Containers[0], nil)
	if statuses := p.spec.Status.ContainerStatuses; len(statuses) > 0 {
		c.restarts, c.last = statuses[0].RestartCount, statuses[0].LastTerminationState
	}
	return c
}

func (in *instance) readinessFile() string { return filepath.Join(in.dir, "ready") }

func (in *instance) stubProgram() (program lockstep.Program, err error) {
	p := in.container.pod
	k := p.kubelet
	if statuses := p.spec.Status.ContainerStatuses; in.container.previous == nil && len(statuses) > 0 && statuses[0].State.Running != nil {
		in.startedAt = statuses[0].State.Running.StartedAt.Time // it has been reported already
	}
	variables, root := filepath.Join(in.dir, "env"), filepath.Join(in.dir, "root")
	err = errors.Join(in.inputs().WriteForStub(k.Store.Objects(), p.token, variables, root), os.WriteFile(in.readinessFile(), []byte("true\n"), 0o666))
	if err != nil {
		return program, err
	}
	program.Environment = slices.Concat(k.HostEnvironment, []string{
		"TERMINATION_LOG=" + in.terminationLog, "POD_ENV=" + variables, "POD_ROOT=" + root, "POD_READY=" + in.readinessFile(),
	})
	if err := k.useShell(&program, p.stubCommand); err != nil {
		return program, err
	}
	program.Stdin, err = json.Marshal(p.stored.Object)
	return program, err
}

// watchStub reads $POD_READY after each of the stub's turns. Any text but "false" means that it is ready.
func (in *instance) watchStub() {
	in.hasStarted, in.isReady = true, true
	world := in.container.world()
	world.Go(nil, func() {
		for seen := 0; ; seen = in.process.Turns {
			world.WaitFor(lockstep.Never, func() bool { return in.process.Turns != seen || !in.isRunning() })
			if !in.isRunning() {
				return
			}
			text, _ := os.ReadFile(in.readinessFile())
			in.setReady(string(bytes.TrimSpace(text)) != "false")
			if !world.Virtual() { // each look counts as a turn, and Kubelet.Start awaits the stub's end
				return
			}
		}
	})
}

// describeStub gives each of the Pod's containers the stub's status, and keeps those of the init containers.
func (p *pod) describeStub(report *controllers.Report) {
	stub := report.Containers[0]
	report.IsInitialized, report.Containers = true, nil
	for i, spec := range p.spec.Spec.Containers {
		status := stub
		status.Name = spec.Name
		status.Image, status.ImageID = controllers.ResolveImage(spec.Image)
		if stored := p.spec.Status.ContainerStatuses; i < len(stored) && stored[i].RestartCount == status.RestartCount {
			status.ContainerID = stored[i].ContainerID
		}
		report.Containers = append(report.Containers, status)
	}
	for _, status := range p.spec.Status.InitContainerStatuses {
		if running := status.State.Running; running != nil && p.hasStopped && stub.State.Terminated != nil { // a sidecar
			status.State = core.ContainerState{Terminated: &core.ContainerStateTerminated{
				Reason: "Completed", StartedAt: running.StartedAt, FinishedAt: stub.State.Terminated.FinishedAt,
			}}
			status.Started = new(false)
		}
		report.InitContainers = append(report.InitContainers, status)
	}
}
