package kubelet

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	core "k8s.io/api/core/v1"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/node/image"
	"stopgap.dev/sandbox/internal/node/rootfs"
	"stopgap.dev/sandbox/internal/protocol"
)

// WebhookCertDir is controller-runtime's default certificate directory, relative to TMPDIR.
const WebhookCertDir = "k8s-webhook-server/serving-certs"

// Process holds the user's settings for one container of the controller; see protocol.Process.
type Process struct {
	Number           int // in messages; counted from 1
	Container        string
	Command          []string            // not empty
	Args             *protocol.Arguments // nil for those of the container
	ExtraArgs        []string
	Variables        map[string]string // replace those of the container
	WorkingDirectory string            // empty for that of the container
	Files            []rootfs.Mount
}

// commandLine applies the settings to the container's command and arguments.
func (p *Process) commandLine(command, arguments []string) []string {
	if p.Args != nil {
		arguments = p.Args.Words
	}
	if replacesOnlyProgram := len(p.Command) == 1; replacesOnlyProgram && len(command) > 0 {
		arguments = slices.Concat(command[1:], arguments)
	}
	return slices.Concat(p.Command, arguments, p.ExtraArgs)
}

// ControllerPod is a Pod of the controller. A container without a process runs from its image, or is simulated.
type ControllerPod struct {
	Pod       *core.Pod
	Processes []*Process
}

// ReplicaSpec describes one replica of the controller.
type ReplicaSpec struct {
	Pods []ControllerPod // at least one process is not an init container
	// Certificate and Invalid are as in podfiles.Container. The certificate also fills an empty WebhookCertDir.
	Certificate map[string][]byte
	Invalid     []string
	// Previous is the killed Replica whose containers restart, or nil for new Pods.
	Previous *Replica

	Network     *isolate.Network // shared by its Pods; nil for that of the sandbox
	Credentials Credentials
	Output      io.Writer // of all containers
}

// Replica holds the controller's Pods from their start to their first exit. Unlike an application's containers,
// these have no probes, and restart all at once: the caller starts another Replica with this one as its Previous.
// It implements replicas.Process.
type Replica struct {
	kubelet *Kubelet
	spec    ReplicaSpec
	pods    []*pod
	started []*instance // without the init containers that have succeeded
	ended   *instance   // the first of them to exit, once that is noticed
	files   uint64      // the digest of its persistent files, at its start or at the last NoteControllerFiles

	isPaused, isTerminating, isKilled bool
}

// StartReplica starts the controller. Its error is a protocol.Failure for a container that cannot be
// created. If that container follows an init container, the error goes to Run.Fail instead.
func (k *Kubelet) StartReplica(spec ReplicaSpec) (*Replica, error) {
	r := &Replica{kubelet: k, spec: spec}
	k.replicas = append(k.replicas, r)
	for i, one := range spec.Pods {
		var previous *pod
		if spec.Previous != nil {
			previous = spec.Previous.pods[i]
		}
		if err := r.addPod(one, previous); err != nil {
			r.Kill()
			return nil, err
		}
	}
	r.files = r.hashPersistentFiles()
	return r, nil
}

func (r *Replica) hashPersistentFiles() uint64 {
	digest := fnv.New64a()
	for _, p := range r.pods {
		p.hashPersistentFiles(digest)
	}
	return digest.Sum64()
}

// NoteControllerFiles reports whether the controller's persistent volumes have changed since the last call.
func (k *Kubelet) NoteControllerFiles() (haveChanged bool) {
	for _, r := range k.replicas {
		if files := r.hashPersistentFiles(); files != r.files {
			r.files, haveChanged = files, true
		}
	}
	return haveChanged
}

// Kept returns the value of Snapshot.own_pods, also after Kill. It is empty if the Pods are as good as new.
func (r *Replica) Kept() ([]*protocol.OwnPod, error) {
	var all []*protocol.OwnPod
	isNew := true
	for _, p := range r.pods {
		files, err := p.scratch.digest()
		if err != nil {
			return nil, fmt.Errorf("reading the controller's emptyDir: %w", err)
		}
		all = append(all, &protocol.OwnPod{Initialized: p.initialized, Files: files})
		isNew = isNew && p.initialized == 0 && files == ""
	}
	if isNew {
		return nil, nil
	}
	return all, nil
}

