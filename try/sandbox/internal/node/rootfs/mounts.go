package rootfs

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/isolate"
)

// Contains reports whether path is dir or lies below it. It follows no links.
func Contains(dir, path string) bool {
	rest, hasPrefix := strings.CutPrefix(filepath.Clean(path), filepath.Clean(dir))
	return hasPrefix && (rest == "" || rest[0] == '/' || dir == "/")
}

// See: getmntent(3).
var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

func (t *tree) readMountPoints() error {
	text, err := os.ReadFile("/proc/thread-self/mounts")
	for line := range strings.Lines(string(text)) {
		t.mountPoints = append(t.mountPoints, mountEscapes.Replace(strings.Split(line, " ")[1]))
	}
	slices.Sort(t.mountPoints)
	t.mountPoints = slices.Compact(t.mountPoints)
	return err
}

// mountPointsBelow omits those that another mount hides, and those that the user cannot reach.
func (t *tree) mountPointsBelow(dir string) []string {
	return slices.DeleteFunc(slices.Clone(t.mountPoints), func(path string) bool {
		return path == dir || !Contains(dir, path) || !exists(path)
	})
}

// mountAll begins with the outermost targets.
func (t *tree) mountAll() error {
	depth := func(m Mount) int { return strings.Count(filepath.Clean("/"+m.Target), "/") }
	mounts := slices.Clone(t.Mounts)
	slices.SortStableFunc(mounts, func(a, b Mount) int { return cmp.Compare(depth(a), depth(b)) })
	for _, m := range mounts {
		if err := t.mount(m); err != nil {
			return err
		}
	}
	return nil
}

func (t *tree) mount(m Mount) error {
	switch m.Kind {
	case Link:
		return t.makeLink(m.Target, m.Source)
	case Layered:
		return t.layer(m.Source, m.Target)
	case Merged:
		return t.merge(m.Source, m.Target)
	case ReadOnly:
		return t.bindReadOnly(m.Source, m.Target)
	case ReadOnlyVolume:
		t.readOnly = append(t.readOnly, m.Target)
	case Writable:
	}
	return t.bind(m.Source, m.Target)
}

// layer falls back to a read-only mount if overlayfs is missing or refuses the source. In a user namespace, it
// refuses a directory that contains a mount of the host.
func (t *tree) layer(source, target string) error {
	if !isDirectory(source) || t.overlay(source, target) != nil {
		if err := t.bindReadOnly(source, target); err != nil || target != t.Project {
			return err
		}
		dir, err := t.resolve(target)
		if err != nil {
			return err
		}
		return isolate.Cover(dir, "", t.Dir)
	}
	// An overlay shows the files beneath the source's mounts, such as the credentials that the sandbox has covered.
	for _, inner := range t.mountPointsBelow(source) {
		if err := t.layer(inner, target+strings.TrimPrefix(inner, source)); err != nil {
			return err
		}
	}
	return nil
}

func (t *tree) overlay(source, target string) error {
	t.layers++
	upper := filepath.Join(t.Dir, fmt.Sprint("upper", t.layers))
	work := filepath.Join(t.Dir, fmt.Sprint("work", t.layers))
	mountPoint, err := t.makeDirectory(target)
	if err := errors.Join(err, os.Mkdir(upper, 0o755), os.Mkdir(work, 0o755)); err != nil {
		return err
	}
	var paths []any // without the commas and colons that would separate options
	for _, dir := range []string{source, upper, work} {
		fd, err := unix.Open(dir, unix.O_PATH|unix.O_CLOEXEC, 0)
		if err != nil {
			return fmt.Errorf("opening %s: %w", dir, err)
		}
		defer unix.Close(fd)
		paths = append(paths, fmt.Sprint("/proc/self/fd/", fd))
	}
	options := fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s,userxattr", paths...)
	if err := unix.Mount("overlay", mountPoint, "overlay", MountFlags, options); err != nil {
		return fmt.Errorf("cannot mount an overlay file system, which needs Linux 5.11: %w", err)
	}
	return nil
}

func (t *tree) merge(source, target string) error {
	if !isDirectory(source) || !t.hasEntries(target) {
		return t.bindReadOnly(source, target)
	}
	entries, err := os.ReadDir(source)
	for _, entry := range entries {
		from, to := filepath.Join(source, entry.Name()), filepath.Join(target, entry.Name())
		if destination, notLink := os.Readlink(from); notLink == nil {
			err = cmp.Or(err, t.makeLink(to, destination))
		} else {
			err = cmp.Or(err, t.merge(from, to))
		}
	}
	return err
}

func (t *tree) bind(source, target string) (err error) {
	var mountPoint string
	if isDirectory(source) {
		mountPoint, err = t.makeDirectory(target)
	} else {
		mountPoint, err = t.makeFile(target, nil)
	}
	if err == nil {
		err = unix.Mount(source, mountPoint, "", unix.MS_BIND|unix.MS_REC, "")
	}
	if err != nil {
		return fmt.Errorf("mounting %s: %w", target, withoutPath(err))
	}
	return nil
}

// bindReadOnly also protects the mounts within the source.
func (t *tree) bindReadOnly(source, target string) error {
	if err := t.bind(source, target); err != nil {
		return err
	}
	for _, inner := range t.mountPointsBelow(source) {
		err := t.makeReadOnly(target + strings.TrimPrefix(inner, source))
		if isHidden := errors.Is(err, unix.EINVAL); err != nil && !isHidden {
			return err
		}
	}
	return t.makeReadOnly(target)
}

func (t *tree) protect() (err error) {
	for _, target := range t.readOnly {
		err = cmp.Or(err, t.makeReadOnly(target))
	}
	return err
}

// makeReadOnly keeps the mount's other flags, which a user namespace cannot clear.
func (t *tree) makeReadOnly(target string) error {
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
