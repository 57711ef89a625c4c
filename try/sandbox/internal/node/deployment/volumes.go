package deployment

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

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/protocol"
)

// volumeRoot returns the directory with the volumes of a replica's process. Both count from 0.
func (p *Pods) volumeRoot(replica, process int) string {
	return filepath.Join(p.home, fmt.Sprint("volumes-", replica, "-", process))
}

// volumeLinks maps each outermost mount path to the first replica's volume. It omits /tmp itself.
func (p *Pods) volumeLinks() map[string]string {
	links := map[string]string{}
	for i, c := range slices.Backward(p.containers) {
		for _, mount := range c.Spec.VolumeMounts {
			if path := filepath.Join("/", mount.MountPath); path != "/tmp" {
				links[path] = p.volumeRoot(0, i) + path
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

// UseCertificate puts the files of a certificate, by name, into the mounted Secrets that are missing or
// empty. It also replaces the certificates in objects, which the bundle came with.
func (p *Pods) UseCertificate(files map[string][]byte, objects []*unstructured.Unstructured) {
	for _, c := range p.containers {
		c.Shipped = c.Certificates(objects)
		c.Certificate = files
	}
}

// Mount makes the volumes and the image's files appear at their paths; see isolate.Link. It needs a mount
// namespace. private is the sandbox's own directory.
func (p *Pods) Mount(private string) error {
	// The host's paths are found first, because a link may lead into an earlier one.
	files := slices.DeleteFunc(slices.Clone(p.files), func(f imageFile) bool { return isHostPath(f.path) })
	volumes := p.volumeLinks()
	mountPaths := slices.DeleteFunc(slices.Sorted(maps.Keys(volumes)), isHostPath)
	// A write to the image would outlast the container, and reach other runs.
	for _, f := range p.files {
		if err := isolate.ReadOnly(f.source); err != nil {
			return fmt.Errorf("protecting %s: %w", f.source, err)
		}
	}
	for _, f := range files {
		if err := isolate.Merge(f.path, f.source, private); err != nil {
			return fmt.Errorf("providing %s: %w", f.path, err)
		}
	}
	for _, path := range mountPaths {
		if err := isolate.Link(path, volumes[path], private); err != nil {
			return fmt.Errorf("providing %s: %w", path, err)
		}
	}
	return p.linkWorkingDirs(private)
}

// DescribeMounts returns a text that is equal if Mount has the same effect, and empty if it has none.
func (p *Pods) DescribeMounts() string {
	var lines []string
	for _, f := range p.files {
		lines = append(lines, fmt.Sprintf("file %q %q", f.source, f.path))
	}
	for path, target := range p.volumeLinks() {
		lines = append(lines, fmt.Sprintf("volume %q %q", target, path))
	}
	for _, c := range p.containers {
		if dir := c.workingDir(); dir != "" {
			lines = append(lines, fmt.Sprintf("working directory %q", dir))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// linkWorkingDirs leads the working directories that do not exist to the current one.
func (p *Pods) linkWorkingDirs(private string) error {
	current, _ := os.Getwd()
	for _, c := range p.containers {
		if _, err := os.Lstat(filepath.Clean(cmp.Or(c.workingDir(), current))); err == nil {
			continue
		}
		if err := isolate.Link(filepath.Clean(c.workingDir()), current, private); err != nil {
			return fmt.Errorf("providing the working directory: %w", err)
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
			files = append(files, imageFile{source: source, path: filepath.Clean(path)})
		}
	}
	slices.SortStableFunc(files, func(a, b imageFile) int { return strings.Compare(a.path, b.path) })
	return files, nil
}

// LinkTemporary makes the volumes below /tmp appear in the controller's TMPDIR as well, which may be nil.
// An empty one does not replace the webhooks' certificate.
func (p *Pods) LinkTemporary(temporary *isolate.TempDir) error {
	if temporary == nil {
		return nil
	}
	root, err := os.OpenRoot(temporary.Path())
	if err != nil {
		return err
	}
	defer root.Close()
	for path, target := range p.volumeLinks() {
		link, isBelow := strings.CutPrefix(path, "/tmp/")
		files, _ := os.ReadDir(target)
		if !isBelow || len(files) == 0 {
			continue
		}
		if err := errors.Join(root.RemoveAll(link), root.MkdirAll(filepath.Dir(link), 0o755), root.Symlink(target, link)); err != nil {
			return fmt.Errorf("providing %s in TMPDIR: %w", path, err)
		}
	}
	return nil
}

// Mounts reports whether one of the controller's Pods has a volume for an object.
func (p *Pods) Mounts(kind, namespace, name string) bool {
	return slices.ContainsFunc(p.containers, func(c *container) bool { return c.Mounts(kind, namespace, name) })
}

// UpdateVolumes shows the change of a mounted object to the running replicas, as their kubelet would. old
// is its previous version, or nil, and objects is the cluster after the change.
func (p *Pods) UpdateVolumes(replicas int, old *unstructured.Unstructured, objects []*unstructured.Unstructured) error {
	before := slices.Clip(objects)
	if old != nil {
		before = append(before, old) // the last version of an object counts
	}
	for replica := range replicas {
		for i, c := range p.containers {
			if err := c.Update(before, objects, p.volumeRoot(replica, i)); err != nil {
				return fmt.Errorf("updating the volumes of container %s: %w", c.Spec.Name, err)
			}
		}
	}
	return nil
}