// ChangedFiles returns the paths in the emptyDir volumes that have changed since its last call, or that of Kept.
func (r *Replica) ChangedFiles() (all []string, err error) {
	if r.isKilled {
		return nil, nil
	}
	for _, p := range r.pods {
		paths, err := p.scratch.changes()
		if err != nil {
			return nil, fmt.Errorf("reading the controller's emptyDir: %w", err)
		}
		all = append(all, paths...)
	}
	return all, nil
}

// addPod takes the Pod whose containers restart, or nil.
func (r *Replica) addPod(own ControllerPod, previous *pod) (err error) {
	k := r.kubelet
	k.starts++
	p := &pod{
		kubelet: k, replica: r, spec: own.Pod, id: fmt.Sprint("controller-", k.starts),
		address: lockstep.Loopback(0).Addr().String(), volumes: map[string]*volume{},
	}
	if p.dir, err = k.makeDirectory("pods", p.id); err != nil {
		return err
	}
	p.init = p.containersFor(p.spec.Spec.InitContainers, own.Processes)
	p.main = p.containersFor(p.spec.Spec.Containers, own.Processes)
	p.scratch = newScratch(p)
	if previous != nil {
		p.scratch, p.initialized = previous.scratch, previous.initialized
	}
	r.pods = append(r.pods, p)
	hasSucceeded := func(c *container) bool { return !c.isSidecar() && slices.Contains(p.init[:p.initialized], c) }
	return r.start(slices.DeleteFunc(p.all(), hasSucceeded))
}

// containersFor omits the simulated containers, and repeats a container that has several processes.
func (p *pod) containersFor(specs []core.Container, processes []*Process) (all []*container) {
	for _, spec := range specs {
		from := image.Match(p.kubelet.Images, spec.Image)
		own := slices.DeleteFunc(slices.Clone(processes), func(one *Process) bool { return one.Container != spec.Name })
		for _, process := range own {
			all = append(all, &container{pod: p, spec: spec, image: from, process: process})
		}
		if len(own) == 0 && from != nil {
			all = append(all, newContainer(p, spec, from))
		}
	}
	return all
}

// start launches containers up to the first init container. The rest follow when that has succeeded.
func (r *Replica) start(containers []*container) error {
	for i, c := range containers {
		in := &instance{container: c}
		c.instance = in
		if err := c.pod.scratch.prepare(in.launch); err != nil {
			if _, isExplained := errors.AsType[*protocol.Failure](err); isExplained {
				return err
			}
			return protocol.InputErrorf("container %s: %v", c.spec.Name, err)
		}
		r.started = append(r.started, in)
		if isAlone := len(r.spec.Pods) == 1 && len(c.pod.all()) == 1; !isAlone {
			c.world().Go(in.process, func() { r.follow(in, containers[i+1:]) })
		}
		if !c.runsForever() {
			break
		}
	}
	return nil
}

// follow is the task of one container among several. later are those after it in its Pod.
func (r *Replica) follow(in *instance, later []*container) {
	c := in.container
	c.world().WaitFor(lockstep.Never, in.process.Exited)
	if r.isKilled || r.isTerminating {
		return
	}
	if in.endsReplica() {
		r.ended = cmp.Or(r.ended, in)
		name := "container " + c.spec.Name
		if c.process != nil {
			name = fmt.Sprint("process ", c.process.Number)
		}
		fmt.Fprintf(r.spec.Output, "%s exited with code %d\n", name, in.process.ExitCode())
		return
	}
	in.kill()
	c.pod.initialized = uint32(slices.Index(c.pod.init, c) + 1)
	if err := r.start(later); err != nil {
		r.kubelet.run.Fail(err)
		return
	}
	r.started = slices.DeleteFunc(r.started, func(other *instance) bool { return other == in })
}

func (in *instance) endsReplica() bool {
	return in.process.Exited() && (in.container.runsForever() || in.process.ExitCode() != 0)
}

