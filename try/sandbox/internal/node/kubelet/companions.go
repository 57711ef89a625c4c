package kubelet

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"stopgap.dev/sandbox/internal/host/isolate"
)

// A companion is a Pod that the bundle runs beside the controller. Its object is hidden, so no built-in
// controller starts it or stores its status. See docs/internals/try.md#the-install.

// StartCompanion starts the programs of a hidden Pod at its stored address.
func (k *Kubelet) StartCompanion(stored *unstructured.Unstructured) error {
	address, _, _ := unstructured.NestedString(stored.Object, "status", "podIP")
	if err := k.start(stored, address, "", 0); err != nil {
		return err
	}
	k.pods[len(k.pods)-1].isCompanion = true
	return nil
}

// storedIn returns the current version of the Pod, given the visible objects, or nil if it is gone.
func (p *pod) storedIn(objects []*unstructured.Unstructured) *unstructured.Unstructured {
	stored := podWith(p.spec.UID, objects)
	if stored == nil && p.isCompanion {
		return podWith(p.spec.UID, p.kubelet.Store.Hidden())
	}
	return stored
}

// NetworkOf returns the namespace of a Pod with real containers that a selector matches, and prefers a ready one.
// It returns nil if there is none.
func (k *Kubelet) NetworkOf(namespace string, selector labels.Selector) (network *isolate.Network) {
	for _, p := range k.pods {
		if p.link == nil || p.hasStopped || p.spec.Namespace != namespace || !selector.Matches(labels.Set(p.spec.Labels)) {
			continue
		}
		if network = p.link.Network; p.report().IsReady {
			break
		}
	}
	return network
}

// installed is what an install has left behind.
type installed struct {
	images map[string]bool
	dir    string // a copy of lastingDir; empty if that has no volume
}

// KeepInstalled makes each Reset restore the present files of the lasting volumes, and counts the images that
// have run so far as used. The Pods' processes must be gone.
func (k *Kubelet) KeepInstalled() error {
	k.installed = installed{images: maps.Clone(k.used)}
	from, to := filepath.Join(k.Dir, lastingDir), k.Dir+"-installed"
	if _, missing := os.Stat(from); missing != nil {
		return nil
	}
	if err := errors.Join(os.RemoveAll(to), copyTree(from, to)); err != nil {
		return fmt.Errorf("saving the volumes of the install: %w", err)
	}
	k.installed.dir = to
	return nil
}

func (k *Kubelet) restoreInstalled() error {
	if k.installed.dir == "" {
		return nil
	}
	k.isDirty = true
	if err := copyTree(k.installed.dir, filepath.Join(k.Dir, lastingDir)); err != nil {
		return fmt.Errorf("restoring the volumes of the install: %w", err)
	}
	return nil
}

// copyTree copies directories, files and links. Unlike os.CopyFS, it keeps their modes and omits sockets.
func copyTree(from, to string) error {
	var setModes []func() error
	err := filepath.WalkDir(from, func(source string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		target := to + source[len(from):]
		switch {
		case info.Mode()&fs.ModeSymlink != 0:
			destination, err := os.Readlink(source)
			return errors.Join(err, os.Symlink(destination, target))
		case info.IsDir():
			err = os.Mkdir(target, 0o700)
		case info.Mode().IsRegular():
			data, readErr := os.ReadFile(source)
			err = errors.Join(readErr, os.WriteFile(target, data, 0o600))
		default:
			return nil
		}
		setModes = append(setModes, func() error { return os.Chmod(target, info.Mode()) })
		return err
	})
	for _, setMode := range slices.Backward(setModes) { // a directory may be read-only
		err = errors.Join(err, setMode())
	}
	return err
}
