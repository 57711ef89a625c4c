package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
)

// See: https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#container-restarts
const (
	firstBackOff = 10 * time.Second
	maxBackOff   = 5 * time.Minute
	backOffReset = 10 * time.Minute
	gracePeriod  = 30 * time.Second
)

// These numbers of consecutive exits are a crash loop.
const (
	exitsWithoutRequests = 2
	exitsWithoutProgress = 5
	exitsDespiteProgress = 12
)

// replica is one Pod of the controller.
type replica struct {
	process   *lockstep.Process // the latest
	output    *process.Tail     // of that
	network   *isolate.Network
	started   time.Time
	restartAt time.Time // zero unless it is backing off
	exits     int       // since the back-off was reset
	futile    int       // consecutive exits without a relevant change
	isLooping bool
}

// networkOf returns the network namespace of a replica, counted from 0.
func (s *sandbox) networkOf(replica int) *isolate.Network {
	if (replica == 0) == s.interceptDependency {
		return s.network
	}
	return nil
}

// addReplica starts the first or the second process.
func (r *run) addReplica() error {
	s, one := r.sandbox, &replica{}
	if one.network = s.networkOf(len(r.replicas)); one.network != nil {
		if err := s.startRelays(); err != nil {
			return err
		}
	}
	if err := r.launch(one); err != nil {
		return err
	}
	r.replicas = append(r.replicas, one)
	return nil
}

func (r *run) launch(one *replica) error {
	s, q := r.sandbox, r.request
	if len(r.running()) == 0 {
		if err := errors.Join(s.temporary.Reset(), os.RemoveAll(s.home()), os.Mkdir(s.home(), 0o700)); err != nil {
			return err
		}
		r.beginStartup()
	}
	r.activity.changed(false)
	command, variables, err := s.commandLine(q, slices.Index(append(slices.Clone(r.replicas), one), one))
	if err == nil && len(r.running()) == 0 {
		err = s.linkTemporaryVolumes()
	}
	if err != nil {
		return err
	}
	output := &process.Tail{OnLine: r.logged}
	p, err := s.world.Start(lockstep.Program{
		Role: lockstep.Controller, Command: command, Environment: s.environment(variables), Network: one.network, Seed: s.entropy.Uint64(), Stdout: output,
	})
	if err != nil {
		return notStarted(q.Command[0], err)
	}
	one.process, one.output, one.started, one.restartAt = p, output, r.Now(), time.Time{}
	return nil
}

// running returns the replicas whose process has not exited.
func (r *run) running() []*replica {
	return slices.DeleteFunc(slices.Clone(r.replicas), func(one *replica) bool { return one.process.Exited() })
}

// isRunning reports whether the controller is neither down, starting nor terminating.
func (r *run) isRunning() bool {
	return len(r.running()) > 0 && r.startup.phase == started && r.killAt.IsZero()
}

// superviseReplicas acts as the kubelet of the controller's Pods, and reports whether it has acted.
func (r *run) superviseReplicas() bool {
	now := r.Now()
	if !r.killAt.IsZero() {
		if len(r.running()) == 0 || !now.Before(r.killAt) {
			r.stop(ending(protocol.Ended_TERMINATED))
		}
		return r.ctx.Err() != nil
	}
	for _, one := range r.replicas {
		switch {
		case !one.process.Exited() || one.isLooping:
		case one.restartAt.IsZero():
			r.backOff(one)
			return true
		case !now.Before(one.restartAt):
			r.restarts++
			r.check(r.launch(one))
			return true
		}
	}
	// A controller without leader election is not meant to run twice.
	if r.injects(protocol.Fault_SECOND_PROCESS) && len(r.replicas) == 1 && r.leadership.isElected {
		r.fired = r.check(r.addReplica())
		return true
	}
	return false
}

// backOff schedules the restart of a replica that has exited, or detects a crash loop.
func (r *run) backOff(one *replica) {
	now := r.Now()
	one.process.Kill()
	r.checkOverrun()
	if now.Sub(one.started) >= backOffReset {
		one.exits, one.futile = 0, 0
	} else if r.tracker.LastChange(now).After(one.started) {
		one.futile = 0
	}
	delay := min(firstBackOff<<one.exits, maxBackOff)
	if !r.sandbox.world.Virtual() {
		delay /= 100
	}
	one.exits, one.futile, one.restartAt = one.exits+1, one.futile+1, now.Add(delay)
	one.isLooping = one.futile >= exitsWithoutProgress || one.exits >= exitsDespiteProgress ||
		one.futile >= exitsWithoutRequests && !r.session.HasRequests()
	if !slices.ContainsFunc(r.replicas, func(other *replica) bool { return !other.isLooping }) {
		r.stop(ending(protocol.Ended_EXITED))
	}
	r.stage.exits++
	r.disturbByRestart()
}

// disturbByRestart restarts the horizon, unless the controller exits at long intervals forever.
func (r *run) disturbByRestart() {
	if r.stage.exits <= exitsDespiteProgress {
		r.disturb()
	}
}

// replicaDeadlines returns the times that a jump must not pass. Some may be zero or in the past.
func (r *run) replicaDeadlines() []time.Time {
	deadlines := []time.Time{r.killAt, r.startup.holdsUntil}
	for _, one := range r.replicas {
		deadlines = append(deadlines, one.restartAt)
	}
	return deadlines
}

// Terminate implements proxy.Host. Like a kubelet, it signals only the main process.
func (r *run) Terminate() {
	grace := gracePeriod
	if !r.sandbox.world.Virtual() {
		grace = min(grace, r.sandbox.horizon)
	}
	r.killAt = r.Now().Add(grace)
	for _, one := range r.running() {
		one.process.Terminate()
	}
}

// webhookRoute implements upstream.Client.Route. As through a Service, a call reaches a replica that
// is running and not paused, if there is one. The controller may create its own Service.
func (s *sandbox) webhookRoute(to apiserver.Service) (network *isolate.Network, port uint16) {
	if r := s.currentRun(); r != nil && len(r.active()) > 0 {
		network = r.active()[0].network
	}
	return network, uint16(targetPort(append(s.snapshots.Objects(), s.inputs...), to.Namespace, to.Name, to.Port))
}

// currentRun returns nil between runs.
func (s *sandbox) currentRun() *run {
	if s.proxy.Session == nil {
		return nil
	}
	return s.proxy.Session.Host().(*run)
}

func notStarted(command string, err error) error {
	switch {
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return protocol.InputErrorf("%s: no such program; build the controller and pass its path after --", command)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EISDIR):
		return protocol.InputErrorf("%s is not executable; run chmod +x on it", command)
	case errors.Is(err, syscall.ENOEXEC):
		return protocol.InputErrorf("%s: exec format error; build it for linux/amd64, or start the script with #!", command)
	}
	return &protocol.Failure{Source: protocol.Failure_CONTROLLER, Message: fmt.Sprintf("cannot start %s: %v", command, err)}
}
