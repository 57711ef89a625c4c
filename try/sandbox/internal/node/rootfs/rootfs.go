// Package rootfs builds the file system of a container: a writable layer over its image, its volumes and a
// few devices. The result is a mount namespace in which nothing of the host is left.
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
	"runtime"
	"slices"
	"strings"
	"sync"

	securejoin "github.com/cyphar/filepath-securejoin"
	"golang.org/x/sys/unix"
)

// MountFlags are for each file system that a container can write. Without MS_NOATIME, whether a read
// updates a file's access time would depend on the ticks of the real clock.
const MountFlags = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOATIME

// Mount makes a file or directory of the sandbox appear in a container.
type Mount struct {
	Source, Target string
	IsReadOnly     bool
}

// Spec describes a container's file system.
type Spec struct {
	Image            string // the directory of its files, which is never written
	Dir              string // a new directory for the writable layer
	Mounts           []Mount
	WorkingDirectory string // is created if it is missing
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
}

// New returns the mount namespace, for setns(2). It lasts until the file is closed and its processes are
// gone. It needs CAP_SYS_ADMIN and CAP_SYS_CHROOT.
func New(spec Spec) (namespace *os.File, err error) {
	root, err := os.Open("/")
	if err != nil {
		return nil, err
	}
	defer root.Close()
	own, err := os.Open("/proc/thread-self/ns/mnt")
	if err != nil {
		return nil, err
	}
	defer own.Close()
	done := make(chan struct{})
	mountingThread() <- func() {
		defer close(done)
		if err = enter(own, root); err == nil {
			namespace, err = build(spec)
		}
		err = errors.Join(err, enter(own, root)) // so that the thread does not keep the new one alive
	}
	<-done
	return namespace, err
}

// mountingThread runs functions on a thread whose root can differ from that of the process.
var mountingThread = sync.OnceValue(func() chan func() {
	functions := make(chan func())
	go func() {
		runtime.LockOSThread() // never unlocked
		for f := range functions {
			f()
		}
	}()
	return functions
})

// enter moves the calling thread into a mount namespace, with the given root.
func enter(namespace, root *os.File) error {
	if err := unix.Unshare(unix.CLONE_FS); err != nil {
		return fmt.Errorf("giving a thread its own root: %w", err)
	}
	if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("entering a mount namespace: %w", err)
	}
	return errors.Join(unix.Fchdir(int(root.Fd())), unix.Chroot("."))
}

