package main

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// temporary is the controller's folder for temporary files, TMPDIR. Each process finds it as a new container does: empty but for
// the certificate of its webhooks, which is where controller-runtime looks for one. Without it, a manager that serves webhooks
// would not even start.
type temporary struct {
	folder           string
	certificate, key []byte
}

const certificatesFolder = "k8s-webhook-server/serving-certs"

// newTemporary returns nil where no program could be run from such a folder, as some controllers do.
func newTemporary(folder string, canMount bool, signer *authority) (*temporary, error) {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return nil, err
	}
	if !canMount || unix.Mount("tmpfs", folder, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=0777") != nil {
		var about unix.Statfs_t
		if err := unix.Statfs(folder, &about); err != nil || about.Flags&unix.ST_NOEXEC != 0 {
			return nil, err
		}
	}
	t := &temporary{folder: folder}
	var err error
	t.certificate, t.key, err = signer.certify("webhook-service")
	return t, err
}

// renew takes away what a process left there.
func (t *temporary) renew() error {
	if t == nil {
		return nil
	}
	entries, err := os.ReadDir(t.folder)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := os.RemoveAll(filepath.Join(t.folder, entry.Name())); err != nil {
			return err
		}
	}
	certificates := filepath.Join(t.folder, certificatesFolder)
	if err := os.MkdirAll(certificates, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(certificates, "tls.crt"), t.certificate, 0o644); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(certificates, "tls.key"), t.key, 0o644)
}
