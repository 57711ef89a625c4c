package kubelet

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// claimStore holds one claim, whose name is empty. It is hidden, like a claim that the controller's StatefulSet owns.
type claimStore struct {
	Store
	volumeName string
}

func (s claimStore) Objects() []*unstructured.Unstructured { return nil }

func (s claimStore) Hidden() []*unstructured.Unstructured {
	return []*unstructured.Unstructured{{Object: map[string]any{
		"apiVersion": "v1", "kind": "PersistentVolumeClaim", "spec": map[string]any{"volumeName": s.volumeName},
	}}}
}

var claimSource = core.VolumeSource{PersistentVolumeClaim: &core.PersistentVolumeClaimVolumeSource{}}

// instanceWith returns an instance with one volume. name is that of the volume, the claim's volumeName and the
// Pod's UID.
func instanceWith(dir, name, subPath string, source core.VolumeSource) *instance {
	spec := &core.Pod{Spec: core.PodSpec{Volumes: []core.Volume{{Name: name, VolumeSource: source}}}}
	p := &pod{
		kubelet: New(Config{Dir: dir, Store: claimStore{volumeName: name}}),
		spec:    spec,
		id:      name,
		volumes: map[string]*volume{},
	}
	mounts := []core.VolumeMount{{Name: name, SubPath: subPath}}
	return &instance{container: &container{pod: p, spec: core.Container{VolumeMounts: mounts}}}
}

// mountWithin returns the source of the instance's mount, which must be below dir, or "" if it is refused.
func mountWithin(t *testing.T, in *instance, dir string) string {
	t.Helper()
	mounts, err := in.mountsOf(nil)
	if err != nil {
		return ""
	}
	source, _ := filepath.EvalSymlinks(mounts[0].Source)
	if dir, _ = filepath.EvalSymlinks(dir); !strings.HasPrefix(source, dir+"/") {
		t.Fatalf("source of the volume: got %q, want a path below %q", source, dir)
	}
	return source
}

func FuzzNoNameLeadsAVolumeOutside(f *testing.F) {
	for _, name := range []string{"data", "", ".", "..", "/", "x/../../../outside", "a\x00b"} {
		f.Add(name, "")
		f.Add("data", name)
	}
	f.Fuzz(func(t *testing.T, name, subPath string) {
		parent := t.TempDir()
		dir := filepath.Join(parent, "kubelet")
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		for _, source := range []core.VolumeSource{
			claimSource,
			{HostPath: &core.HostPathVolumeSource{Path: name}},
			{DownwardAPI: &core.DownwardAPIVolumeSource{Items: []core.DownwardAPIVolumeFile{{Path: subPath}}}},
			{NFS: &core.NFSVolumeSource{Path: name}},
			{EmptyDir: &core.EmptyDirVolumeSource{}},
		} {
			mountWithin(t, instanceWith(dir, name, subPath, source), dir)
		}
		if entries, _ := os.ReadDir(parent); len(entries) != 1 {
			t.Errorf("entries of the parent directory: got %v, want only kubelet", entries)
		}
	})
}

func TestEachVolumeNameHasItsOwnDirectory(t *testing.T) {
	dir := t.TempDir()
	seen := map[string]bool{"": true}
	for _, name := range []string{"a", "a/", "b/../volume-a", strings.Repeat("a", 253)} {
		source := mountWithin(t, instanceWith(dir, name, "", claimSource), dir)
		if seen[source] {
			t.Errorf("directory of the volume %q: got %q, want one of its own", name, source)
		}
		seen[source] = true
	}
}

func TestPodsShareANetworkVolume(t *testing.T) {
	dir := t.TempDir()
	mount := func(pod string, source core.NFSVolumeSource) string {
		return mountWithin(t, instanceWith(dir, pod, "", core.VolumeSource{NFS: &source}), dir)
	}
	writer := mount("a", core.NFSVolumeSource{Path: "/x"})
	reader := mount("b", core.NFSVolumeSource{Path: "/x", ReadOnly: true})
	if reader != writer {
		t.Errorf("directory of a reader of /x: got %q, want the writer's %q", reader, writer)
	}
	if other := mount("c", core.NFSVolumeSource{Path: "/y"}); other == writer {
		t.Errorf("directory of /y: got %q like /x, want another", other)
	}
}

func TestAHostPathMayBeAFileAtASystemPath(t *testing.T) {
	dir := t.TempDir()
	in := instanceWith(dir, "data", "", core.VolumeSource{
		HostPath: &core.HostPathVolumeSource{Path: "/a/b", Type: new(core.HostPathFileOrCreate)},
	})
	in.container.process, in.container.spec.VolumeMounts[0].MountPath = &Process{}, "/etc/passwd"
	if _, err := os.ReadFile(mountWithin(t, in, dir)); err != nil {
		t.Errorf("reading the volume: got %v, want a file", err)
	}
}

// A container that mounts the hostPath /a can replace /a/b before another one restarts.
func TestAHostPathThatBecomesALinkStaysInTheNode(t *testing.T) {
	dir := t.TempDir()
	in := instanceWith(dir, "data", "", core.VolumeSource{HostPath: &core.HostPathVolumeSource{Path: "/a/b"}})
	source := mountWithin(t, in, dir)
	if err := errors.Join(os.Remove(source), os.Symlink(t.TempDir(), source)); err != nil {
		t.Fatal(err)
	}
	if mountWithin(t, in, dir) == "" {
		t.Error("mount of the link: got a refusal, want a path in the node")
	}
}
