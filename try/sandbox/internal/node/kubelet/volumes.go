package kubelet

import (
	"cmp"
	"errors"
	"fmt"
	"hash"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	securejoin "github.com/cyphar/filepath-securejoin"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"stopgap.dev/sandbox/internal/node/podfiles"
	"stopgap.dev/sandbox/internal/node/rootfs"
)

// lastingDir holds a directory for each volume that outlives its Pods, and that of the clients.
const lastingDir = "lasting"

// volumesDir, in the directory of a Pod, holds one for each volume that ends with the Pod.
const volumesDir = "volumes"

// volume is a directory that the containers of a Pod mount.
type volume struct {
	spec  core.Volume
	dir   string                   // no container can replace it; for a hostPath, it is the node's
	files map[string]podfiles.File // nil unless they are projected from objects
}

// mountsOf creates the volumes of the instance's container, unless they exist.
func (in *instance) mountsOf(variables map[string]string) (mounts []rootfs.Mount, err error) {
	c := in.container
	for _, mount := range c.spec.VolumeMounts {
		v, err := c.pod.volume(mount.Name)
		if err != nil {
			return nil, fmt.Errorf("the volume %s: %w", mount.Name, err)
		}
		if c.process != nil && c.image == nil && showsNodeSystem(v.spec, mount) {
			continue // a program of the host has the node's /etc/localtime or /etc/ssl already
		}
		source, err := v.source(cmp.Or(mount.SubPath, podfiles.Expand(mount.SubPathExpr, variables)))
		if err != nil {
			return nil, fmt.Errorf("the path or subPath of the volume %s: %w", mount.Name, err)
		}
		kind := rootfs.Writable
		if mount.ReadOnly || v.files != nil {
			kind = rootfs.ReadOnlyVolume
		}
		mounts = append(mounts, rootfs.Mount{Source: source, Target: filepath.Join("/", mount.MountPath), Kind: kind})
	}
	path := cmp.Or(c.spec.TerminationMessagePath, core.TerminationMessagePathDefault)
	return append(mounts, rootfs.Mount{Source: in.terminationLog, Target: path}), nil
}

// showsNodeSystem reports whether a mount gives a container system files of its node, rather than storage.
func showsNodeSystem(spec core.Volume, mount core.VolumeMount) bool {
	if spec.HostPath == nil || !rootfs.IsSystemPath(mount.MountPath) {
		return false
	}
	return mount.ReadOnly || rootfs.IsSystemPath(spec.HostPath.Path)
}

// source returns the path to mount, and creates it if it is missing. A container may have put links on the way
// since the last call. They are resolved within the volume, or for a hostPath within the node.
func (v *volume) source(subPath string) (path string, err error) {
	path = v.dir
	if v.spec.HostPath != nil {
		if path, err = securejoin.SecureJoin(path, v.spec.HostPath.Path); err != nil {
			return "", err
		}
	}
	if path, err = securejoin.SecureJoin(path, subPath); err != nil {
		return "", err
	}
	if _, missing := os.Lstat(path); missing == nil {
		return path, nil
	}
	if v.isFile() {
		return path, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o644))
	}
	return path, os.MkdirAll(path, 0o755)
}

func (v *volume) isFile() bool {
	host := v.spec.HostPath
	return host != nil && host.Type != nil && (*host.Type == core.HostPathFile || *host.Type == core.HostPathFileOrCreate)
}

// endsWithPod reports whether a volume is ephemeral. Any other, such as nfs, outlasts its Pod.
// See: https://kubernetes.io/docs/concepts/storage/ephemeral-volumes/
func endsWithPod(s core.VolumeSource) bool {
	isProjected := s.ConfigMap != nil || s.Secret != nil || s.DownwardAPI != nil || s.Projected != nil
	return isProjected || isScratch(s) || s.CSI != nil || s.Image != nil
}

// isScratch reports whether a volume is empty in a new Pod, and keeps its files when a container restarts.
func isScratch(s core.VolumeSource) bool {
	return s.EmptyDir != nil || s.Ephemeral != nil || s == core.VolumeSource{}
}

// storageName identifies the storage of an inline volume, such as an NFS export. Its readers and writers get
// the same name.
func storageName(source core.VolumeSource) (string, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&source)
	for kind := range fields {
		unstructured.RemoveNestedField(fields, kind, "readOnly")
	}
	return fmt.Sprint(fields), err
}

