// Package podfiles gives a Pod's stub the variables and files that a kubelet would give its first
// container. It supports literal values, ConfigMaps and Secrets, and omits other or missing sources.
// Container does the same for the controller's own processes.
package podfiles

import (
	"errors"
	"fmt"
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

// Write creates the shell script envFile, which exports the variables, and the mounted files under
// the directory root. It fails if a file cannot be written.
func Write(stored *unstructured.Unstructured, objects []*unstructured.Unstructured, envFile, root string) error {
	var pod core.Pod
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(stored.Object, &pod); err != nil {
		return err
	}
	s := sources(slices.DeleteFunc(slices.Clone(objects), func(o *unstructured.Unstructured) bool { return o.GetNamespace() != pod.Namespace }))
	container, script := pod.Spec.Containers[0], ""
	for name, value := range s.environment(container) {
		if shellName.MatchString(name) {
			script += fmt.Sprintf("export %s='%s'\n", name, strings.ReplaceAll(value, "'", `'\''`))
		}
	}
	err := errors.Join(os.WriteFile(envFile, []byte(script), 0o600), os.Mkdir(root, 0o700))
	for _, mount := range container.VolumeMounts {
		err = errors.Join(err, writeMount(mount, s.files(pod.Spec.Volumes, mount.Name), root))
	}
	return err
}

func writeMount(mount core.VolumeMount, files map[string]string, root string) (err error) {
	for name, content := range files {
		if relative, _ := filepath.Rel(mount.SubPath, name); filepath.IsLocal(relative) {
			path := root + filepath.Join("/", mount.MountPath, relative)
			if old, missing := os.ReadFile(path); missing != nil || string(old) != content { // a write wakes file watchers
				err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o700))
			}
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

func (s sources) environment(container core.Container) map[string]string {
	variables := map[string]string{}
	for _, v := range container.Env {
		if v.ValueFrom == nil {
			variables[v.Name] = expand(v.Value, variables)
		} else if ref := v.ValueFrom.SecretKeyRef; ref != nil {
			maps.Copy(variables, s.data("Secret", ref.Name, core.KeyToPath{Key: ref.Key, Path: v.Name}))
		} else if ref := v.ValueFrom.ConfigMapKeyRef; ref != nil {
			maps.Copy(variables, s.data("ConfigMap", ref.Name, core.KeyToPath{Key: ref.Key, Path: v.Name}))
		}
	}
	return variables
}

// expand replaces $$ by $, and $(NAME) by the value of an earlier variable.
func expand(text string, variables map[string]string) string {
	return reference.ReplaceAllStringFunc(text, func(match string) string {
		if match == "$$" {
			return "$"
		} else if value, found := variables[match[2:len(match)-1]]; found {
			return value
		}
		return match
	})
}

// files returns the contents of the named volume by relative path.
func (s sources) files(volumes []core.Volume, name string) map[string]string {
	files := map[string]string{}
	for _, v := range volumes {
		switch {
		case v.Name != name:
		case v.ConfigMap != nil:
			return s.data("ConfigMap", v.ConfigMap.Name, v.ConfigMap.Items...)
		case v.Secret != nil:
			return s.data("Secret", v.Secret.SecretName, v.Secret.Items...)
		case v.Projected != nil:
			for _, p := range v.Projected.Sources {
				if p.ConfigMap != nil {
					maps.Copy(files, s.data("ConfigMap", p.ConfigMap.Name, p.ConfigMap.Items...))
				} else if p.Secret != nil {
					maps.Copy(files, s.data("Secret", p.Secret.Name, p.Secret.Items...))
				}
			}
		}
	}
	return files
}
