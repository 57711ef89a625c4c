// Package rootfs builds the file system of a container: a writable layer over its image or over parts of the
// host, its volumes and a few devices. The result is a mount namespace in which nothing else of the host is left.
//
// See: https://github.com/opencontainers/runtime-spec/blob/main/config-linux.md#default-filesystems
package rootfs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	securejoin "github.com/cyphar/filepath-securejoin"
	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/isolate"
)

// MountFlags are for each file system that a container can write. Without MS_NOATIME, whether a read
// updates a file's access time would depend on the ticks of the real clock.
const MountFlags = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOATIME

// Kind decides how a Mount appears, and where writes to it go.
type Kind int

const (
	// Writable passes writes to the source.
	Writable Kind = iota
	// ReadOnlyVolume rejects the container's writes. The mount points of other volumes are created in the source.
	ReadOnlyVolume
	// ReadOnly never changes the source.
	ReadOnly
	// Merged is like ReadOnly, but adds a directory's entries to an existing one, as a Dockerfile's COPY does.
	Merged
	// Layered keeps writes in the container's layer. It is ReadOnly for a file, and without overlayfs.
	Layered
	// Link is a symbolic link to the source. It replaces nothing.
	Link
)

// Mount makes a file or directory of the sandbox appear in a container.
type Mount struct {
	Source, Target string
	Kind           Kind
}

// Shared returns the Mount that makes a path writable in a container, under the same name.
func Shared(path string) Mount { return Mount{Source: path, Target: path} }

// Spec describes a container's file system.
type Spec struct {
	Image  string  // the directory of its files, which is never written; empty for a root of only Mounts
	Dir    string  // a new directory for the writable layer
	Mounts []Mount // of two with the same target, the later one is on top
	// Defaults holds files by directory and name. They are written if their directory is missing or empty.
	Defaults map[string]map[string][]byte
	// WorkingDirectory is created if it is missing: as a link to Project, unless that is empty.
	WorkingDirectory string
	// Project is the target of a Layered mount that accepts new entries even without overlayfs.
	Project string
}

// fixedFiles describe one processor, as the tracer does. Without the flag constant_tsc, programs read the
// time from the vDSO instead of trapping on each rdtsc. The tracer mounts those in /dev/.proc.
var fixedFiles = map[string]string{
	"/dev/.proc/cpuinfo":               "processor\t: 0\nflags\t\t: fpu sse sse2\n\n",
	"/sys/devices/system/cpu/online":   "0\n",
	"/sys/devices/system/cpu/possible": "0\n",
}

var devices = []string{"null", "zero", "full", "random", "urandom", "tty"}

var deviceLinks = map[string]string{
	"fd": "/proc/self/fd", "stdin": "/proc/self/fd/0", "stdout": "/proc/self/fd/1", "stderr": "/proc/self/fd/2",
	"ptmx": "pts/ptmx",
}

// New returns the mount namespace, for setns(2). It lasts until the file is closed and its processes are
// gone. It needs CAP_SYS_ADMIN and CAP_SYS_CHROOT.
func New(spec Spec) (namespace *os.File, err error) {
	err = isolate.InMounts(nil, func() (err error) {
		namespace, err = build(spec)
		return err
	})
	return namespace, err
}

// Check returns why New cannot work on this machine, or nil. It uses a temporary directory under dir.
func Check(dir string) error {
	scratch, err := os.MkdirTemp(dir, "root")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	namespace, err := New(Spec{Dir: scratch})
	if err != nil {
		return err
	}
	return namespace.Close()
}

func build(spec Spec) (*os.File, error) {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return nil, fmt.Errorf("cannot create a mount namespace: %w", err)
	}
	namespace, err := os.Open("/proc/thread-self/ns/mnt")
	if err != nil {
		return nil, err
	}
	root := &tree{Spec: spec, root: filepath.Join(spec.Dir, "root")}
	steps := []func() error{
		root.readMountPoints,
		root.mountRoot,
		root.mountDevices,
		root.writeFixedFiles,
		root.mountAll,
		root.writeDefaults,
		root.makeWorkingDirectory,
		root.protect,
		// The kernel lets the container mount its own /proc only while another one is in view.
		func() error { return cmp.Or(root.removeUnlessDirectory("/proc"), root.bind("/proc", "/proc")) },
		// In real time, no tracer replaces that /proc.
		func() error { return cmp.Or(root.bind("/proc/sys", "/proc/sys"), root.makeReadOnly("/proc/sys")) },
		func() error { return root.pivot(namespace) },
	}
	for _, step := range steps {
		if err := step(); err != nil {
			namespace.Close()
			return nil, err
		}
	}
	return namespace, nil
}

// tree is a container's root under construction. The links in it are the image's, so paths are resolved
// within it.
type tree struct {
	Spec
	root        string
	mountPoints []string // of the sandbox, sorted
	layers      int      // counts the overlays
	readOnly    []string // the targets that stay writable until all mount points exist
}

func (t *tree) resolve(path string) (string, error) { return securejoin.SecureJoin(t.root, path) }

