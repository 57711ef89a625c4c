package kubelet

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/node/image"
	"stopgap.dev/sandbox/internal/node/podfiles"
	"stopgap.dev/sandbox/internal/node/podnet"
	"stopgap.dev/sandbox/internal/protocol"
)

// logBytesMax is how much of an instance's output is kept, as after a rotation.
const logBytesMax = 8 << 20

// instance is one execution of a container, with its own writable layer.
type instance struct {
	container *container
	reference string // of its image
	startedAt time.Time
	end       *core.ContainerStateTerminated // nil while it runs

	process        *lockstep.Process   // nil if it is simulated or could not be created
	joined         []*lockstep.Process // its probes, hooks and commands
	dir            string
	mounts         *os.File
	terminationLog string
	log            []byte

	hasStarted   bool // it has passed its startup probe
	isReady      bool
	mustRestart  bool
	probeFailure string // of the last one, unless that has succeeded
}

func (in *instance) isRunning() bool {
	return in.end == nil && (in.process == nil || !in.process.Exited())
}

// Write receives the output.
func (in *instance) Write(b []byte) (int, error) {
	if in.log = append(in.log, b...); len(in.log) > 2*logBytesMax {
		in.log = bytes.Clone(in.log[len(in.log)-logBytesMax:])
	}
	return len(b), nil
}

func (in *instance) prefix() string {
	return fmt.Sprintf("[pod/%s/%s] ", in.container.pod.spec.Name, in.container.spec.Name)
}

// note adds a line of the kubelet to the run's log.
func (in *instance) note(text string) {
	in.container.pod.kubelet.run.OnLine(in.prefix() + "kubelet: " + text)
}

func (in *instance) output() io.Writer {
	c := in.container
	if c == c.pod.stub {
		return in
	}
	if c.pod.replica != nil {
		return io.MultiWriter(in, c.pod.replica.spec.Output)
	}
	return io.MultiWriter(in, c.pod.kubelet.prefixed(in.prefix()))
}

// prefixed returns a writer whose lines go to the current run.
func (k *Kubelet) prefixed(prefix string) *process.Tail {
	return &process.Tail{OnLine: func(line string) { k.run.OnLine(prefix + line) }}
}

// launch creates the process, unless the container is simulated.
func (in *instance) launch() (err error) {
	c := in.container
	k := c.pod.kubelet
	if c.isSimulated() {
		return nil
	}
	k.starts++
	if in.dir, err = k.makeDirectory("pods", c.pod.id, strconv.Itoa(k.starts)); err != nil {
		return err
	}
	in.terminationLog = filepath.Join(in.dir, "termination-log")
	if err := os.WriteFile(in.terminationLog, nil, 0o666); err != nil {
		return err
	}
	describe := in.containerProgram
	if c == c.pod.stub {
		describe = in.stubProgram
	}
	program, err := describe()
	if err != nil {
		return err
	}
	program.Role, program.Seed, program.Stdout = lockstep.Pod, k.Seed(), in.output()
	if c.pod.replica != nil {
		program.Role = lockstep.Controller
	}
	if in.process, err = k.World.Start(program); err != nil && c.process != nil {
		return notStarted(c.process.Command[0], err)
	}
	return err
}

func (in *instance) inputs() *podfiles.Container {
	c := in.container
	inputs := c.pod.inputs(c.spec)
	if c.process != nil {
		inputs.Overrides = c.process.Variables
	}
	return inputs
}

func (p *pod) inputs(spec core.Container) *podfiles.Container {
	inputs := &podfiles.Container{Pod: core.PodTemplateSpec{ObjectMeta: p.spec.ObjectMeta, Spec: p.spec.Spec}, Spec: spec, Address: p.address}
	if p.replica != nil {
		inputs.Certificate, inputs.Invalid = p.replica.spec.Certificate, p.replica.spec.Invalid
	}
	return inputs
}

func (in *instance) variables() (map[string]string, error) {
	objects := in.container.pod.kubelet.Store.Objects()
	if in.container.image == nil {
		return in.inputs().HostVariables(objects)
	}
	return in.inputs().Variables(objects)
}

