package isolate

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// TempDir is the TMPDIR of a program that runs on the host's file system.
type TempDir struct{ dir string }

// NewTempDir creates dir, as a tmpfs if possible. It returns nil and no error if dir is mounted
// noexec, because some programs execute files from TMPDIR.
func NewTempDir(dir string, canMount bool) (*TempDir, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	if canMount {
		unix.Unmount(dir, unix.MNT_DETACH) // that of an earlier campaign, if there is one
	}
	if !canMount || unix.Mount("tmpfs", dir, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=0777") != nil {
		var info unix.Statfs_t
		if err := unix.Statfs(dir, &info); err != nil || info.Flags&unix.ST_NOEXEC != 0 {
			return nil, err
		}
	}
	return &TempDir{dir: dir}, nil
}

// Path returns the directory's path.
func (t *TempDir) Path() string { return t.dir }

// Reset empties the directory. It does nothing if t is nil.
func (t *TempDir) Reset() error {
	if t == nil {
		return nil
	}
	entries, err := os.ReadDir(t.dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := os.RemoveAll(filepath.Join(t.dir, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}