// adapt adds the controller's credentials and the user's settings to one of its containers.
func (r *Replica) adapt(spec *containerSpec, c *container) {
	own, credentials := c.pod.spec, r.spec.Credentials
	if isStored := !own.CreationTimestamp.IsZero(); isStored {
		credentials.Token = c.pod.token("")
	}
	spec.api, spec.resolver = credentials.Address, application.ResolvConf(own.Namespace)
	spec.defaults = map[string]map[string][]byte{}
	if hasToken := own.Spec.AutomountServiceAccountToken; hasToken == nil || *hasToken {
		spec.defaults[ServiceAccountDir] = credentials.accountFiles(own.Namespace)
	}
	if !c.isInit() {
		spec.defaults[filepath.Join("/tmp", WebhookCertDir)] = map[string][]byte{
			core.TLSCertKey:       r.spec.Certificate[core.TLSCertKey],
			core.TLSPrivateKeyKey: r.spec.Certificate[core.TLSPrivateKeyKey],
		}
	}
	if c.image != nil {
		r.kubelet.usedByController[c.image.Name] = true
	}
	if c.process == nil {
		return
	}
	spec.process, spec.kubeconfig = c.process, credentials.Kubeconfig(own.Namespace)
	spec.workingDirectory = cmp.Or(c.process.WorkingDirectory, spec.workingDirectory)
	isUnderVolume := func(file rootfs.Mount) bool { // a volume hides the files of the image
		hides := func(volume rootfs.Mount) bool { return rootfs.Contains(volume.Target, file.Target) }
		return file.Kind == rootfs.Merged && slices.ContainsFunc(spec.mounts, hides)
	}
	spec.mounts = append(spec.mounts, slices.DeleteFunc(slices.Clone(c.process.Files), isUnderVolume)...)
}

// Exited reports whether an init container has failed or another container has exited. After Terminate, it
// reports whether all containers have exited.
func (r *Replica) Exited() bool {
	if r.isTerminating {
		return !slices.ContainsFunc(r.started, (*instance).isRunning)
	}
	return slices.ContainsFunc(r.started, (*instance).endsReplica)
}

// ExitCode returns the code of the container that has ended the replica; see lockstep.Process.ExitCode.
func (r *Replica) ExitCode() int { return cmp.Or(r.ended, r.started[0]).process.ExitCode() }

// Terminate sends each container its stop signal. No further container starts.
func (r *Replica) Terminate() {
	r.isTerminating = true
	for _, in := range r.started {
		in.process.Signal(stopSignalOf(in.container.image))
	}
}

// Kill ends all containers, and discards their files apart from persistent and scratch volumes. It may be repeated.
func (r *Replica) Kill() {
	if r.isKilled {
		return
	}
	r.isKilled, r.ended = true, cmp.Or(r.ended, r.firstEnded())
	for _, in := range r.started {
		in.kill()
	}
	for _, p := range r.pods {
		p.release()
	}
	r.kubelet.replicas = slices.DeleteFunc(r.kubelet.replicas, func(other *Replica) bool { return other == r })
}

// Paused reports whether the containers get no turns.
func (r *Replica) Paused() bool { return r.isPaused }

// SetPaused stops or resumes all containers.
func (r *Replica) SetPaused(isPaused bool) {
	r.isPaused = isPaused
	for _, in := range r.started {
		in.process.SetPaused(isPaused)
	}
}

// ReplicaOf returns the replica to which a process belongs, or nil.
func (k *Kubelet) ReplicaOf(p *lockstep.Process) *Replica {
	for _, r := range k.replicas {
		if slices.ContainsFunc(r.started, func(in *instance) bool { return in.process == p }) {
			return r
		}
	}
	return nil
}

// UpdateReplicas lets the controller's volumes follow the stored objects. It fails if a file cannot be written.
func (k *Kubelet) UpdateReplicas() (err error) {
	for _, r := range k.replicas {
		for _, p := range r.pods {
			err = errors.Join(err, p.updateVolumes(k.Store.Objects()))
		}
	}
	return err
}

func (k *Kubelet) killReplicas() {
	for _, r := range slices.Clone(k.replicas) {
		r.Kill()
	}
}

// notStarted converts the error from starting a program into a protocol.Failure with a remedy.
func notStarted(program string, err error) error {
	switch {
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return protocol.InputErrorf("%s: no such program; build or install it, or name another one in `command` or after --", program)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EISDIR):
		return protocol.InputErrorf("%s is not executable; run chmod +x on it", program)
	case errors.Is(err, syscall.ENOEXEC):
		return protocol.InputErrorf("%s: exec format error; build it for linux/amd64, or start the script with #!", program)
	}
	return &protocol.Failure{Source: protocol.Failure_CONTROLLER, Message: fmt.Sprintf("cannot start %s: %v", program, err)}
}
