package kubelet

import (
	"cmp"
	"net/netip"
	"os"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/image"
	"stopgap.dev/sandbox/internal/node/podnet"
)

// pod is a Pod whose programs have started.
type pod struct {
	kubelet *Kubelet
	stored  *unstructured.Unstructured // as of the last Sync; nil if it is gone
	spec    *core.Pod                  // the last version that was stored
	address string
	id      string // names its directory
	dir     string
	replica *Replica     // nil unless it is one of the controller's
	link    *podnet.Link // nil for a stub and for the controller
	volumes map[string]*volume
	tokens  map[string]string // by audience

	// These are for a Pod of the controller.
	scratch     *scratch
	initialized uint32 // the length of the part of init that is done

	init, main  []*container
	stub        *container // if not nil, the only one of main, and init is empty
	stubCommand string

	isCompanion    bool
	isInitialized  bool
	isTerminating  bool
	hasStopped     bool
	isSimulatedNow bool // its stub has exited with 0, and left it running
}

func typed(stored *unstructured.Unstructured) (*core.Pod, error) {
	spec := &core.Pod{}
	return spec, runtime.DefaultUnstructuredConverter.FromUnstructured(stored.Object, spec)
}

func newPod(k *Kubelet, stored *unstructured.Unstructured, address, stub string) (p *pod, err error) {
	p = &pod{kubelet: k, stored: stored, id: string(stored.GetUID()), address: address, volumes: map[string]*volume{}}
	if p.spec, err = typed(stored); err != nil {
		return nil, err
	}
	if p.dir, err = k.makeDirectory("pods", p.id); err != nil {
		return nil, err
	}
	if stub != "" {
		p.stub, p.stubCommand = newStub(p), stub
		p.main = []*container{p.stub}
		return p, nil
	}
	for _, spec := range p.spec.Spec.InitContainers {
		p.init = append(p.init, newContainer(p, spec, image.Match(k.Images, spec.Image)))
	}
	for _, spec := range p.spec.Spec.Containers {
		p.main = append(p.main, newContainer(p, spec, image.Match(k.Images, spec.Image)))
	}
	p.link, err = k.Node.AddPod(netip.MustParseAddr(address), p.hostname())
	return p, err
}

func (p *pod) name() string { return p.spec.Namespace + "/" + p.spec.Name }

// network returns the namespaces of the Pod's containers.
func (p *pod) network() *isolate.Network {
	if p.replica != nil {
		return p.replica.spec.Network
	}
	return p.link.Network
}

func (p *pod) hostname() string {
	if p.replica != nil {
		return p.network().Hostname()
	}
	const labelBytesMax = 63
	name := cmp.Or(p.spec.Spec.Hostname, p.spec.Name)
	return name[:min(len(name), labelBytesMax)]
}

func (p *pod) all() []*container { return slices.Concat(p.init, p.main) }

func (p *pod) alwaysRestarts() bool {
	return cmp.Or(p.spec.Spec.RestartPolicy, core.RestartPolicyAlways) == core.RestartPolicyAlways
}

// container returns nil if there is none of that name. An empty name selects the first.
func (p *pod) container(name string) *container {
	if name == "" || p.stub != nil {
		return p.main[0]
	}
	for _, c := range p.all() {
		if c.spec.Name == name {
			return c
		}
	}
	return nil
}

// victims returns the value of protocol.RunningPod.containers, or nil for a Pod that no fault hits.
func (p *pod) victims() (names []string) {
	if !p.alwaysRestarts() || p.isTerminating {
		return nil
	}
	for _, c := range p.all() {
		if c.image != nil && c.isRunning() && c.runsForever() {
			names = append(names, c.spec.Name)
		}
	}
	return names
}

// run is the Pod's task.
func (p *pod) run() {
	world := p.kubelet.World
	// A container may look up its own name at once.
	world.WaitFor(lockstep.Never, func() bool { return p.spec.Status.PodIP != "" || p.isTerminating })
	if p.isInitialized = p.initialize(); p.isInitialized {
		for _, c := range p.main {
			c.start()
		}
		p.kubelet.changed()
	}
	for _, c := range p.main {
		c.awaitEnd()
	}
	for _, c := range slices.Backward(p.init) { // the sidecars
		c.stopWithin(p.gracePeriod())
		c.awaitEnd()
	}
	p.hasStopped = true
	p.kubelet.changed()
}