func build(spec Spec) (*os.File, error) {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return nil, fmt.Errorf("cannot create a mount namespace: %w", err)
	}
	namespace, err := os.Open("/proc/thread-self/ns/mnt")
	if err != nil {
		return nil, err
	}
	root := tree(filepath.Join(spec.Dir, "root"))
	steps := []func() error{
		func() error { return root.mountOverlay(spec) },
		root.mountDevices,
		root.writeFixedFiles,
		func() error { return root.mountVolumes(spec) },
		// The kernel lets the container mount its own /proc only while another one is in view.
		func() error { return cmp.Or(root.removeUnlessDirectory("/proc"), root.bind("/proc", "/proc")) },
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

// tree is the directory that becomes a container's root. The links in it are the image's, so paths are
// resolved within it.
type tree string

func (t tree) resolve(path string) (string, error) { return securejoin.SecureJoin(string(t), path) }

func (t tree) makeDirectory(path string) (resolved string, err error) {
	if resolved, err = t.resolve(path); err != nil {
		return "", err
	}
	return resolved, os.MkdirAll(resolved, 0o755)
}

// removeUnlessDirectory is for an entry of the root. As a link, it could lead a later mount elsewhere than an
// earlier one.
func (t tree) removeUnlessDirectory(name string) error {
	path := filepath.Join(string(t), name)
	if about, err := os.Lstat(path); err != nil || about.IsDir() {
		return nil
	}
	if err := os.Remove(path); err != nil {
		return fmt.Errorf("%s is not a directory: %w", name, withoutPath(err))
	}
	return nil
}

// makeReadOnly keeps the mount's other flags, which a user namespace cannot clear.
func (t tree) makeReadOnly(target string) error {
	var mount unix.Statfs_t
	path, err := t.resolve(target)
	if err == nil {
		err = unix.Statfs(path, &mount)
	}
	if err == nil {
		kept := uintptr(mount.Flags) & (unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC)
		err = unix.Mount("", path, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY|kept, "")
	}
	if err != nil {
		return fmt.Errorf("making %s read-only: %w", target, err)
	}
	return nil
}

func (t tree) mountOverlay(spec Spec) error {
	upper, work := filepath.Join(spec.Dir, "upper"), filepath.Join(spec.Dir, "work")
	if err := errors.Join(os.MkdirAll(string(t), 0o755), os.Mkdir(upper, 0o755), os.Mkdir(work, 0o755)); err != nil {
		return err
	}
	var paths []any // without the commas and colons that would separate options
	for _, dir := range []string{spec.Image, upper, work} {
		file, err := os.Open(dir)
		if err != nil {
			return err
		}
		defer file.Close()
		paths = append(paths, fmt.Sprint("/proc/self/fd/", file.Fd()))
	}
	options := fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s,userxattr", paths...)
	if err := unix.Mount("overlay", string(t), "overlay", MountFlags, options); err != nil {
		return fmt.Errorf("cannot mount an overlay file system, which needs Linux 5.11: %w", err)
	}
	return nil
}

// mountDevices uses the host's nodes. On a read-only mount they still work, but their modes cannot change.
func (t tree) mountDevices() error {
	if err := t.removeUnlessDirectory("/dev"); err != nil {
		return err
	}
	for _, path := range []string{"/dev", "/dev/shm"} {
		dir, err := t.makeDirectory(path)
		if err != nil {
			return err
		}
		if err := unix.Mount("tmpfs", dir, "tmpfs", MountFlags, ""); err != nil {
			return fmt.Errorf("mounting %s: %w", path, err)
		}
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

func (t tree) writeFixedFiles() error {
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

// mountVolumes makes them read-only last, because one may hold the mount point of another.
func (t tree) mountVolumes(spec Spec) error {
	depth := func(m Mount) int { return strings.Count(filepath.Clean("/"+m.Target), "/") }
	mounts := slices.Clone(spec.Mounts)
	slices.SortStableFunc(mounts, func(a, b Mount) int { return cmp.Compare(depth(a), depth(b)) })
	for _, m := range mounts {
		if err := t.bind(m.Source, m.Target); err != nil {
			return err
		}
	}
	if _, err := t.makeDirectory(spec.WorkingDirectory); err != nil {
		return fmt.Errorf("creating the working directory: %w", err)
	}
	for _, m := range mounts {
		if !m.IsReadOnly {
			continue
		}
		if err := t.makeReadOnly(m.Target); err != nil {
			return err
		}
	}
	return nil
}

func (t tree) bind(source, target string) error {
	path, err := t.resolve(target)
	if err == nil {
		err = createMountPoint(source, path)
	}
	if err == nil {
		err = unix.Mount(source, path, "", unix.MS_BIND|unix.MS_REC, "")
	}
	if err != nil {
		return fmt.Errorf("mounting %s: %w", target, withoutPath(err))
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

func createMountPoint(source, path string) error {
	about, err := os.Stat(source)
	if err != nil {
		return err
	}
	if about.IsDir() {
		return os.MkdirAll(path, 0o755)
	}
	if _, err := os.Lstat(path); err == nil {
		return nil
	}
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o644))
}

// pivot makes the tree the namespace's root, and unmounts everything else. See: pivot_root(2).
func (t tree) pivot(namespace *os.File) error {
	root, err := os.Open(string(t))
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
