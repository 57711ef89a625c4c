package sandbox

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"stopgap.dev/sandbox/internal/manifest"
	"stopgap.dev/sandbox/internal/podfiles"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
)

// pods describes the controller's processes, and the containers of the bundle that they stand for.
type pods struct {
	processes   []*protocol.Process
	containers  []podfiles.Container // one for each process; empty containers without a Deployment
	deployments []*ownDeployment     // likewise; nil without one
	namespace   string               // of the first container
	account     string               // in the syntax of Campaign.service_account
	warning     string               // why the bundle's RBAC is not applied
	notRun      []string             // the names of init containers
	files       []imageFile          // of all processes
	certificate map[string][]byte    // of the webhooks, by file name
}

// choosePods finds each process's container in the bundle.
func (s *sandbox) choosePods(processes []*protocol.Process) (err error) {
	s.pods = pods{processes: processes, containers: make([]podfiles.Container, len(processes)), deployments: make([]*ownDeployment, len(processes))}
	if s.pods.files, err = imageFiles(processes); err != nil {
		return err
	}
	idle, accounts := slices.Clone(s.input.Deployments), map[string]bool{}
	for i, p := range processes {
		if len(s.input.Deployments) == 0 && p.GetDeployment() == "" && p.GetContainer() == "" {
			continue
		}
		m, err := deploymentOf(p, s.input.Deployments)
		if err != nil {
			return err
		}
		idle = slices.DeleteFunc(idle, func(other *manifest.Manifest) bool { return other == m })
		s.pods.deployments[i] = &ownDeployment{Manifest: m}
		if at := slices.IndexFunc(s.pods.deployments, func(d *ownDeployment) bool { return d.Manifest == m }); at < i {
			s.pods.deployments[i] = s.pods.deployments[at]
		}
		c := &s.pods.containers[i]
		template, _ := json.Marshal(fieldOf(m.Object.Object, "spec", "template"))
		if err := json.Unmarshal(template, &c.Pod); err != nil {
			return protocol.InputErrorf("%s: %v", m.Origin(), err)
		}
		c.Pod.Name, c.Pod.Namespace = m.Object.GetName(), cmp.Or(m.Object.GetNamespace(), s.namespace)
		c.Pod.Spec.ServiceAccountName = cmp.Or(c.Pod.Spec.ServiceAccountName, c.Pod.Spec.DeprecatedServiceAccount, "default")
		if c.Spec, err = containerOf(p, c.Pod); err != nil {
			return err
		}
		for _, init := range c.Pod.Spec.InitContainers {
			s.pods.notRun = append(s.pods.notRun, init.Name)
		}
		s.pods.namespace = cmp.Or(s.pods.namespace, c.Pod.Namespace)
		s.pods.account = c.Pod.Namespace + "/" + c.Pod.Spec.ServiceAccountName
		accounts[s.pods.account] = true
	}
	if len(accounts) > 1 {
		s.pods.account, s.pods.warning = "none", "RBAC is not tested, because the processes have different ServiceAccounts"
	}
	for _, m := range idle {
		s.input.SkipNotRun(m)
	}
	s.skipWebhooksOf(idle)
	return nil
}

func deploymentOf(p *protocol.Process, all []*manifest.Manifest) (*manifest.Manifest, error) {
	var names []string
	for _, m := range all {
		if name := m.Object.GetName(); name == p.GetDeployment() || p.GetDeployment() == "" && len(all) == 1 {
			return m, nil
		}
		names = append(names, m.Object.GetName())
	}
	if p.GetDeployment() == "" {
		return nil, protocol.InputErrorf("%s: the bundle has several Deployments; set the process's deployment to one of %s", p.Command[0], strings.Join(names, ", "))
	}
	return nil, protocol.InputErrorf("the bundle has no Deployment %s (found: %s)", p.GetDeployment(), cmp.Or(strings.Join(names, ", "), "none"))
}

