package kubelet

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/rootfs"
)

// The stubs, the dependency and the clients without an image are shell commands. They share one container, because
// they work together: dependency-dump may connect to a socket that the dependency has created in /tmp. Like the
// container of a controller without an image, it consists of parts of the host. Each run gets a new container.

// ShellSpec describes the container of the shell commands. No field may come from an object in the cluster.
type ShellSpec struct {
	Commands []string       // the container gets the programs and paths that these commands name
	Mounts   []rootfs.Mount // further files; each source must exist when the first command starts
}

type shellContainer struct {
	mounts    *os.File // nil on a machine that denies mounts
	directory string   // the working directory
	variables []string // NAME=VALUE

	hasRunStep bool // see Kubelet.RunStep
}

// StartShell starts `sh -c command` in the container of the shell commands. program has the role, the added variables
// and the streams. It fails if the container cannot be created, and as lockstep.World.Start does.
func (k *Kubelet) StartShell(command string, program lockstep.Program) (*lockstep.Process, error) {
	if err := k.useShell(&program, command); err != nil {
		return nil, err
	}
	program.Seed = k.Seed()
	return k.World.Start(program)
}

// RunShell is like StartShell, but runs the command to its end; see lockstep.World.Run.
func (k *Kubelet) RunShell(command string, program lockstep.Program) (output []byte, exitCode int, err error) {
	if err := k.useShell(&program, command); err != nil {
		return nil, -1, err
	}
	program.Seed = k.Seed()
	return k.World.Run(program)
}

// useShell makes a program run command in the container, which it creates on first use.
func (k *Kubelet) useShell(program *lockstep.Program, command string) (err error) {
	if k.shell == nil {
		if k.shell, err = k.createShell(); err != nil {
			return fmt.Errorf("creating the container of the stubs: %w", err)
		}
	}
	program.Command = []string{"sh", "-c", command}
	program.Mounts, program.Directory = k.shell.mounts, k.shell.directory
	program.Environment = slices.Concat(program.Environment, k.shell.variables)
	return nil
}

func (k *Kubelet) createShell() (*shellContainer, error) {
	k.shellStarts++
	dir, err := k.makeDirectory("shell", strconv.Itoa(k.shellStarts))
	if err != nil {
		return nil, err
	}
	if !k.CanMount {
		variables, err := makeTemporary(filepath.Join(dir, "tmp"))
		if err != nil {
			return nil, err
		}
		return &shellContainer{variables: variables}, nil
	}
	project, projectErr := unix.Getwd()
	pods, podsErr := k.makeDirectory("pods") // for $POD_ROOT and the other files of the Pod stub
	clients, clientsErr := k.makeClientDirectory()
	if err := errors.Join(projectErr, podsErr, clientsErr); err != nil {
		return nil, err
	}
	host := rootfs.HostProgram{Project: project, Words: k.Shell.Commands, Homes: k.Homes}
	added := append(slices.Clone(k.Shell.Mounts), rootfs.Shared(pods), rootfs.Shared(clients))
	mounts, err := rootfs.New(rootfs.Spec{
		Dir: dir, Project: project, WorkingDirectory: project,
		Mounts: slices.Concat(outsideWritable(host.Mounts(), added), added),
	})
	if err != nil {
		return nil, err
	}
	return &shellContainer{mounts: mounts, directory: project, variables: []string{"TMPDIR=/tmp"}}, nil
}

func (k *Kubelet) closeShell() {
	if k.shell != nil && k.shell.mounts != nil {
		k.shell.mounts.Close()
	}
	k.shell = nil
}