// create calls write with the resolved path unless that exists, and returns it. If the parent directory is
// read-only or belongs to a user that is not mapped, it gets a cover first.
func (t *tree) create(path string, write func(resolved string) error) (resolved string, err error) {
	if resolved, err = t.resolve(path); err != nil || exists(resolved) {
		return resolved, err
	}
	parent := filepath.Dir(strings.TrimPrefix(resolved, t.root))
	dir, err := t.makeDirectory(parent)
	if err != nil {
		return "", err
	}
	if err = write(resolved); err == nil || dir == t.root {
		return resolved, err
	}
	if errors.Is(err, unix.EROFS) {
		t.readOnly = append(t.readOnly, parent)
	}
	if err := isolate.Cover(dir, "", t.Dir); err != nil {
		return "", err
	}
	return resolved, write(resolved)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func (t *tree) hasEntries(path string) bool {
	dir, err := t.resolve(path)
	entries, _ := os.ReadDir(dir)
	return err == nil && len(entries) > 0
}

func (t *tree) makeDirectory(path string) (resolved string, err error) {
	return t.create(path, func(resolved string) error { return os.Mkdir(resolved, 0o755) })
}

func (t *tree) makeFile(path string, data []byte) (resolved string, err error) {
	return t.create(path, func(resolved string) error { return os.WriteFile(resolved, data, 0o644) })
}

func (t *tree) makeLink(path, destination string) error {
	if dir, err := t.resolve(filepath.Dir(path)); err != nil || exists(filepath.Join(dir, filepath.Base(path))) {
		return err
	}
	_, err := t.create(path, func(resolved string) error { return os.Symlink(destination, resolved) })
	return err
}

// removeUnlessDirectory is for an entry of the root. As a link, it could lead a later mount elsewhere than an
// earlier one.
func (t *tree) removeUnlessDirectory(name string) error {
	path := filepath.Join(t.root, name)
	if info, err := os.Lstat(path); err != nil || info.IsDir() {
		return nil
	}
	if err := os.Remove(path); err != nil {
		return fmt.Errorf("%s is not a directory: %w", name, withoutPath(err))
	}
	return nil
}

func (t *tree) mountRoot() error {
	if err := os.MkdirAll(t.root, 0o755); err != nil {
		return err
	}
	if t.Image != "" {
		return t.overlay(t.Image, "/")
	}
	if err := unix.Mount("tmpfs", t.root, "tmpfs", MountFlags, "mode=0755"); err != nil {
		return fmt.Errorf("cannot mount a tmpfs: %w", err)
	}
	for _, path := range []string{"/tmp", "/var/tmp", "/run"} {
		dir, err := t.makeDirectory(path)
		if err != nil {
			return err
		}
		if err := os.Chmod(dir, os.ModeSticky|0o777); err != nil {
			return err
		}
	}
	return t.makeLink("/var/run", "/run")
}

// mountDevices uses the host's nodes. On a read-only mount they still work, but their modes cannot change.
func (t *tree) mountDevices() error {
	if err := t.removeUnlessDirectory("/dev"); err != nil {
		return err
	}
	// In a sticky directory, Linux denies `>/dev/null` unless the user or the directory's owner owns the device.
	options := map[string]string{"/dev": "mode=0755", "/dev/shm": "mode=1777"}
	for _, path := range slices.Sorted(maps.Keys(options)) {
		dir, err := t.makeDirectory(path)
		if err != nil {
			return err
		}
		if err := unix.Mount("tmpfs", dir, "tmpfs", MountFlags, options[path]); err != nil {
			return fmt.Errorf("mounting %s: %w", path, err)
		}
	}
	if dir, err := t.makeDirectory("/dev/pts"); err == nil { // few programs need terminals, so this may fail
		unix.Mount("devpts", dir, "devpts", unix.MS_NOSUID|unix.MS_NOEXEC, "newinstance,ptmxmode=0666")
	}
	dev, err := t.resolve("/dev")
	for _, name := range devices {
		err = errors.Join(err, t.bind("/dev/"+name, "/dev/"+name), t.makeReadOnly("/dev/"+name))
	}
	for _, name := range slices.Sorted(maps.Keys(deviceLinks)) {
		err = errors.Join(err, os.Symlink(deviceLinks[name], filepath.Join(dev, name)))
	}
	return err
}

func (t *tree) writeFixedFiles() error {
	for _, path := range slices.Sorted(maps.Keys(fixedFiles)) {
		file, err := t.resolve(path)
		if err != nil {
			return err
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(fixedFiles[path]), 0o444)); err != nil {
			return err
		}
	}
	return nil
}

func (t *tree) writeDefaults() error {
	for _, dir := range slices.Sorted(maps.Keys(t.Defaults)) {
		if t.hasEntries(dir) {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(t.Defaults[dir])) {
			if _, err := t.makeFile(filepath.Join(dir, name), t.Defaults[dir][name]); err != nil {
				return fmt.Errorf("writing to %s: %w", dir, withoutPath(err))
			}
		}
	}
	return nil
}

func (t *tree) makeWorkingDirectory() (err error) {
	if t.Project != "" {
		err = t.makeLink(filepath.Clean(t.WorkingDirectory), t.Project)
	} else {
		_, err = t.makeDirectory(t.WorkingDirectory)
	}
	if err != nil {
		return fmt.Errorf("creating the working directory: %w", withoutPath(err))
	}
	return nil
}

// withoutPath omits a path of the sandbox from an error.
func withoutPath(err error) error {
	if inner, ok := errors.AsType[*os.PathError](err); ok {
		return inner.Err
	}
	return err
}

// pivot makes the tree the namespace's root, and unmounts everything else. See: pivot_root(2).
func (t *tree) pivot(namespace *os.File) error {
	root, err := os.Open(t.root)
	if err != nil {
		return err
	}
	defer root.Close()
	// This leaves a chroot, in which pivot_root would replace only the chroot's directory.
	if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("entering a mount namespace: %w", err)
	}
	if err := unix.Fchdir(int(root.Fd())); err != nil {
		return err
	}
	if err := unix.PivotRoot(".", "."); err != nil {
		return fmt.Errorf("cannot change the root with pivot_root: %w", err)
	}
	return unix.Unmount(".", unix.MNT_DETACH)
}
