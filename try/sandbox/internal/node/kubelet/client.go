package kubelet

import (
	"cmp"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/node/image"
	"stopgap.dev/sandbox/internal/node/podnet"
	"stopgap.dev/sandbox/internal/node/rootfs"
	"stopgap.dev/sandbox/internal/protocol"
)

// clientLimit is the virtual time that a client may take.
const clientLimit = 5 * time.Minute

// A client from an image is in no Pod, so the controller and the oracles see nothing of it.
var clientAddress = netip.MustParseAddr("10.0.0.10")

const clientDirectory = "/stopgap"

// makeClientDirectory returns the path of $CLIENT_DIR.
func (k *Kubelet) makeClientDirectory() (string, error) {
	return k.makeDirectory(lastingDir, "clients")
}

// CheckClient returns an input error if a client names an image that is not among Images.
func (k *Kubelet) CheckClient(key string, client *protocol.Client) error {
	if client.GetImage() != "" && image.Match(k.Images, client.GetImage()) == nil {
		return protocol.InputErrorf("%s: the image %s is not among `images`", key, client.GetImage())
	}
	return nil
}

// RunStep is runClient for a step of the workload. Later clients may need any file that a step leaves in the
// container of the shell commands, so that container then counts for HasHiddenState.
func (k *Kubelet) RunStep(client *protocol.Client, namespace string) (failure string, err error) {
	failure, err = k.runClient("client", client, namespace)
	if err == nil && client.GetImage() == "" {
		k.shell.hasRunStep = true
	}
	return failure, err
}

// Verify is runClient for the check at a convergence point.
func (k *Kubelet) Verify(client *protocol.Client, namespace string) (failure string, err error) {
	return k.runClient("verify", client, namespace)
}

// runClient runs a client to its end, while the controller is stopped. name prefixes its lines in the log.
// It resolves names as a Pod in the namespace does. The result is "" if it succeeds, and otherwise its last
// line of output, or else its exit code.
func (k *Kubelet) runClient(name string, client *protocol.Client, namespace string) (failure string, err error) {
	shared, err := k.makeClientDirectory()
	if err != nil {
		return "", err
	}
	output := k.prefixed("[" + name + "] ")
	program := lockstep.Program{
		Role: lockstep.Pod, IsClient: true, Command: []string{"sh", "-c", client.GetCommand()}, Seed: k.Seed(), Stdout: output,
		Environment: append(slices.Clone(k.HostEnvironment), "CLIENT_DIR="+shared),
	}
	if client.GetImage() != "" {
		release, err := k.confine(&program, image.Match(k.Images, client.GetImage()), shared, namespace)
		if err != nil {
			return "", protocol.InputErrorf("cannot start %s in the image %s: %v", name, client.GetImage(), err)
		}
		defer release()
	} else if err := k.useShell(&program, client.GetCommand()); err != nil {
		return "", err
	}
	var running []string
	for _, pod := range k.RunningPods() {
		running = append(running, pod.Name)
	}
	program.Environment = append(program.Environment, "RUNNING_PODS="+strings.Join(running, " "))
	p, err := k.World.Start(program)
	if err != nil {
		return "", fmt.Errorf("starting %s: %w", name, err)
	}
	hasExited := false
	k.World.Aside(func() {
		hasExited = k.World.Await(clientLimit, p.Exited)
		p.Kill()
		k.World.SettlePods() // servers see its connections close
	})
	last := append([]string{""}, output.Lines(1)...)
	switch {
	case k.World.Err() != nil:
		return "", k.World.Err()
	case !hasExited:
		return fmt.Sprintf("it did not end within %v of virtual time, after this output: %s", clientLimit, cmp.Or(last[len(last)-1], "(none)")), nil
	case p.ExitCode() != 0:
		return cmp.Or(last[len(last)-1], fmt.Sprint("exit code ", p.ExitCode())), nil
	}
	return "", nil
}

// confine makes a client's program run in an image.
func (k *Kubelet) confine(program *lockstep.Program, from *protocol.FetchedImage, shared, namespace string) (release func(), err error) {
	k.starts++
	dir, err := k.makeDirectory("clients", strconv.Itoa(k.starts))
	if err != nil {
		return nil, err
	}
	const hostname = "client"
	err = k.createContainer(program, containerSpec{
		image: from, dir: dir, mounts: []rootfs.Mount{{Source: shared, Target: clientDirectory}},
		hostname: hostname, hosts: clientAddress.String() + "\t" + hostname + "\n",
		resolver: application.PodResolvConf(namespace), api: podnet.API,
	})
	if err != nil {
		return nil, err
	}
	link, err := k.Node.AddPod(clientAddress, hostname)
	if err != nil {
		program.Mounts.Close()
		return nil, err
	}
	program.Environment = append(program.Environment, "CLIENT_DIR="+clientDirectory)
	program.Network = link.Network
	return func() {
		program.Mounts.Close()
		link.Close()
		os.RemoveAll(dir)
	}, nil
}