// initialize runs the init containers in turn, and reports whether the others may start.
func (p *pod) initialize() bool {
	for _, c := range p.init {
		if p.isTerminating {
			return false
		}
		c.start()
		p.kubelet.World.WaitFor(lockstep.Never, func() bool { return c.isOver || p.isTerminating || c.isSidecar() && c.hasStarted() })
		if !c.isSidecar() && !c.hasSucceeded() {
			if !p.isTerminating {
				return false
			}
			c.awaitEnd()
		}
	}
	return !p.isTerminating
}

func (p *pod) gracePeriod() time.Duration {
	seconds := cmp.Or(p.spec.DeletionGracePeriodSeconds, p.spec.Spec.TerminationGracePeriodSeconds, new(int64(core.DefaultTerminationGracePeriodSeconds)))
	return time.Duration(*seconds) * time.Second
}

// follow takes the Pod's current version, which is nil if it is gone.
func (p *pod) follow(stored *unstructured.Unstructured, objects []*unstructured.Unstructured) (err error) {
	if stored != nil && stored != p.stored {
		if p.spec, err = typed(stored); err != nil {
			return err
		}
	}
	p.stored = stored
	switch {
	case stored == nil, p.spec.Status.Phase == core.PodFailed && !p.hasStopped:
		p.terminate(0)
	case stored.GetDeletionTimestamp() != nil:
		p.terminate(p.gracePeriod())
	default:
		p.followImages()
		return p.updateVolumes(objects)
	}
	return nil
}

// terminate stops the containers within a grace period. The sidecars follow the others, unless there is none.
func (p *pod) terminate(grace time.Duration) {
	p.isTerminating = true
	for _, c := range p.all() {
		if !c.isSidecar() || grace == 0 {
			c.stopWithin(grace)
		}
	}
}

// followImages restarts each real container whose image has been changed in place.
func (p *pod) followImages() {
	for i, c := range p.main {
		name := p.spec.Spec.Containers[i].Image
		if c.spec.Image == name || p.stub != nil {
			continue
		}
		c.spec.Image = name
		c.image = image.Match(p.kubelet.Images, name)
		if c.instance != nil {
			c.instance.mustRestart = true
		}
		p.kubelet.changed()
	}
}

// isOver reports whether the kubelet can forget the Pod, given its current version, which may be nil.
func (p *pod) isOver(stored *unstructured.Unstructured) bool {
	if !p.hasStopped || stored == nil || p.isSimulatedNow {
		return p.hasStopped
	}
	phase, _, _ := unstructured.NestedString(stored.Object, "status", "phase")
	return phase == string(core.PodSucceeded) || phase == string(core.PodFailed)
}

// release frees what the Pod holds. Its processes must be gone.
func (p *pod) release() {
	for _, c := range p.all() {
		if c.instance != nil {
			c.instance.release()
		}
	}
	if p.link != nil {
		p.link.Close()
		p.link = nil
	}
	os.RemoveAll(p.dir)
}

func (p *pod) report() *controllers.Report {
	report := &controllers.Report{Phase: p.phase(), Address: p.address, IsInitialized: p.isInitialized, IsReady: true, HasStopped: p.hasStopped}
	for _, c := range p.init {
		status := c.status()
		status.Ready = status.Ready || !c.isSidecar() && c.hasSucceeded()
		report.InitContainers = append(report.InitContainers, status)
		report.IsReady = report.IsReady && status.Ready
	}
	for _, c := range p.main {
		status := c.status()
		report.Containers = append(report.Containers, status)
		report.IsReady = report.IsReady && status.Ready
	}
	if p.stub != nil {
		p.describeStub(report)
	}
	return report
}

func (p *pod) phase() core.PodPhase {
	hasFailed := func(c *container) bool { return !c.hasSucceeded() }
	switch {
	case p.hasStopped && slices.ContainsFunc(p.main, hasFailed):
		return core.PodFailed
	case p.hasStopped:
		return core.PodSucceeded
	case p.isInitialized || p.stub != nil:
		return core.PodRunning
	}
	return core.PodPending
}
