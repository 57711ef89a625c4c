// Package podfiles resolves the variables and files that a kubelet gives a container: a real one, a Pod's
// stub, or a process of the controller.
package podfiles

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

var (
	reference = regexp.MustCompile(`\$\$|\$\([^)]*\)`)
	shellName = regexp.MustCompile(`^[A-Za-z_]\w*$`)
)

// sources are the objects of the Pod's namespace.
type sources []*unstructured.Unstructured

// TokenSource returns the Pod's ServiceAccount token for an audience, which is empty for the API server.
type TokenSource func(audience string) string

// WriteForStub creates the shell script envFile, which exports the variables, and the mounted files under
// the directory root. It fails if a variable has no source or a file cannot be written.
func (c *Container) WriteForStub(objects []*unstructured.Unstructured, token TokenSource, envFile, root string) error {
	variables, err := c.HostVariables(objects)
	script := ""
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if shellName.MatchString(name) {
			script += fmt.Sprintf("export %s='%s'\n", name, strings.ReplaceAll(variables[name], "'", `'\''`))
		}
	}
	dir, openErr := openRoot(root)
	if openErr != nil {
		return openErr
	}
	defer dir.Close()
	err = errors.Join(err, os.WriteFile(envFile, []byte(script), 0o600))
	for _, mount := range c.Spec.VolumeMounts {
		for _, v := range c.Pod.Spec.Volumes {
			if v.Name == mount.Name {
				files, _ := c.Volume(v, objects, token)
				err = errors.Join(err, writeMount(mount, files, dir))
			}
		}
	}
	return err
}

// openRoot creates a directory if necessary, and opens it so that no name or link leads out of it.
func openRoot(path string) (*os.Root, error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, err
	}
	return os.OpenRoot(path)
}

// pathIn returns the path of a mount's file, relative to the container's root.
func pathIn(mount core.VolumeMount, name string) string {
	return filepath.Join(".", filepath.Join("/", mount.MountPath, name))
}

func writeMount(mount core.VolumeMount, files map[string]File, root *os.Root) (err error) {
	for name, file := range files {
		if relative, _ := filepath.Rel(mount.SubPath, name); filepath.IsLocal(relative) {
			path := pathIn(mount, relative)
			err = errors.Join(err, root.MkdirAll(filepath.Dir(path), 0o700), root.WriteFile(path, []byte(file.Data), 0o700))
		}
	}
	return err
}

// data returns the decoded entries of a ConfigMap or Secret: all of them, or the items by path.
func (s sources) data(kind, name string, items ...core.KeyToPath) map[string]string {
	var configMap core.ConfigMap
	var secret core.Secret
	for _, o := range s {
		if o.GetKind() == kind && o.GetName() == name && o.GetAPIVersion() == "v1" {
			runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, map[string]any{"ConfigMap": &configMap, "Secret": &secret}[kind])
		}
	}
	all, selected := map[string]string{}, map[string]string{}
	maps.Copy(all, configMap.Data)
	for _, binary := range []map[string][]byte{configMap.BinaryData, secret.Data} {
		for key, value := range binary {
			all[key] = string(value)
		}
	}
	if len(items) == 0 {
		return all
	}
	for _, item := range items {
		if value, found := all[item.Key]; found {
			selected[item.Path] = value
		}
	}
	return selected
}

// Expand replaces $$ by $, and $(NAME) by the value of an earlier variable.
func Expand(text string, variables map[string]string) string {
	return reference.ReplaceAllStringFunc(text, func(match string) string {
		if match == "$$" {
			return "$"
		} else if value, found := variables[match[2:len(match)-1]]; found {
			return value
		}
		return match
	})
}

// projectionsOf expresses a volume as a projected one, and returns its default mode, which may be nil. It
// returns no projection for a volume that holds no objects.
func projectionsOf(v core.Volume) (all []core.VolumeProjection, mode *int32) {
	switch {
	case v.ConfigMap != nil:
		source := &core.ConfigMapProjection{LocalObjectReference: v.ConfigMap.LocalObjectReference, Items: v.ConfigMap.Items}
		return []core.VolumeProjection{{ConfigMap: source}}, v.ConfigMap.DefaultMode
	case v.Secret != nil:
		source := &core.SecretProjection{LocalObjectReference: core.LocalObjectReference{Name: v.Secret.SecretName}, Items: v.Secret.Items}
		return []core.VolumeProjection{{Secret: source}}, v.Secret.DefaultMode
	case v.DownwardAPI != nil:
		return []core.VolumeProjection{{DownwardAPI: &core.DownwardAPIProjection{Items: v.DownwardAPI.Items}}}, v.DownwardAPI.DefaultMode
	case v.Projected != nil:
		return v.Projected.Sources, v.Projected.DefaultMode
	}
	return nil, nil
}

// projected returns the entries of a projection of a ConfigMap or Secret, and its items.
func (s sources) projected(p core.VolumeProjection) (map[string]string, []core.KeyToPath) {
	switch {
	case p.ConfigMap != nil:
		return s.data("ConfigMap", p.ConfigMap.Name, p.ConfigMap.Items...), p.ConfigMap.Items
	case p.Secret != nil:
		return s.data("Secret", p.Secret.Name, p.Secret.Items...), p.Secret.Items
	}
	return nil, nil
}

// File is an entry of a volume.
type File struct {
	Data string
	Mode fs.FileMode
}

// Volume returns the files of a volume by their relative path, and whether it is of a kind that holds
// objects.
func (c *Container) Volume(v core.Volume, objects []*unstructured.Unstructured, token TokenSource) (files map[string]File, isProjected bool) {
	projections, defaultMode := projectionsOf(v)
	if len(projections) == 0 {
		return nil, false
	}
	files = map[string]File{}
	add := func(path, data string, mode *int32) {
		if filepath.IsLocal(path) {
			files[path] = File{data, fs.FileMode(*cmp.Or(mode, defaultMode, new(core.ProjectedVolumeSourceDefaultMode))) & fs.ModePerm}
		}
	}
	s := c.sources(objects)
	s = append(s, c.certificates(s)...)
	for _, p := range projections {
		data, items := s.projected(p)
		for path, text := range data {
			add(path, text, nil)
		}
		for _, item := range items {
			if text, found := data[item.Path]; found {
				add(item.Path, text, item.Mode)
			}
		}
		if p.ServiceAccountToken != nil {
			add(p.ServiceAccountToken.Path, token(p.ServiceAccountToken.Audience), nil)
		}
		if p.DownwardAPI != nil {
			for _, item := range p.DownwardAPI.Items {
				add(item.Path, c.downwardFile(item), item.Mode)
			}
		}
	}
	return files, true
}

func (c *Container) downwardFile(item core.DownwardAPIVolumeFile) string {
	if item.FieldRef != nil {
		return c.field(item.FieldRef.FieldPath)
	}
	values := map[string]string{}
	for _, spec := range slices.Concat(c.Pod.Spec.InitContainers, c.Pod.Spec.Containers) {
		if item.ResourceFieldRef != nil && spec.Name == item.ResourceFieldRef.ContainerName {
			(&Container{Spec: spec}).addResource(item.Path, item.ResourceFieldRef, values)
		}
	}
	return values[item.Path]
}
