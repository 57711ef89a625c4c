package isolate

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// TempDir is a program's TMPDIR. As in a new container, each run finds it empty, except for
// the webhook certificate that controller-runtime needs in order to start.
type TempDir struct {
	dir              string
	certificate, key []byte
}

// WebhookCertDir is controller-runtime's default certificate directory, relative to TMPDIR.
const WebhookCertDir = "k8s-webhook-server/serving-certs"

// NewTempDir creates dir, as a tmpfs if possible. It returns nil and no error if dir is mounted
// noexec, because some controllers execute files from TMPDIR. The certificate and key are PEM or nil.
func NewTempDir(dir string, canMount bool, certificate, key []byte) (*TempDir, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	if canMount {
		unix.Unmount(dir, unix.MNT_DETACH) // that of an earlier campaign, if there is one
	}
	if !canMount || unix.Mount("tmpfs", dir, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=0777") != nil {
		var about unix.Statfs_t
		if err := unix.Statfs(dir, &about); err != nil || about.Flags&unix.ST_NOEXEC != 0 {
			return nil, err
		}
	}
	return &TempDir{dir: dir, certificate: certificate, key: key}, nil
}

// Path returns the directory's path.
func (t *TempDir) Path() string { return t.dir }

// Reset empties the directory and writes the certificate. It does nothing if t is nil.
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
	if t.certificate == nil {
		return nil
	}
	certificates := filepath.Join(t.dir, WebhookCertDir)
	if err := os.MkdirAll(certificates, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(certificates, "tls.crt"), t.certificate, 0o644); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(certificates, "tls.key"), t.key, 0o644)
}