// containerProgram builds the container's file system, and returns the program to run in it.
func (in *instance) containerProgram() (program lockstep.Program, err error) {
	c, p := in.container, in.container.pod
	k := p.kubelet
	variables, err := in.variables()
	if err != nil {
		return program, err
	}
	if program.Command = c.command(variables); len(program.Command) == 0 {
		return program, errors.New("neither it nor its image has a command; give the image an `entrypoint`")
	}
	spec := containerSpec{
		image: c.image, dir: in.dir, variables: variables, workingDirectory: c.spec.WorkingDir,
		hostname: p.hostname(), hosts: p.hostsEntries(), resolver: application.PodResolvConf(p.spec.Namespace), api: podnet.API,
	}
	spec.user, spec.group = c.runAs()
	if spec.mounts, err = in.mountsOf(variables); err != nil {
		return program, err
	}
	if p.replica != nil {
		p.replica.adapt(&spec, c)
	} else {
		k.hasRealPod = true
		delete(variables, "HOSTNAME") // the Pod's name, which need not be its host name
	}
	err = k.createContainer(&program, spec)
	in.mounts = program.Mounts
	program.Network = p.network()
	program.Account = fmt.Sprintf("system:serviceaccount:%s:%s", p.spec.Namespace, p.accountName())
	return program, err
}

// command follows https://kubernetes.io/docs/tasks/inject-data-application/define-command-argument-container/.
func (c *container) command(variables map[string]string) []string {
	expand := func(words []string) (expanded []string) {
		for _, word := range words {
			expanded = append(expanded, podfiles.Expand(word, variables))
		}
		return expanded
	}
	command, arguments := c.image.GetEntrypoint(), c.image.GetArguments()
	if len(command) == 0 && len(c.spec.Args) == 0 { // the image's arguments begin with the program
		command, arguments = arguments, nil
	}
	if len(c.spec.Command) > 0 {
		command, arguments = expand(c.spec.Command), nil
	}
	if len(c.spec.Args) > 0 {
		arguments = expand(c.spec.Args)
	}
	if c.process != nil {
		return c.process.commandLine(command, arguments)
	}
	return slices.Concat(command, arguments)
}

// runAs returns the IDs that the Pod asks for. Either may be nil.
func (c *container) runAs() (user, group *int64) {
	if own := c.spec.SecurityContext; own != nil {
		user, group = own.RunAsUser, own.RunAsGroup
	}
	if shared := c.pod.spec.Spec.SecurityContext; shared != nil {
		user, group = cmp.Or(user, shared.RunAsUser), cmp.Or(group, shared.RunAsGroup)
	}
	return user, group
}

// hostsEntries returns the Pod's lines of /etc/hosts.
func (p *pod) hostsEntries() string {
	names := p.hostname()
	if subdomain := p.spec.Spec.Subdomain; subdomain != "" {
		names = fmt.Sprintf("%s.%s.%s.svc.cluster.local\t%[1]s", names, subdomain, p.spec.Namespace)
	}
	text := p.address + "\t" + names + "\n"
	for _, alias := range p.spec.Spec.HostAliases {
		text += alias.IP + "\t" + strings.Join(alias.Hostnames, "\t") + "\n"
	}
	return text
}

// join starts a command in the running container.
func (in *instance) join(command []string, stdin []byte, stdout, stderr io.Writer) (*lockstep.Process, error) {
	if !in.isRunning() || len(command) == 0 {
		return nil, errors.New("the container is not running")
	}
	k := in.container.pod.kubelet
	program := in.process.Program
	confinement := *program.Container
	confinement.First = in.process
	program.Container, program.Command, program.Seed = &confinement, command, k.Seed()
	program.Stdin, program.Stdout, program.Stderr = stdin, stdout, stderr
	p, err := k.World.Start(program)
	if err == nil {
		in.joined = append(in.joined, p)
	}
	return p, err
}

// execute runs a command in the running container, and waits in the calling task. What it has started in the
// background goes on, unless the limit is reached.
func (in *instance) execute(limit time.Duration, command []string, stdin []byte, stdout, stderr io.Writer) (code int, err error) {
	p, err := in.join(command, stdin, stdout, stderr)
	if err != nil {
		return 0, err
	}
	hasExited := in.container.world().WaitFor(limit, p.Exited)
	if !hasExited || !p.HasProcesses() {
		p.Kill()
		in.joined = slices.DeleteFunc(in.joined, func(other *lockstep.Process) bool { return other == p })
	}
	if !hasExited {
		return 0, fmt.Errorf("it did not end within %v", limit)
	}
	return p.ExitCode(), nil
}

