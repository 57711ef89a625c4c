package kubelet

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/protocol"
)

// A container that exits restarts at once, and then after a back-off that doubles.
const (
	firstBackOff = 10 * time.Second
	maxBackOff   = 5 * time.Minute
	backOffReset = 10 * time.Minute // of running

	awaitedExits = 6  // the cluster does not converge during the back-off after so many exits in a row
	exitsMax     = 12 // after so many, the back-off never ends, as for a simulated container
)

// startErrorCode is the exit code of a container that could not be created.
const startErrorCode = 128

// container is one container of a Pod, or the stub that stands for all of them.
type container struct {
	pod     *pod
	spec    core.Container
	image   *protocol.FetchedImage // nil if it is simulated or a program of the host
	process *Process               // nil unless it is one of the controller's processes

	instance, previous *instance // nil before the first and the second start
	restarts           int32
	last               core.ContainerState // of the instance before a stub's first one
	ends               int                 // of its instances
	exits              int                 // since the back-off was reset

	hasTask      bool
	isBackingOff bool
	isOver       bool
	killAt       time.Time // zero unless it must stop for good
	busyUntil    time.Time // see Kubelet.BusyUntil
}

func newContainer(p *pod, spec core.Container, image *protocol.FetchedImage) *container {
	return &container{pod: p, spec: spec, image: image}
}

func (c *container) world() *lockstep.World { return c.pod.kubelet.World }

func (c *container) isSimulated() bool { return c.image == nil && c.process == nil && c != c.pod.stub }

func (c *container) isInit() bool { return slices.Contains(c.pod.init, c) }

func (c *container) isSidecar() bool {
	return c.isInit() && c.spec.RestartPolicy != nil && *c.spec.RestartPolicy == core.ContainerRestartPolicyAlways
}

// runsForever reports whether it restarts after any exit.
func (c *container) runsForever() bool { return c.isSidecar() || !c.isInit() && c.pod.alwaysRestarts() }

func (c *container) isRunning() bool { return c.instance != nil && c.instance.isRunning() }

func (c *container) hasStarted() bool { return c.isRunning() && c.instance.hasStarted }

func (c *container) hasSucceeded() bool {
	return c.isOver && c.instance != nil && c.instance.end.ExitCode == 0
}

func (c *container) mustStop() bool { return !c.killAt.IsZero() }

// stopWithin makes the container stop for good. A later call can only shorten the grace period.
func (c *container) stopWithin(grace time.Duration) {
	if at := c.world().Now().Add(grace); !c.mustStop() || at.Before(c.killAt) {
		c.killAt, c.busyUntil = at, at
	}
}

func (c *container) start() {
	c.hasTask = true
	c.world().Go(nil, c.supervise)
}

func (c *container) awaitEnd() {
	c.world().WaitFor(lockstep.Never, func() bool { return c.isOver || !c.hasTask })
}

// supervise is the container's task.
func (c *container) supervise() {
	for !c.mustStop() {
		c.runOnce()
		if !c.shouldRestart() {
			break
		}
		c.backOff()
	}
	c.isOver, c.isBackingOff = true, false
	c.saveLog()
	c.pod.kubelet.changed()
}

func (c *container) shouldRestart() bool {
	hasSucceeded := c.instance.end.ExitCode == 0
	switch {
	case c.mustStop():
		return false
	case c == c.pod.stub && hasSucceeded:
		c.pod.isSimulatedNow = c.runsForever()
		return false
	case c.runsForever() || c.hasNewImage():
		return true
	}
	hasFailed := !hasSucceeded || c.instance.mustRestart
	return hasFailed && c.pod.spec.Spec.RestartPolicy != core.RestartPolicyNever
}

func (c *container) hasNewImage() bool { return c.instance.reference != c.spec.Image }

func (c *container) backOff() {
	if end := c.instance.end; end.FinishedAt.Sub(end.StartedAt.Time) >= backOffReset || c.hasNewImage() {
		c.exits = 0
	}
	c.exits++
	if c.exits == 1 {
		return
	}
	delay := min(firstBackOff<<(c.exits-2), maxBackOff)
	if c.exits <= awaitedExits {
		c.busyUntil = c.world().Now().Add(delay + time.Second)
	} else if c.exits >= exitsMax {
		delay = lockstep.Never
	}
	c.isBackingOff = true
	c.pod.kubelet.changed()
	c.world().WaitFor(delay, func() bool { return c.mustStop() || c.hasNewImage() })
	if c.hasNewImage() {
		c.exits = 0
	}
	c.isBackingOff = false
}

// runOnce starts an instance, and returns when that has ended.
func (c *container) runOnce() {
	k := c.pod.kubelet
	if c.instance != nil {
		c.restarts++
	}
	in := &instance{container: c, reference: c.spec.Image, startedAt: c.world().Now()}
	c.previous, c.instance = c.instance, in
	defer func() { c.ends++ }()
	if err := in.launch(); err != nil {
		in.note("cannot start the container: " + err.Error())
		in.finish(startErrorCode, "StartError", err.Error())
		return
	}
	in.watch()
	k.changed()
	if in.process == nil {
		in.simulate()
		return
	}
	c.world().WaitFor(lockstep.Never, func() bool { return in.process.Exited() || c.mustStop() || in.mustRestart })
	if !in.process.Exited() {
		in.stop()
	}
	in.kill()
	code, reason := int32(in.process.ExitCode()), "Error"
	if code == 0 {
		reason = "Completed"
	}
	in.finish(code, reason, in.terminationMessage(code))
}

