// Package kubelet starts all of the user's programs: the controller, the containers of the application, the stubs,
// the dependency and the clients of a workload. It makes no API request. The package controllers decides when an
// application's Pod starts, and writes the Pod's Report. The package replicas decides when the controller starts.
//
// Each Pod, container and probe is a task of a lockstep.World. See docs/internals/try.md#pods, and
// https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/.
package kubelet

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sys/unix"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/cluster/pki"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/image"
	"stopgap.dev/sandbox/internal/node/podnet"
	"stopgap.dev/sandbox/internal/node/rootfs"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/manifest"
)

// Store holds the cluster's objects, and other data by digest; see snapshot.Store.
type Store interface {
	Version() uint64
	Objects() []*unstructured.Unstructured
	Hidden() []*unstructured.Unstructured
	SaveBlob([]byte) (digest string, err error)
	Blob(digest string) ([]byte, error)
}

// Config holds what the kubelet needs from its sandbox.
type Config struct {
	World *lockstep.World
	Seed  func() uint64 // returns the seed of the next program
	Store Store
	Dir   string // for its files; it need not exist

	CanMount bool     // whether rootfs.New works; Images need it
	Homes    []string // the user's home directories, which containers must not see

	Images    []*protocol.FetchedImage
	Node      *podnet.Node   // may be nil without Images
	Authority *pki.Authority // signs the Pods' tokens

	Shell           ShellSpec // may change between runs
	Stub            string    // the command; may be empty
	HostEnvironment []string  // NAME=VALUE, for the stub and the clients without an image
	// IsOwn selects the controller's own Pod objects. Their status is simulated; see StartReplica.
	IsOwn func(pod *unstructured.Unstructured) bool
}

// Run connects the kubelet to a run.
type Run struct {
	Logs   map[string]string // as in protocol.Snapshot; receives those that have ended
	OnLine func(string)      // receives the output of the containers and clients, with its prefix
	Fail   func(error)
}

// Kubelet holds the Pods whose programs have started. It is not safe for concurrent use.
type Kubelet struct {
	Config
	run      Run
	pods     []*pod     // oldest first
	replicas []*Replica // of the controller, until they are killed

	shell       *shellContainer // nil until a shell command needs it
	shellStarts int             // names its directory

	hostMounts map[string][]rootfs.Mount // see mountsOf
	installed  installed

	version          uint64 // counts the changes of the reports
	followed         uint64 // the Store's version at the last Sync
	changedAt        time.Time
	starts           int             // of containers; names their directories
	used             map[string]bool // the names of the images that have run
	usedByController map[string]bool // those of them that have run in a Replica
	hasRealPod       bool            // one of them has run in an application's Pod
	lostNode         string          // see SetLostNode
	isDirty          bool            // Dir may have files
}

// New returns a kubelet without Pods. Call Reset and Attach before any other method.
func New(config Config) *Kubelet {
	return &Kubelet{
		Config: config, hostMounts: map[string][]rootfs.Mount{}, used: map[string]bool{}, usedByController: map[string]bool{}, isDirty: true,
	}
}

// Attach begins a run.
func (k *Kubelet) Attach(run Run) { k.run, k.lostNode = run, "" }

// SetLostNode keeps the Pods of a node from seeing any change of the stored objects, even their own deletion.
// The name "" undoes that.
func (k *Kubelet) SetLostNode(name string) { k.lostNode, k.followed = name, 0 }

// Close forgets all Pods. The World must be closed.
func (k *Kubelet) Close() {
	k.killReplicas()
	for _, p := range k.pods {
		p.release()
	}
	k.pods = nil
	k.closeShell()
}