// containerOf returns the named container, or else kubectl's default one, "manager", or the first
// that is not a proxy.
func containerOf(p *protocol.Process, pod core.PodTemplateSpec) (core.Container, error) {
	wanted := cmp.Or(p.GetContainer(), pod.Annotations["kubectl.kubernetes.io/default-container"], "manager")
	all := pod.Spec.Containers
	at := slices.IndexFunc(all, func(c core.Container) bool { return c.Name == wanted })
	if at < 0 && p.GetContainer() == "" {
		at = slices.IndexFunc(all, func(c core.Container) bool { return len(all) == 1 || !strings.HasSuffix(c.Name, "proxy") })
	}
	if at < 0 {
		return core.Container{}, protocol.InputErrorf("the Deployment %s has no container %s", pod.Name, wanted)
	}
	return all[at], nil
}

// commandLine returns the command and the variables with which a replica, counted from 0, starts. It
// writes the files of the volumes into the controller's home.
func (s *sandbox) commandLine(q *protocol.RunRequest, replica int) ([]string, map[string]string, error) {
	if len(s.pods.processes) == 0 {
		return q.Command, q.Environment, nil
	}
	script := superviseScript
	for i, p := range s.pods.processes {
		c, own := s.pods.containers[i], p.Command
		if i == 0 {
			own = q.Command
		}
		if len(own) > 1 || len(c.Spec.Command) == 0 {
			c.Spec.Command = nil
		} else {
			c.Spec.Command = c.Spec.Command[1:]
		}
		if p.Args != nil {
			c.Spec.Args = nil
		}
		if d := s.pods.deployments[i]; d != nil {
			c.Pod.Name, c.Pod.UID = d.pod(replica)
		}
		c.Overrides = map[string]string{}
		for _, pair := range p.Env {
			name, value, _ := strings.Cut(pair, "=")
			c.Overrides[name] = value
		}
		maps.Copy(c.Overrides, q.Environment)
		arguments, variables, err := c.Prepare(s.snapshots.Objects(), s.volumeRoot(replica, i))
		if err != nil {
			return nil, nil, protocol.InputErrorf("container %s: %v", c.Spec.Name, err)
		}
		if directory := s.pods.workingDir(i); directory != "" {
			if own, err = inDirectory(directory, own); err != nil {
				return nil, nil, err
			}
		}
		command := slices.Concat(own, arguments, p.Args.GetWords(), p.ExtraArgs)
		if len(s.pods.processes) == 1 {
			return command, variables, nil
		}
		words := []string{}
		for name, value := range variables {
			if _, isShared := q.Environment[name]; !isShared {
				words = append(words, name+"="+value)
			}
		}
		script += fmt.Sprintf(processScript, shellWords(append(words, command...)), i+1)
	}
	return []string{"sh", "-c", script + "wait"}, q.Environment, nil
}

// initNote returns a clause about the init containers, which starts with "; ", or "".
func (p *pods) initNote() string {
	if len(p.notRun) == 0 {
		return ""
	}
	return "; the sandbox does not run its init container " + strings.Join(p.notRun, " or ")
}

// workingDir returns "" for the current directory.
func (p *pods) workingDir(process int) string {
	return cmp.Or(p.processes[process].GetWorkingDir(), p.containers[process].Spec.WorkingDir)
}

// inDirectory returns a command that runs another one in a directory. The files that it names remain
// those of the current one.
func inDirectory(directory string, command []string) ([]string, error) {
	program, err := process.FindExecutable(command[0])
	if err != nil {
		return nil, notStarted(command[0], err)
	}
	command = append([]string{program}, command[1:]...)
	for i, word := range command {
		if about, err := os.Stat(word); err == nil && about.Mode().IsRegular() {
			command[i], _ = filepath.Abs(word)
		}
	}
	return append([]string{"sh", "-c", `cd "$0" && exec "$@"`, directory}, command...), nil
}

// Several processes run under one shell. It forwards SIGTERM, and otherwise exits with the first of
// them, upon which the sandbox kills and restarts all.
const (
	superviseScript = "trap 'exit 1' USR1; trap 'trap \"\" TERM USR1; kill 0; wait; exit' TERM\n"
	processScript   = "(trap : TERM; env %s; echo \"process %d exited with code $?\"; kill -USR1 $$) &\n"
)

func shellWords(words []string) string {
	for i, word := range words {
		words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	return strings.Join(words, " ")
}
