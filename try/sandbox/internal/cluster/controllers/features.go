package controllers

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/protocol"
)

//go:embed features.yaml
var featuresText []byte

// featureList is the content of features.yaml.
type featureList struct {
	Fields        map[string][]string
	Kinds         []string
	BeyondManager []string
}

var features = sync.OnceValue(func() (all featureList) {
	if err := yaml.UnmarshalStrict(featuresText, &all); err != nil {
		panic(fmt.Errorf("features.yaml: %w", err))
	}
	return all
})

// usage reports whether an object uses a feature at the time of the state.
type usage func(*state, *object) bool

// gaps lists the known features that are missing although features.yaml accepts their fields.
var gaps = []struct {
	kind, name string
	isUsed     usage
}{
	{"DaemonSet", "spec.template.spec.affinity", sets("spec", "template", "spec", "affinity", "nodeAffinity")},
	{"DaemonSet", "spec.template.spec.nodeSelector", sets("spec", "template", "spec", "nodeSelector")},
	{"Endpoints", "mirroring", needsMirroring},
	{"Node", "spec.taints", sets("spec", "taints")},
	{"Pod", "on a missing Node", hasMissingNode},
	{"Pod", "change in place that restarts a stub or a real container", isLeftUnchanged},
	{"Service", "topology-mode", sets("metadata", "annotations", "service.kubernetes.io/topology-mode")},
}

func sets(path ...string) usage {
	return func(_ *state, o *object) bool { return !empty(at(o.all, path...)) }
}

// hasMissingNode holds for a Pod that a real cluster would delete.
func hasMissingNode(w *state, pod *object) bool {
	node := text(pod.spec, "nodeName")
	return node != "" && w.find(nodeKind, "", node) == nil
}

// isLeftUnchanged holds for a Pod whose programs run on although its spec demands their restart.
func isLeftUnchanged(w *state, pod *object) bool {
	return ready(pod) && !pod.deleting && slices.ContainsFunc(list(pod.spec, "containers"), func(container any) bool {
		return mustRestart(w, pod, container)
	})
}

// needsMirroring holds for Endpoints that a client maintains. A real cluster copies them to EndpointSlices.
func needsMirroring(_ *state, endpoints *object) bool {
	isSkipped := text(endpoints.labels(), "endpointslice.kubernetes.io/skip-mirror") == "true"
	return !isSkipped && text(endpoints.labels(), endpointsManager) == "" && !empty(at(endpoints.all, "subsets"))
}

// MissingFeatures collects the kinds and fields that a run uses and the sandbox does not implement. Its keys are
// the names of the features.
type MissingFeatures map[string]*protocol.MissingFeature

// AddObject checks one version of an object against features.yaml.
func (m MissingFeatures) AddObject(stored *unstructured.Unstructured) {
	if !hasBuiltInKind(stored) {
		return
	}
	kind := stored.GetKind()
	if accepted, isListed := features().Fields[kind]; isListed {
		for _, path := range unlistedFields(part(stored.Object, "spec"), "", accepted) {
			m.Add(kind, kind+" spec."+path)
		}
	} else if !slices.Contains(features().Kinds, kind) {
		m.Add(kind, kind)
	}
}

// AddIdleCluster checks all objects of a converged cluster, also for the gaps.
func (m MissingFeatures) AddIdleCluster(objects []*unstructured.Unstructured, now time.Time) {
	w := newState(objects, Options{Now: now})
	for _, o := range w.objects {
		m.AddObject(o.stored)
		for _, gap := range gaps {
			if o.kind.Kind == gap.kind && hasBuiltInKind(o.stored) && gap.isUsed(w, o) {
				m.Add(gap.kind, gap.kind+" "+gap.name)
			}
		}
	}
}

func hasBuiltInKind(o *unstructured.Unstructured) bool {
	return scheme.Scheme.IsGroupRegistered(o.GroupVersionKind().Group)
}

const managerRemedy = "set `cluster-controllers: [real]`"

// Add records a feature of a kind, such as ("Job", "Job spec.successPolicy").
func (m MissingFeatures) Add(kind, name string) {
	remedy := managerRemedy
	if slices.Contains(features().BeyondManager, kind) {
		remedy = "test it on a real cluster"
	}
	m[name] = &protocol.MissingFeature{Name: name, Remedy: remedy}
}

// Sorted returns the features by name. If the real kube-controller-manager runs, it omits that program's features.
func (m MissingFeatures) Sorted(hasManager bool) (sorted []*protocol.MissingFeature) {
	for _, name := range slices.Sorted(maps.Keys(m)) {
		if !hasManager || m[name].Remedy != managerRemedy {
			sorted = append(sorted, m[name])
		}
	}
	return sorted
}

// unlistedFields returns the paths of the fields that are not accepted, in any order. prefix is the path of all.
func unlistedFields(all fields, prefix string, accepted []string) (paths []string) {
	for name, value := range all {
		path := prefix + name
		isPart := func(other string) bool { return strings.HasPrefix(other, path+".") }
		switch {
		case value == nil || slices.Contains(accepted, path):
		case slices.ContainsFunc(accepted, isPart):
			paths = append(paths, unlistedFields(part(value), path+".", accepted)...)
		case !slices.Contains(accepted, fmt.Sprintf("%s=%v", path, value)):
			paths = append(paths, path)
		}
	}
	return paths
}
