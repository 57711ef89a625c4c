package kubelet

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	securejoin "github.com/cyphar/filepath-securejoin"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/rootfs"
	"stopgap.dev/sandbox/internal/protocol"
)

const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// containerSpec describes a container of a Pod, or a client.
type containerSpec struct {
	image     *protocol.FetchedImage // nil for a program of the host
	dir       string                 // a new one
	mounts    []rootfs.Mount
	defaults  map[string]map[string][]byte // as in rootfs.Spec
	variables map[string]string

	// These replace the image's, unless they are empty.
	workingDirectory string
	user, group      *int64

	hostname string
	hosts    string // its own lines of /etc/hosts
	resolver string // the text of /etc/resolv.conf
	api      netip.AddrPort

	// These are for a program of the host.
	process    *Process
	kubeconfig []byte
}

// createContainer gives a program its root, user and variables. Close its Mounts afterwards, unless that is nil.
func (k *Kubelet) createContainer(program *lockstep.Program, spec containerSpec) (err error) {
	if spec.image == nil && !k.CanMount {
		return runUnconfined(program, spec)
	}
	root := rootfs.Spec{Dir: spec.dir, Defaults: spec.defaults}
	useRoot := k.useImage
	if spec.image == nil {
		useRoot = k.useHost
	}
	if err := useRoot(program, &root, spec); err != nil {
		return err
	}
	files := map[string][]byte{
		"hostname":    []byte(spec.hostname + "\n"),
		"hosts":       []byte("127.0.0.1\tlocalhost\n::1\tlocalhost\n" + spec.hosts),
		"resolv.conf": []byte(spec.resolver),
	}
	if err := writeFiles(spec.dir, files); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		root.Mounts = append(root.Mounts, rootfs.Mount{Source: filepath.Join(spec.dir, name), Target: "/etc/" + name})
	}
	root.Mounts = append(root.Mounts, spec.mounts...)
	root.WorkingDirectory = program.Directory
	program.Environment = append(program.Environment, serviceVariables(spec.api)...)
	for name, value := range spec.variables {
		program.Environment = append(program.Environment, name+"="+value)
	}
	program.Mounts, err = rootfs.New(root)
	return err
}

func writeFiles(dir string, files map[string][]byte) error {
	err := os.MkdirAll(dir, 0o755)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), files[name], 0o644))
	}
	return err
}

// useImage makes the container's image its root.
func (k *Kubelet) useImage(program *lockstep.Program, root *rootfs.Spec, spec containerSpec) error {
	k.used[spec.image.Name] = true
	account, err := accountOf(spec)
	if err != nil {
		return err
	}
	root.Image = spec.image.Root
	program.Container = &lockstep.Container{User: account.user, Group: account.group}
	program.Directory = cmp.Or(spec.workingDirectory, spec.image.WorkingDirectory, "/")
	program.Environment = append([]string{"PATH=" + defaultPath, "HOME=" + account.home, "HOSTNAME=" + spec.hostname}, spec.image.Environment...)
	return nil
}

type account struct {
	user, group uint32
	home        string
}

// accountOf resolves the container's user and group with the image's /etc/passwd and /etc/group.
func accountOf(spec containerSpec) (found account, err error) {
	user, group, _ := strings.Cut(spec.image.User, ":")
	if spec.user != nil {
		user, group = fmt.Sprint(*spec.user), ""
	}
	if spec.group != nil {
		group = fmt.Sprint(*spec.group)
	}
	const groupField, homeField = 3, 5
	found.home = "/"
	id, entry, err := lookUp(spec.image.Root, "/etc/passwd", cmp.Or(user, "0"))
	if err != nil {
		return found, err
	}
	found.user = id
	if len(entry) > homeField {
		found.home = entry[homeField]
		group = cmp.Or(group, entry[groupField])
	}
	found.group, _, err = lookUp(spec.image.Root, "/etc/group", cmp.Or(group, "0"))
	return found, err
}

// lookUp returns the ID of a name or a number, and the fields of its entry. A number needs none.
func lookUp(root, file, wanted string) (id uint32, entry []string, err error) {
	const nameField, idField = 0, 2
	path, err := securejoin.SecureJoin(root, file)
	if err != nil {
		return 0, nil, err
	}
	text, _ := os.ReadFile(path) // an image need not have it
	for line := range strings.Lines(string(text)) {
		fields := strings.Split(strings.TrimSpace(line), ":")
		if len(fields) > idField && (fields[nameField] == wanted || fields[idField] == wanted) {
			entry, wanted = fields, fields[idField]
			break
		}
	}
	number, err := strconv.ParseUint(wanted, 10, 32)
	if err != nil {
		return 0, nil, fmt.Errorf("the image's %s has no entry for %s", file, wanted)
	}
	return uint32(number), entry, nil
}