// Reset is like Close, and also removes the volumes. It must precede the start of the World's tracer, which
// copies the mounts.
func (k *Kubelet) Reset() error {
	k.Close()
	k.followed, k.starts, k.shellStarts = 0, 0, 0
	clear(k.used)
	clear(k.usedByController)
	k.hasRealPod = false
	if !k.isDirty {
		return nil
	}
	unix.Unmount(k.Dir, unix.MNT_DETACH) // fails if there is no mount
	if err := errors.Join(os.RemoveAll(k.Dir), os.MkdirAll(k.Dir, 0o755)); err != nil {
		return fmt.Errorf("removing the Pods' files: %w", err)
	}
	// Unlike the private directory, it is sure to allow programs, and it ends with the sandbox.
	if k.CanMount {
		if err := unix.Mount("tmpfs", k.Dir, "tmpfs", rootfs.MountFlags, "mode=0755"); err != nil {
			return fmt.Errorf("mounting a tmpfs for the Pods' files: %w", err)
		}
	}
	k.isDirty = false
	return k.restoreInstalled()
}

// makeDirectory creates a directory below Dir, unless it exists. Each name is one level, whatever it contains.
func (k *Kubelet) makeDirectory(names ...string) (string, error) {
	k.isDirty = true
	root, err := os.OpenRoot(k.Dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	relative := ""
	for _, name := range names {
		relative = filepath.Join(relative, fileNameOf(name))
	}
	return filepath.Join(k.Dir, relative), root.MkdirAll(relative, 0o755)
}

var plainFileName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]*$`)

// fileNameOf returns a valid and distinct file name for each text. The API server does not validate all names:
// a claim's volumeName may be "../..".
func fileNameOf(text string) string {
	if len(text) <= unix.NAME_MAX && plainFileName.MatchString(text) {
		return text
	}
	return fmt.Sprintf("_%x", sha256.Sum256([]byte(text)))
}

// HasPrograms reports whether any Pod can have one.
func (k *Kubelet) HasPrograms() bool { return k.Stub != "" || len(k.Images) > 0 }

// HasPods reports whether any Pod's programs have started, and are not over. Companions do not count.
func (k *Kubelet) HasPods() bool {
	return slices.ContainsFunc(k.pods, func(p *pod) bool { return !p.isCompanion })
}

// RuntimeOf implements controllers.Programs.
func (k *Kubelet) RuntimeOf(stored *unstructured.Unstructured) controllers.Runtime {
	if !k.HasPrograms() || k.IsOwn(stored) {
		return controllers.Simulated
	}
	if slices.ContainsFunc(manifest.ImagesOf(stored), func(name string) bool { return image.Match(k.Images, name) != nil }) {
		return controllers.Images
	}
	hasRun := k.run.Logs[string(stored.GetUID())] != ""
	mustEnd := !k.World.Virtual() // see Start
	if k.Stub == "" || controllers.RunsForever(stored) && (hasRun || mustEnd) {
		return controllers.Simulated
	}
	return controllers.Stub
}

// ImagesIn returns the images that the Pods among objects name: those that run, and the others.
func (k *Kubelet) ImagesIn(objects []*unstructured.Unstructured) (real, simulated []string) {
	for _, o := range objects {
		if !controllers.IsPod(o) {
			continue
		}
		for _, name := range manifest.ImagesOf(o) {
			if image.Match(k.Images, name) != nil {
				real = append(real, name)
			} else {
				simulated = append(simulated, name)
			}
		}
	}
	return real, simulated
}

// UnusedImages returns the names of the Images from which nothing has run since Reset. Clients count only
// if a Pod has had a real container.
func (k *Kubelet) UnusedImages() (names []string) {
	for _, one := range k.Images {
		isUsed := k.installed.images[one.Name] || k.usedByController[one.Name] || k.used[one.Name] && k.hasRealPod
		if !isUsed {
			names = append(names, one.Name)
		}
	}
	return names
}

func (k *Kubelet) find(uid types.UID) *pod {
	if i := slices.IndexFunc(k.pods, func(p *pod) bool { return p.spec.UID == uid }); i >= 0 {
		return k.pods[i]
	}
	return nil
}

// Report implements controllers.Programs.
func (k *Kubelet) Report(uid types.UID) *controllers.Report {
	if p := k.find(uid); p != nil && !p.isSimulatedNow {
		return p.report()
	}
	return nil
}

// Version returns a number that changes with any Report.
func (k *Kubelet) Version() uint64 { return k.version }

// changed follows each change of a Report.
func (k *Kubelet) changed() {
	k.version++
	k.Disturb()
	k.World.Wake()
}

// Disturb makes the probes run at their period again, because their results may change.
func (k *Kubelet) Disturb() { k.changedAt = k.World.Now() }

// stubHeadStart is the time for which a stub runs alone. One that ends within it leaves no process in any
// snapshot, and its effects belong to the write that reports its end.
const stubHeadStart = time.Second

// stubLimit is the time that a stub may take if it must run to its end.
const stubLimit = time.Hour

// Start starts a Pod's programs. In real time, a stub runs alone to its end. The
// error is one of the sandbox: a container that cannot start has that in its status.
func (k *Kubelet) Start(stored *unstructured.Unstructured, address string) error {
	command, limit := "", stubHeadStart
	if k.RuntimeOf(stored) == controllers.Stub {
		command = k.Stub
	}
	if !k.World.Virtual() {
		limit = stubLimit
	}
	return k.start(stored, address, command, limit)
}

// RunStub runs a command in place of a Pod, alone and to its end, and returns its log.
func (k *Kubelet) RunStub(command string, stored *unstructured.Unstructured, address string) (log []byte, err error) {
	if err := k.start(stored, address, command, stubLimit); err != nil {
		return nil, err
	}
	return k.Log(stored, "", false), k.World.Err()
}

// start runs the Pod's images if stub is empty.
func (k *Kubelet) start(stored *unstructured.Unstructured, address, stub string, headStart time.Duration) error {
	p, err := newPod(k, stored, address, stub)
	if err != nil {
		return fmt.Errorf("starting Pod %s/%s: %w", stored.GetNamespace(), stored.GetName(), err)
	}
	k.pods = append(k.pods, p)
	k.World.Go(nil, p.run)
	k.changed()
	if p.stub != nil {
		k.World.Aside(func() { k.World.Await(headStart, func() bool { return p.stub.ends > 0 }) })
	}
	return nil
}

// Sync lets the Pods follow the stored objects, and runs them until they are idle. A task may call it.
func (k *Kubelet) Sync() {
	if len(k.pods) == 0 {
		return
	}
	if version := k.Store.Version(); version != k.followed {
		k.followed = version
		k.follow(k.Store.Objects())
	}
	k.World.SettlePods()
	k.pods = slices.DeleteFunc(k.pods, func(p *pod) bool {
		isOver := p.isOver(p.stored)
		if isOver {
			p.release()
		}
		return isOver
	})
}

func (k *Kubelet) follow(objects []*unstructured.Unstructured) {
	for _, p := range k.pods {
		if k.lostNode != "" && p.spec.Spec.NodeName == k.lostNode {
			continue
		}
		if err := p.follow(p.storedIn(objects), objects); err != nil {
			k.run.Fail(fmt.Errorf("updating Pod %s: %w", p.name(), err))
		}
	}
}

// podWith returns nil if the Pod is gone.
func podWith(uid types.UID, objects []*unstructured.Unstructured) *unstructured.Unstructured {
	for _, o := range objects {
		if controllers.IsPod(o) && o.GetUID() == uid {
			return o
		}
	}
	return nil
}

// HasHiddenState reports whether the stored objects and Run.Logs lack a part of the kubelet's state: a
// running program, an end that is not reported, a file in a lasting volume, or one that a step's client may have left.
func (k *Kubelet) HasHiddenState() bool {
	if !k.isDirty {
		return false
	}
	if k.shell != nil && k.shell.hasRunStep {
		return true
	}
	if slices.ContainsFunc(k.pods, func(p *pod) bool { return !p.isOver(p.storedIn(k.Store.Objects())) }) {
		return true
	}
	files, _ := filepath.Glob(filepath.Join(k.Dir, lastingDir, "*", "*"))
	return len(files) > 0
}

// IsSettled reports whether each Pod has either ended, or is ready and meant to run for ever.
func (k *Kubelet) IsSettled() bool {
	return !slices.ContainsFunc(k.pods, func(p *pod) bool {
		isServing := p.alwaysRestarts() && !p.isTerminating && p.report().IsReady
		return !p.hasStopped && !isServing
	})
}

// BusyUntil returns the time by which each container that is waiting for something will have gone on, or the
// zero time: for the end of its grace period, for its first probe, or for one of its first restarts.
func (k *Kubelet) BusyUntil() (until time.Time) {
	for _, p := range k.pods {
		for _, c := range p.all() {
			if c.busyUntil.After(until) && !c.isOver {
				until = c.busyUntil
			}
		}
	}
	return until
}

// RunningPods returns the names and the containers of the running Pods that have a real container.
func (k *Kubelet) RunningPods() (pods []*protocol.RunningPod) {
	for _, p := range k.pods {
		if containers := p.victims(); containers != nil {
			pods = append(pods, &protocol.RunningPod{Name: p.name(), Containers: containers})
		}
	}
	slices.SortFunc(pods, func(a, b *protocol.RunningPod) int { return cmp.Compare(a.Name, b.Name) })
	return pods
}

// KillContainer sends SIGKILL to a container of any Pod, and reports whether it was running from an image.
func (k *Kubelet) KillContainer(uid types.UID, name string) bool {
	p := k.find(uid)
	if p == nil || name == "" {
		return false
	}
	c := p.container(name)
	if c == nil || c.image == nil || !c.isRunning() || c.instance.process == nil {
		return false
	}
	c.instance.process.Kill()
	return true
}

// ContainerOf returns NAMESPACE/POD/CONTAINER for a process of a Pod, NAMESPACE/POD for a stub, and otherwise "".
func (k *Kubelet) ContainerOf(process *lockstep.Process) string {
	for _, p := range k.pods {
		for _, c := range p.all() {
			switch in := c.instance; {
			case in == nil || in.process != process && !slices.Contains(in.joined, process):
			case c == p.stub:
				return p.name()
			default:
				return p.name() + "/" + c.spec.Name
			}
		}
	}
	return ""
}

// Obstacle explains why a Pod with real containers is not ready, or returns nil.
func (k *Kubelet) Obstacle(uid types.UID) *protocol.Obstacle {
	p := k.find(uid)
	if p == nil || p.stub != nil {
		return nil
	}
	for _, c := range p.all() {
		if obstacle := c.obstacle(); obstacle != nil {
			return obstacle
		}
	}
	return nil
}

// Log returns the output of a container's last instance, or of the one before that. An empty name selects
// the first container. A simulated container has none.
func (k *Kubelet) Log(stored *unstructured.Unstructured, name string, isPrevious bool) []byte {
	if p := k.find(stored.GetUID()); p != nil {
		if c := p.container(name); c != nil {
			return c.log(isPrevious)
		}
		return nil
	}
	uid := string(stored.GetUID())
	digest := cmp.Or(k.run.Logs[uid], k.run.Logs[uid+"/"+cmp.Or(name, firstContainerOf(stored))])
	if digest == "" {
		return nil
	}
	log, _ := k.Store.Blob(digest)
	return log
}

func firstContainerOf(stored *unstructured.Unstructured) string {
	containers, _, _ := unstructured.NestedSlice(stored.Object, "spec", "containers")
	if len(containers) == 0 {
		return ""
	}
	name, _, _ := unstructured.NestedString(containers[0].(map[string]any), "name")
	return name
}