func (c *container) saveLog() {
	k := c.pod.kubelet
	if c.instance == nil || c.instance.process == nil || c.pod.stored == nil {
		return
	}
	key := string(c.pod.spec.UID)
	if c != c.pod.stub {
		key += "/" + c.spec.Name
	}
	digest, err := k.Store.SaveBlob(c.instance.log)
	if err != nil {
		k.run.Fail(fmt.Errorf("saving a Pod's log: %w", err))
	}
	k.run.Logs[key] = digest
}

func (c *container) log(isPrevious bool) []byte {
	in := c.instance
	if isPrevious && !c.isBackingOff {
		in = c.previous
	}
	if in == nil {
		return nil
	}
	return in.log
}

func (c *container) status() core.ContainerStatus {
	in := c.instance
	status := core.ContainerStatus{
		Name: c.spec.Name, Image: c.spec.Image, RestartCount: c.restarts, LastTerminationState: c.last, Started: new(false),
	}
	if in == nil {
		status.State.Waiting = &core.ContainerStateWaiting{Reason: "ContainerCreating"}
		if len(c.pod.init) > 0 {
			status.State.Waiting.Reason = "PodInitializing"
		}
		return status
	}
	status.Image, status.ImageID = controllers.ResolveImage(c.spec.Image)
	status.ContainerID = fmt.Sprintf("containerd://%x", sha256.Sum256(fmt.Append(nil, c.pod.spec.UID, c.spec.Name, c.restarts)))
	if c.previous != nil {
		status.LastTerminationState = core.ContainerState{Terminated: c.previous.end}
	}
	switch {
	case c.isBackingOff:
		status.State.Waiting = &core.ContainerStateWaiting{Reason: "CrashLoopBackOff", Message: "back-off restarting failed container"}
		status.LastTerminationState = core.ContainerState{Terminated: in.end}
	case in.end != nil:
		status.State.Terminated = in.end
	default:
		status.State.Running = &core.ContainerStateRunning{StartedAt: metav1.NewTime(in.startedAt)}
		status.Started = new(in.hasStarted)
		status.Ready = in.hasStarted && in.isReady && (!c.isInit() || c.isSidecar())
	}
	return status
}

// logLinesInError is how much of a log an obstacle quotes.
const logLinesInError = 5

func (c *container) obstacle() *protocol.Obstacle {
	in := c.instance
	switch {
	case in == nil || c.pod.isTerminating:
		return nil
	case c.isBackingOff && in.process == nil:
		message := fmt.Sprintf("its container %s cannot start: %s", c.spec.Name, in.end.Message)
		return &protocol.Obstacle{Kind: protocol.Obstacle_CONTAINER_KEEPS_FAILING, Message: message}
	case c.isBackingOff:
		message := fmt.Sprintf("its container %s exited with code %d, after this output: %s", c.spec.Name, in.end.ExitCode, lastLines(in.log, logLinesInError))
		return &protocol.Obstacle{Kind: protocol.Obstacle_CONTAINER_KEEPS_FAILING, Message: message}
	case c.isRunning() && in.probeFailure != "":
		return &protocol.Obstacle{Kind: protocol.Obstacle_PROBE_FAILS, Message: fmt.Sprintf("in its container %s, %s", c.spec.Name, in.probeFailure)}
	}
	return nil
}

// lastLines returns up to most lines of a log in one line, of which it keeps the end.
func lastLines(log []byte, most int) string {
	const bytesMax = 400
	lines := strings.FieldsFunc(string(log), func(c rune) bool { return c == '\n' || c == '\r' })
	text := strings.Join(lines[max(0, len(lines)-most):], " | ")
	return cmp.Or(strings.ToValidUTF8(text[max(0, len(text)-bytesMax):], ""), "(none)")
}

// terminationMessage follows https://kubernetes.io/docs/tasks/debug/debug-application/determine-reason-pod-failure/.
func (in *instance) terminationMessage(code int32) string {
	const messageBytesMax, logLinesMax, logBytesMax = 4096, 80, 2048
	message, _ := os.ReadFile(in.terminationLog)
	message = message[max(0, len(message)-messageBytesMax):]
	usesLog := in.container.spec.TerminationMessagePolicy == core.TerminationMessageFallbackToLogsOnError
	if len(message) == 0 && code != 0 && usesLog {
		lines := strings.SplitAfter(string(in.log), "\n")
		message = []byte(strings.Join(lines[max(0, len(lines)-logLinesMax):], ""))
		message = message[max(0, len(message)-logBytesMax):]
	}
	return strings.ToValidUTF8(string(message), "")
}
