package deployment

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/node/rootfs"
	"stopgap.dev/sandbox/internal/protocol"
)

// defaultContainer is the name of the container of a process without a Deployment.
const defaultContainer = "controller"

// Start holds the settings of one start of the controller.
type Start struct {
	Replica   int               // counted from 0
	Command   []string          // replaces that of the first process
	Variables map[string]string // for all processes
	Namespace string            // of a process without a Deployment

	Replacements uint32           // as Snapshot.pod_replacements
	Previous     *kubelet.Replica // as in kubelet.ReplicaSpec
}

// Replica returns the Pods and the certificate of a replica. The caller fills in the other fields. An empty
// command is an input error.
func (p *Pods) Replica(start Start) (kubelet.ReplicaSpec, error) {
	spec := kubelet.ReplicaSpec{Certificate: p.certificate, Invalid: p.invalid, Previous: start.Previous}
	var deployments []*ownDeployment // one for each of spec.Pods
	for i, c := range p.containers {
		if !slices.Contains(deployments, c.deployment) {
			pod, err := c.podFor(start)
			if err != nil {
				return spec, err
			}
			deployments = append(deployments, c.deployment)
			spec.Pods = append(spec.Pods, kubelet.ControllerPod{Pod: pod})
		}
		process := c.processFor(start, i+1)
		if len(process.Command) == 0 {
			return spec, protocol.InputErrorf("the command is empty")
		}
		own := &spec.Pods[slices.Index(deployments, c.deployment)]
		own.Processes = append(own.Processes, process)
	}
	return spec, nil
}

func (c *container) processFor(start Start, number int) *kubelet.Process {
	p := &kubelet.Process{
		Number:           number,
		Container:        c.Spec.Name,
		Command:          c.process.GetCommand(),
		Args:             c.process.GetArgs(),
		ExtraArgs:        c.process.GetExtraArgs(),
		Variables:        map[string]string{},
		WorkingDirectory: c.process.GetWorkingDir(),
		Files:            c.files,
	}
	if c.deployment == nil {
		p.Container = defaultContainer
	}
	if number == 1 {
		p.Command = start.Command
	}
	for _, pair := range c.process.GetEnv() {
		name, value, _ := strings.Cut(pair, "=")
		p.Variables[name] = value
	}
	maps.Copy(p.Variables, start.Variables)
	return p
}

// podFor completes the template from the stored Pod, which has a node and a StatefulSet's claims.
func (c *container) podFor(start Start) (*core.Pod, error) {
	pod, d := &core.Pod{ObjectMeta: c.Pod.ObjectMeta, Spec: c.Pod.Spec}, c.deployment
	if d == nil {
		pod.Namespace = start.Namespace
		pod.Spec = core.PodSpec{Containers: []core.Container{{Name: defaultContainer}}, EnableServiceLinks: new(false)}
		return pod, nil
	}
	pod.Spec.RestartPolicy = core.RestartPolicyAlways // the API server may have rejected the template
	if start.Replica < len(d.pods) {
		var stored core.Pod
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(d.pods[start.Replica].Object, &stored); err != nil {
			return nil, fmt.Errorf("reading the controller's Pod %s: %w", d.pods[start.Replica].GetName(), err)
		}
		pod.ObjectMeta = stored.ObjectMeta
		pod.Spec.NodeName, pod.Spec.Volumes = stored.Spec.NodeName, stored.Spec.Volumes
	}
	own := d.pod(start.Replica, start.Replacements)
	pod.Name, pod.UID = own.name, own.uid
	return pod, nil
}

// filesOf parses the entries of protocol.Process.Files: PATH[:ABSOLUTE_PATH][:rw].
func filesOf(process *protocol.Process) (mounts []rootfs.Mount, err error) {
	for _, entry := range process.GetFiles() {
		paths, isWritable := strings.CutSuffix(entry, ":rw")
		source, target, hasTarget := strings.Cut(paths, ":")
		m := rootfs.Mount{Kind: rootfs.ReadOnly}
		if m.Target, err = filepath.Abs(source); err != nil {
			return nil, err
		}
		if m.Source, err = filepath.EvalSymlinks(m.Target); err != nil {
			return nil, protocol.InputErrorf("files: %s: %v", entry, cmp.Or(errors.Unwrap(err), err))
		}
		if hasTarget {
			m.Target, m.Kind = filepath.Clean(target), rootfs.Merged
		}
		if isWritable {
			m.Kind = rootfs.Writable
		}
		if m.Target == "/" {
			return nil, protocol.InputErrorf("files: %s: cannot replace the root; name directories within it", entry)
		}
		mounts = append(mounts, m)
	}
	return mounts, nil
}

// HostFiles returns the `files` of all processes for the stubs, which use the paths of the host. For example, with
// "state:/data:rw" the controller writes /data/ledger, and dependency-dump reads state/ledger. The result omits the
// read-only files that have another path in the container, because those stand for the controller's image.
func (p *Pods) HostFiles() (mounts []rootfs.Mount) {
	for _, c := range p.containers {
		for _, m := range c.files {
			if m.Kind == rootfs.Merged {
				continue
			}
			if resolved, _ := filepath.EvalSymlinks(m.Target); resolved != m.Source {
				m.Target = m.Source
			}
			mounts = append(mounts, m)
		}
	}
	return mounts
}

// UseCertificate puts the files of a certificate, by name, into the mounted Secrets that are missing or
// empty, or that have one of the invalid certificates.
func (p *Pods) UseCertificate(files map[string][]byte, invalid []string) {
	p.certificate, p.invalid = files, invalid
}

// Mounts reports whether one of the controller's Pods has a volume for an object.
func (p *Pods) Mounts(kind, namespace, name string) bool {
	return slices.ContainsFunc(p.containers, func(c *container) bool { return c.Mounts(kind, namespace, name) })
}
