package install

import (
	"cmp"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"stopgap.dev/sandbox/internal/run/manifest"
)

// podSpecOf takes a workload that the API server has accepted.
func podSpecOf(o *unstructured.Unstructured) (spec core.PodSpec) {
	if runtime.DefaultUnstructuredConverter.FromUnstructured(manifest.PodSpecOf(o), &spec) != nil {
		return core.PodSpec{}
	}
	return spec
}

// AccountOf returns the name of a workload's ServiceAccount.
func AccountOf(o *unstructured.Unstructured) string {
	spec := podSpecOf(o)
	//lint:ignore SA1019 Charts still write this field.
	return cmp.Or(spec.ServiceAccountName, spec.DeprecatedServiceAccount, "default")
}

// ImagesWithoutCommand returns the images whose entry point a workload relies on.
func ImagesWithoutCommand(o *unstructured.Unstructured) (names []string) {
	spec := podSpecOf(o)
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		if len(c.Command) == 0 && !slices.Contains(names, c.Image) {
			names = append(names, c.Image)
		}
	}
	return names
}
