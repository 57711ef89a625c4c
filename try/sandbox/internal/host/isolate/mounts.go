package isolate

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"golang.org/x/sys/unix"
)

// MountPrivate mounts the directory private at a fixed path in this mount namespace, and hides the service
// account of a surrounding Pod. It returns that path, which is the same in every sandbox and so may appear in
// a stub's environment and output. The host remains unchanged.
func MountPrivate(private string) (string, error) {
	const fixed = "/var/run/secrets/stopgap"
	if err := Cover("/var/run", "secrets", private); err != nil {
		return "", err
	}
	if err := errors.Join(os.MkdirAll(fixed, 0o755), unix.Mount(private, fixed, "", unix.MS_BIND, "")); err != nil {
		return "", err
	}
	return fixed, os.Chmod(private, 0o755) // for programs that switch their user; its parent keeps others out
}

// Cover mounts a new directory under private over dir, so that new entries do not reach dir. The cover shows
// all entries of dir but the one named omitted, which may be empty.
func Cover(dir, omitted, private string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	mirrored, err := os.MkdirTemp(private, "cover")
	if err != nil {
		return err
	}
	if err := os.Chmod(mirrored, info.Mode()|0o700); err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.Name() == omitted {
			continue
		}
		err := mirror(filepath.Join(dir, entry.Name()), filepath.Join(mirrored, entry.Name()), entry.Type())
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // another process may have removed it
			return err
		}
	}
	return unix.Mount(mirrored, dir, "", unix.MS_BIND|unix.MS_REC, "")
}

// mirror makes the file, directory or symlink at from also appear at to.
func mirror(from, to string, kind os.FileMode) error {
	switch {
	case kind&os.ModeSymlink != 0:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	case kind.IsDir():
		if err := os.MkdirAll(to, 0o755); err != nil {
			return err
		}
	default:
		if err := os.WriteFile(to, nil, 0o644); err != nil {
			return err
		}
	}
	return unix.Mount(from, to, "", unix.MS_BIND|unix.MS_REC, "")
}

// InMounts calls f on a thread in a mount namespace, or in that of this process if namespace is nil. f may
// change the thread's namespace, root and working directory. It needs CAP_SYS_ADMIN and CAP_SYS_CHROOT.
func InMounts(namespace *os.File, f func() error) error {
	root, err := os.Open("/")
	if err != nil {
		return err
	}
	defer root.Close()
	own, err := os.Open("/proc/thread-self/ns/mnt")
	if err != nil {
		return err
	}
	defer own.Close()
	done := make(chan error)
	mountingThread() <- func() {
		err := enter(own, root)
		if err == nil && namespace != nil {
			err = unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNS)
		}
		if err == nil {
			err = f()
		}
		done <- errors.Join(err, enter(own, root)) // so that the thread keeps no other namespace alive
	}
	return <-done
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
