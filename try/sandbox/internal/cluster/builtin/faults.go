package builtin

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/controllers"
)

// faults injects the values of cluster-fault. Each hits the first eligible object once. The snapshot
// records that, so a restart does not repeat the fault. Only jobs-pruned recurs.
type faults struct {
	enabled    []string
	isDowntime bool   // whether the controller's restart is being delayed
	injecting  string // the fault that the current action injects, if any
}

// apply returns the options for one action. They enable the faults that are not yet injected.
func (f *faults) apply(options controllers.Options, injected []string) controllers.Options {
	f.injecting = ""
	for _, name := range f.enabled {
		if slices.Contains(injected, name) {
			continue
		}
		hits := func(*unstructured.Unstructured) bool { return f.choose(name) }
		switch name {
		case "pod-fails":
			options.PodFails = func(pod *unstructured.Unstructured) bool { return !controllers.RunsForever(pod) && hits(pod) }
		case "pod-evicted":
			options.PodEvicted = hits
		case "job-lost":
			options.JobLost = hits
		case "jobs-pruned":
			options.PruneJobs = f.isDowntime
		}
	}
	return options
}

// choose makes the current action inject a fault. It returns false if that action has one already.
func (f *faults) choose(name string) bool {
	if f.injecting != "" {
		return false
	}
	f.injecting = name
	return true
}
