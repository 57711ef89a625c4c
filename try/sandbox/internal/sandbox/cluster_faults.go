package sandbox

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/controllers"
)

// clusterFaults defines the values of cluster-fault. Each hits the first eligible object once.
// The snapshot records that, so a restart does not repeat the fault. Only jobs-pruned recurs.
// The value "busy" is a fault of single runs, which the search requests.
var clusterFaults = map[string]func(s *cluster, o *controllers.Options, now func() bool){
	"pod-fails": func(s *cluster, o *controllers.Options, now func() bool) {
		o.PodEnd = func(pod *unstructured.Unstructured) (string, int, string) {
			if now() {
				return "", 1, ""
			}
			return s.podEnd(pod)
		}
	},
	"pod-evicted": func(_ *cluster, o *controllers.Options, now func() bool) {
		o.PodEvicted = func(*unstructured.Unstructured) bool { return now() }
	},
	"jobs-pruned": func(s *cluster, o *controllers.Options, _ func() bool) { o.PruneJobs = s.isDowntime },
	"job-lost": func(_ *cluster, o *controllers.Options, now func() bool) {
		o.JobLost = func(*unstructured.Unstructured) bool { return now() }
	},
}

// with returns options that enable the cluster faults that are not yet injected.
func (s *cluster) with(injected []string) controllers.Options {
	options := s.options
	for _, what := range s.faults {
		if clusterFaults[what] == nil || slices.Contains(injected, what) {
			continue
		}
		clusterFaults[what](s, &options, func() bool {
			isNow := s.injecting == ""
			if isNow {
				s.injecting = what
			}
			return isNow
		})
	}
	return options
}