// simulate stands for a container without an image: it runs until it is stopped, or ends at once.
func (in *instance) simulate() {
	if c := in.container; c.runsForever() {
		c.world().WaitFor(lockstep.Never, func() bool { return c.mustStop() || in.mustRestart })
	}
	in.finish(0, "Completed", "")
}

// shortestGracePeriod follows the stop signal even if a hook or a forced deletion has left no time. See:
// https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#pod-termination
const shortestGracePeriod = 2 * time.Second

// stop runs the preStop hook, sends the stop signal, and waits for the rest of the grace period.
func (in *instance) stop() {
	c := in.container
	world := c.world()
	deadline := world.Now().Add(c.pod.gracePeriod())
	left := func() time.Duration {
		if c.mustStop() && c.killAt.Before(deadline) {
			deadline = c.killAt
		}
		return deadline.Sub(world.Now())
	}
	if hooks := c.spec.Lifecycle; hooks != nil && hooks.PreStop != nil && c != c.pod.stub && left() > 0 {
		if err := in.runHook(hooks.PreStop, left()); err != nil {
			in.note("the preStop hook failed: " + err.Error())
		}
	}
	in.process.Signal(stopSignalOf(image.Match(c.pod.kubelet.Images, in.reference)))
	world.WaitFor(shortestGracePeriod, in.process.Exited)
	for !in.process.Exited() && left() > 0 {
		known := c.killAt
		world.WaitFor(left(), func() bool { return in.process.Exited() || !c.killAt.Equal(known) })
	}
}

// stopSignalOf takes nil for the stub.
func stopSignalOf(image *protocol.FetchedImage) unix.Signal {
	name := strings.ToUpper(image.GetStopSignal())
	number, _ := strconv.Atoi(name)
	return cmp.Or(unix.Signal(number), unix.SignalNum("SIG"+strings.TrimPrefix(name, "SIG")), unix.SIGTERM)
}

// kill ends all processes of the instance. The joined ones are dead once the first is.
func (in *instance) kill() {
	in.process.Kill()
	for _, p := range in.joined {
		p.Kill()
	}
}

func (in *instance) finish(code int32, reason, message string) {
	c := in.container
	in.end = &core.ContainerStateTerminated{
		ExitCode: code, Reason: reason, Message: message, StartedAt: metav1.NewTime(in.startedAt), FinishedAt: metav1.NewTime(c.world().Now()),
	}
	if c.image != nil {
		in.note(fmt.Sprint("the container has exited with code ", code))
	}
	in.release()
	c.pod.kubelet.changed()
}

func (in *instance) release() {
	if in.mounts != nil {
		in.mounts.Close()
		in.mounts = nil
	}
	if in.dir != "" {
		os.RemoveAll(in.dir)
	}
}

// Result is the outcome of a command in a container.
type Result struct {
	Stdout, Stderr []byte
	ExitCode       int
}

// execLimit is the virtual time that the controller's command may take.
const execLimit = time.Hour

// Exec runs a command in a container of the Pod NAMESPACE/NAME, and waits in the calling task. An empty
// container is the first one. It returns nil if that container is not real.
func (k *Kubelet) Exec(pod, name string, command []string, stdin []byte) *Result {
	for _, p := range slices.Backward(k.pods) {
		c := p.container(name)
		if p.name() != pod || c == nil || c.image == nil {
			continue
		}
		code, err := 0, errors.New("the container is not running")
		var stdout, stderr bytes.Buffer
		if c.isRunning() {
			code, err = c.instance.execute(execLimit, command, stdin, &stdout, &stderr)
		}
		if err != nil {
			return &Result{Stderr: []byte(err.Error() + "\n"), ExitCode: startErrorCode}
		}
		return &Result{Stdout: stdout.Bytes(), Stderr: stderr.Bytes(), ExitCode: code}
	}
	return nil
}
