package isolate

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// ServiceAccountDir is where in-cluster clients look for their credentials.
const ServiceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// MountPrivate mounts the directory private at a fixed path in this mount namespace, and its
// subdirectory account at ServiceAccountDir. It returns that path, which is the same in every sandbox
// and so may appear in a controller's environment and output. The host remains unchanged.
func MountPrivate(private, account string) (string, error) {
	const fixed = "/var/run/secrets/stopgap"
	if err := cover("/var/run", "secrets", private); err != nil {
		return "", err
	}
	for _, mount := range [][2]string{{private, fixed}, {filepath.Join(private, account), ServiceAccountDir}} {
		if err := errors.Join(os.MkdirAll(mount[0], 0o755), os.MkdirAll(mount[1], 0o755), unix.Mount(mount[0], mount[1], "", unix.MS_BIND, "")); err != nil {
			return "", err
		}
	}
	return fixed, os.Chmod(private, 0o755) // for programs that switch their user; its parent keeps others out
}

// Link makes the clean, absolute path a symbolic link to target in this mount namespace, and leaves
// the host unchanged. It hides whatever is at that path. A read-only directory stays read-only.
func Link(path, target, private string) error {
	entry := path
	for _, err := os.Stat(filepath.Dir(entry)); err != nil; _, err = os.Stat(filepath.Dir(entry)) {
		entry = filepath.Dir(entry)
	}
	dir := filepath.Dir(entry)
	// A cover is reused if possible, because each one over the root doubles the number of mounts.
	if _, err := os.Lstat(entry); err == nil || coverOf(dir, private) == "" {
		isReadOnly := unix.Access(dir, unix.W_OK) == unix.EROFS
		if err := cover(dir, filepath.Base(entry), private); err != nil {
			return err
		}
		if isReadOnly {
			if err := ReadOnly(dir); err != nil {
				return fmt.Errorf("keeping %s read-only: %w", dir, err)
			}
		}
	}
	writable := coverOf(dir, private)
	if writable == "" {
		return fmt.Errorf("the mount over %s is not visible", dir)
	}
	link := filepath.Join(writable, strings.TrimPrefix(path, dir))
	return errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(target, link))
}

// Merge is like Link, but adds a directory's entries to an existing one, as a Dockerfile's COPY does.
func Merge(path, target, private string) error {
	if isSameFile(path, target) {
		return nil
	}
	entries, notDirectory := os.ReadDir(target)
	if about, err := os.Stat(path); err != nil || !about.IsDir() || notDirectory != nil {
		return Link(path, target, private)
	}
	for _, entry := range entries {
		if err := Merge(filepath.Join(path, entry.Name()), filepath.Join(target, entry.Name()), private); err != nil {
			return err
		}
	}
	return nil
}

// coverOf returns the directory that cover has mounted over dir, or "".
func coverOf(dir, private string) string {
	entries, _ := os.ReadDir(private)
	for _, entry := range entries {
		if path := filepath.Join(private, entry.Name()); isSameFile(path, dir) {
			return path
		}
	}
	return ""
}

func isSameFile(a, b string) bool {
	first, _ := os.Stat(a)
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

// ReadOnly forbids writes to a file or directory in this mount namespace. It does nothing before
// Linux 5.12, which added mount_setattr(2).
func ReadOnly(path string) error {
	err := unix.Mount(path, path, "", unix.MS_BIND|unix.MS_REC, "")
	if err == nil {
		err = unix.MountSetattr(unix.AT_FDCWD, path, 0, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY})
	}
	if err == unix.ENOSYS {
		return nil
	}
	return err
}

// cover mounts a new directory under private over dir. It shows all entries of dir but one.
func cover(dir, omitted, private string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	about, err := os.Stat(dir)
	if err != nil {
		return err
	}
	mirrored, err := os.MkdirTemp(private, "cover")
	if err != nil {
		return err
	}
	if err := os.Chmod(mirrored, about.Mode()|0o700); err != nil {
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
	if dir != "/" {
		if err := unix.Mount(mirrored, dir, "", unix.MS_BIND|unix.MS_REC, ""); err != nil {
			return fmt.Errorf("mounting over %s: %w", dir, err)
		}
		return nil
	}
	// A mount over the root does not change any process's root.
	current, err := os.Getwd()
	if err != nil {
		return err
	}
	return errors.Join(unix.Mount(mirrored, mirrored, "", unix.MS_BIND|unix.MS_REC, ""), unix.Chroot(mirrored), os.Chdir(current))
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
