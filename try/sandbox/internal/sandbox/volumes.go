package sandbox

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/podfiles"
	"stopgap.dev/sandbox/internal/protocol"
)

// volumeRoot returns the directory with the volumes of a replica's process. Both count from 0.
func (s *sandbox) volumeRoot(replica, process int) string {
	return filepath.Join(s.home(), fmt.Sprint("volumes-", replica, "-", process))
}

// volumeLinks maps each outermost mount path to the first replica's volume. It omits /tmp itself.
func (s *sandbox) volumeLinks() map[string]string {
	links := map[string]string{}
	for i, c := range slices.Backward(s.pods.containers) {
		for _, mount := range c.Spec.VolumeMounts {
			if path := filepath.Join("/", mount.MountPath); path != "/tmp" {
				links[path] = s.volumeRoot(0, i) + path
			}
		}
	}
	for path := range links {
		for outer := filepath.Dir(path); outer != "/"; outer = filepath.Dir(outer) {
			if links[outer] != "" {
				delete(links, path)
			}
		}
	}
	return links
}

// mountVolumes makes the volumes and the image's files appear at their paths; see isolate.Link. It also
// notes the certificates that the bundle came with, which the sandbox's own replaces.
func (s *sandbox) mountVolumes() error {
	for i := range s.pods.containers {
		c := &s.pods.containers[i]
		c.Certificate, c.Shipped = s.pods.certificate, c.Certificates(s.snapshots.Objects())
	}
	if !s.isolated {
		return nil
	}
	// The host's paths are found first, because a link may lead into an earlier one.
	files := slices.DeleteFunc(slices.Clone(s.pods.files), func(f imageFile) bool { return isHostPath(f.path) })
	volumes := s.volumeLinks()
	mountPaths := slices.DeleteFunc(slices.Sorted(maps.Keys(volumes)), isHostPath)
	// A write to the image would outlast the container, and reach other runs.
	for _, f := range s.pods.files {
		if err := isolate.ReadOnly(f.source); err != nil {
			return fmt.Errorf("protecting %s: %w", f.source, err)
		}
	}
	for _, f := range files {
		if err := isolate.Merge(f.path, f.source, s.private); err != nil {
			return fmt.Errorf("providing %s: %w", f.path, err)
		}
	}
	for _, path := range mountPaths {
		if err := isolate.Link(path, volumes[path], s.private); err != nil {
			return fmt.Errorf("providing %s: %w", path, err)
		}
	}
	current, _ := os.Getwd()
	for i := range s.pods.processes {
		if _, err := os.Lstat(filepath.Clean(cmp.Or(s.pods.workingDir(i), current))); err != nil {
			if err := isolate.Link(filepath.Clean(s.pods.workingDir(i)), current, s.private); err != nil {
				return fmt.Errorf("providing the working directory: %w", err)
			}
		}
	}
	return nil
}

// isHostPath reports whether a path exists outside /tmp. The sandbox does not replace it.
func isHostPath(path string) bool {
	_, err := os.Lstat(path)
	return err == nil && !strings.HasPrefix(path, "/tmp/")
}

// imageFile is a file or directory of the controller's image. Both paths are clean and absolute.
type imageFile struct{ source, path string }

// imageFiles returns the processes' files. A directory precedes the files inside it.
func imageFiles(processes []*protocol.Process) (files []imageFile, err error) {
	for _, p := range processes {
		for _, pair := range p.Files {
			source, path, _ := strings.Cut(pair, ":")
			if _, err := os.Stat(source); err != nil {
				return nil, protocol.InputErrorf("files: %s: %v", pair, errors.Unwrap(err))
			}
			source, _ = filepath.Abs(source)
			files = append(files, imageFile{source, filepath.Clean(path)})
		}
	}
	slices.SortStableFunc(files, func(a, b imageFile) int { return strings.Compare(a.path, b.path) })
	return files, nil
}

// linkTemporaryVolumes makes the volumes below /tmp appear in the controller's TMPDIR as well. An
// empty one does not replace the webhooks' certificate.
func (s *sandbox) linkTemporaryVolumes() (err error) {
	for path, target := range s.volumeLinks() {
		relative, isBelow := strings.CutPrefix(path, "/tmp/")
		if files, _ := os.ReadDir(target); isBelow && len(files) > 0 && s.temporary != nil {
			link := filepath.Join(s.temporary.Path(), relative)
			err = errors.Join(err, os.RemoveAll(link), os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(target, link))
		}
	}
	return err
}

// isMounted reports whether one of the controller's Pods has a volume for an object.
func (s *sandbox) isMounted(kind, namespace, name string) bool {
	return slices.ContainsFunc(s.pods.containers, func(c podfiles.Container) bool { return c.Mounts(kind, namespace, name) })
}

// updateVolumes shows a change of an object to the running controller, as its kubelet would.
// old is the previous version, or nil.
func (r *run) updateVolumes(old, changed *unstructured.Unstructured) {
	s := r.sandbox
	if !s.isMounted(changed.GetKind(), changed.GetNamespace(), changed.GetName()) {
		return
	}
	before := s.snapshots.Objects()
	if old != nil {
		before = append(before, old) // the last version of an object counts
	}
	for replica := range r.replicas {
		for i, c := range s.pods.containers {
			r.check(c.Update(before, s.snapshots.Objects(), s.volumeRoot(replica, i)))
		}
	}
}
