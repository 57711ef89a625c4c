// Package deployment lets the controller's processes stand in for the containers of the bundle's
// Deployments. It creates the Pod objects that they take for their own, and describes those Pods to the
// kubelet. Nothing here is safe for concurrent use.
package deployment

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/node/image"
	"stopgap.dev/sandbox/internal/node/podfiles"
	"stopgap.dev/sandbox/internal/node/rootfs"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/manifest"
)

// Pods describes the controller's processes, and the containers of the bundle that they stand for.
type Pods struct {
	Namespace string               // of the first container; empty without one
	Account   string               // in the syntax of Campaign.service_account
	Warning   string               // why the bundle's RBAC is not applied
	Idle      []*manifest.Manifest // the Deployments for which no process runs

	containers []*container // never empty

	skippedInit, skippedSidecars []string // the names of the containers that do not run

	certificate map[string][]byte
	invalid     []string
}

// container is one process of the controller.
type container struct {
	podfiles.Container // empty without a Deployment
	process            *protocol.Process
	files              []rootfs.Mount
	deployment         *ownDeployment // may be nil
}

// Choose finds the container of each process of a campaign in the bundle. All errors are input errors.
func Choose(campaign *protocol.Campaign, input *manifest.Input, images []*protocol.FetchedImage) (*Pods, error) {
	p := &Pods{Idle: slices.Clone(input.Deployments)}
	accounts := map[string]bool{}
	for _, process := range campaign.GetProcesses() {
		files, err := filesOf(process)
		if err != nil {
			return nil, err
		}
		c := &container{process: process, files: files}
		namesContainer := process.GetDeployment() != "" || process.GetContainer() != ""
		if len(input.Deployments) > 0 || namesContainer {
			if err := p.assign(c, input.Deployments, campaign.GetNamespace()); err != nil {
				return nil, err
			}
			p.Namespace = cmp.Or(p.Namespace, c.Pod.Namespace)
			p.Account = c.Pod.Namespace + "/" + c.Pod.Spec.ServiceAccountName
			accounts[p.Account] = true
		}
		p.containers = append(p.containers, c)
	}
	if len(p.containers) == 0 { // each request names a command
		p.containers = []*container{{}}
	}
	if !slices.ContainsFunc(p.containers, (*container).isMain) {
		return nil, protocol.InputErrorf("each process stands for an init container; add one for the controller")
	}
	p.skippedInit = p.skippedAmong(images, func(pod core.PodSpec) []core.Container { return pod.InitContainers })
	p.skippedSidecars = p.skippedAmong(images, func(pod core.PodSpec) []core.Container { return pod.Containers })
	if len(accounts) > 1 {
		p.Account = "none"
		p.Warning = "RBAC is not tested, because the processes have different ServiceAccounts"
	}
	return p, nil
}

// assign gives a process its Deployment and container. namespace is that of a Deployment that names none.
func (p *Pods) assign(c *container, deployments []*manifest.Manifest, namespace string) error {
	m, err := deploymentOf(c.process, deployments)
	if err != nil {
		return err
	}
	p.Idle = slices.DeleteFunc(p.Idle, func(other *manifest.Manifest) bool { return other == m })
	c.deployment = p.ownDeploymentFor(m)
	if c.Pod, err = templateOf(m, namespace); err != nil {
		return err
	}
	c.Spec, err = containerOf(c.process, c.Pod)
	return err
}

func (c *container) isMain() bool {
	return !slices.ContainsFunc(c.Pod.Spec.InitContainers, func(init core.Container) bool { return init.Name == c.Spec.Name })
}

// skippedAmong returns the names of the selected containers that have neither a process nor an image.
func (p *Pods) skippedAmong(images []*protocol.FetchedImage, selected func(core.PodSpec) []core.Container) (names []string) {
	for _, c := range p.containers {
		for _, spec := range selected(c.Pod.Spec) {
			runsIt := func(other *container) bool { return other.deployment == c.deployment && other.Spec.Name == spec.Name }
			runs := slices.ContainsFunc(p.containers, runsIt) || image.Match(images, spec.Image) != nil
			if !runs && !slices.Contains(names, spec.Name) {
				names = append(names, spec.Name)
			}
		}
	}
	return names
}

// SkippedContainers describes, for the report, the containers of the controller's Pods that do not run.
func (p *Pods) SkippedContainers() (all []*protocol.MissingFeature) {
	for _, name := range slices.Concat(p.skippedInit, p.skippedSidecars) {
		all = append(all, &protocol.MissingFeature{Name: "the controller's container " + name, Remedy: "add it to `images` or `processes`"})
	}
	return all
}

func deploymentOf(p *protocol.Process, all []*manifest.Manifest) (*manifest.Manifest, error) {
	wanted := p.GetDeployment()
	if wanted == "" && len(all) == 1 {
		return all[0], nil
	}
	var names []string
	for _, m := range all {
		if m.Object.GetName() == wanted {
			return m, nil
		}
		names = append(names, m.Object.GetName())
	}
	found := strings.Join(names, ", ")
	if wanted == "" {
		return nil, protocol.InputErrorf("%s: the bundle has several Deployments; set the process's deployment to one of %s", p.Command[0], found)
	}
	return nil, protocol.InputErrorf("the bundle has no Deployment %s (found: %s)", wanted, cmp.Or(found, "none"))
}

// templateOf returns the Pod of a Deployment, with its name, namespace and account.
func templateOf(m *manifest.Manifest, namespace string) (pod core.PodTemplateSpec, err error) {
	template, _, _ := unstructured.NestedFieldNoCopy(m.Object.Object, "spec", "template")
	text, _ := json.Marshal(template)
	if err := json.Unmarshal(text, &pod); err != nil {
		return pod, protocol.InputErrorf("%s: %v", m.Origin(), err)
	}
	pod.Name = m.Object.GetName()
	pod.Namespace = cmp.Or(m.Object.GetNamespace(), namespace)
	pod.Spec.ServiceAccountName = cmp.Or(pod.Spec.ServiceAccountName, pod.Spec.DeprecatedServiceAccount, "default")
	return pod, nil
}

// containerOf returns the named container, or else kubectl's default one, "manager", or the first
// that is not a proxy.
func containerOf(p *protocol.Process, pod core.PodTemplateSpec) (core.Container, error) {
	wanted := cmp.Or(p.GetContainer(), pod.Annotations["kubectl.kubernetes.io/default-container"], "manager")
	all := pod.Spec.Containers
	if p.GetContainer() != "" {
		all = slices.Concat(all, pod.Spec.InitContainers)
	}
	at := slices.IndexFunc(all, func(c core.Container) bool { return c.Name == wanted })
	if at < 0 && p.GetContainer() == "" {
		at = slices.IndexFunc(all, func(c core.Container) bool { return len(all) == 1 || !strings.HasSuffix(c.Name, "proxy") })
	}
	if at < 0 {
		return core.Container{}, protocol.InputErrorf("the Deployment %s has no container %s", pod.Name, wanted)
	}
	return all[at], nil
}

// InitNote returns a clause about the simulated init containers, or "" if there are none.
func (p *Pods) InitNote() string {
	if len(p.skippedInit) == 0 {
		return ""
	}
	return "the sandbox does not run its init container " + strings.Join(p.skippedInit, " or ") + ", which needs an entry in `images` or `processes`"
}