func (p *pod) volume(name string) (v *volume, err error) {
	if v := p.volumes[name]; v != nil {
		return v, nil
	}
	i := slices.IndexFunc(p.spec.Spec.Volumes, func(one core.Volume) bool { return one.Name == name })
	if i < 0 {
		return nil, errors.New("the Pod has none of that name")
	}
	v = &volume{spec: p.spec.Spec.Volumes[i]}
	objects := p.kubelet.Store.Objects()
	if v.dir, err = p.directoryOf(v.spec, objects); err != nil {
		return nil, err
	}
	p.volumes[name] = v
	return v, p.project(v, objects)
}

// directoryOf gives a claim a directory by its UID, so that a new claim of the same name is empty. A hostPath
// is in the node's directory, and not on the host.
func (p *pod) directoryOf(spec core.Volume, objects []*unstructured.Unstructured) (string, error) {
	k := p.kubelet
	switch {
	case spec.PersistentVolumeClaim != nil:
		objects = slices.Concat(objects, k.Store.Hidden()) // the controller's StatefulSet may own the claim
		i := slices.IndexFunc(objects, func(o *unstructured.Unstructured) bool {
			isClaim := o.GetKind() == "PersistentVolumeClaim" && o.GetAPIVersion() == "v1"
			return isClaim && o.GetNamespace() == p.spec.Namespace && o.GetName() == spec.PersistentVolumeClaim.ClaimName
		})
		if i < 0 {
			return "", errors.New("its claim does not exist")
		}
		// A retained volume may be bound to another claim.
		bound, _, _ := unstructured.NestedString(objects[i].Object, "spec", "volumeName")
		return k.makeDirectory(lastingDir, "volume-"+cmp.Or(bound, string(objects[i].GetUID())))
	case spec.HostPath != nil:
		return k.makeDirectory(lastingDir, "node")
	case p.scratch != nil && isScratch(spec.VolumeSource):
		return k.makeDirectory(scratchDir, p.scratch.id, spec.Name)
	case endsWithPod(spec.VolumeSource):
		return k.makeDirectory("pods", p.id, volumesDir, spec.Name)
	}
	name, err := storageName(spec.VolumeSource)
	if err != nil {
		return "", err
	}
	return k.makeDirectory(lastingDir, name)
}

// hashPersistentFiles writes the names, types and contents of the files that would outlast the Pod. It skips
// what it cannot read. Times of modification would be cheaper, but those follow the real clock.
func (p *pod) hashPersistentFiles(digest hash.Hash) {
	for _, name := range slices.Sorted(maps.Keys(p.volumes)) {
		v := p.volumes[name]
		if endsWithPod(v.spec.VolumeSource) {
			continue
		}
		filepath.WalkDir(v.dir, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || path == v.dir {
				return nil
			}
			destination, _ := os.Readlink(path)
			fmt.Fprintf(digest, "%q %v %q\n", path, entry.Type(), destination)
			if entry.Type().IsRegular() {
				data, _ := os.ReadFile(path)
				digest.Write(data)
			}
			return nil
		})
	}
}

// updateVolumes lets the projected files follow their objects at once. A kubelet takes up to a minute.
func (p *pod) updateVolumes(objects []*unstructured.Unstructured) (err error) {
	for _, name := range slices.Sorted(maps.Keys(p.volumes)) {
		err = errors.Join(err, p.project(p.volumes[name], objects))
	}
	return err
}

// project replaces each changed file, so a mount with a subPath keeps the old one, as in a cluster.
func (p *pod) project(v *volume, objects []*unstructured.Unstructured) (err error) {
	files, isProjected := p.inputs(core.Container{}).Volume(v.spec, objects, p.token)
	if !isProjected {
		return nil
	}
	if maps.Equal(files, v.files) {
		v.files = files // not nil, even if it is empty
		return nil
	}
	root, err := os.OpenRoot(v.dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for name, old := range v.files {
		if now, isKept := files[name]; !isKept || now != old {
			root.Remove(name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if old, existed := v.files[name]; existed && old == files[name] {
			continue
		}
		path, file := filepath.Clean(name), files[name]
		err = errors.Join(err, root.MkdirAll(filepath.Dir(path), 0o755), root.WriteFile(path, []byte(file.Data), 0o600), root.Chmod(path, apparentMode(file.Mode)))
	}
	v.files = files
	return err
}

// apparentMode makes a file that only root and a group may read private. Each file appears to belong to the
// container's user, and PostgreSQL would reject a key of its own that the group can read.
func apparentMode(mode fs.FileMode) fs.FileMode {
	if mode&0o007 == 0 {
		return mode & 0o700
	}
	return mode
}
