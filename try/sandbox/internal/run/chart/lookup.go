package chart

import (
	"maps"
	"slices"
	"time"

	"helm.sh/helm/v4/pkg/chart/common"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/install"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

const definitionKind = "CustomResourceDefinition"

// cluster answers a chart's `lookup` as a new cluster would that has only CRDs.
// See: https://helm.sh/docs/chart_template_guide/functions_and_pipelines/#using-the-lookup-function
type cluster struct {
	served      common.VersionSet
	scheme      *runtime.Scheme
	definitions map[string]*apiextensions.CustomResourceDefinition // by name
}

// newCluster establishes crds at the time now. Of two with one name, the later counts, as in the sandbox.
// It omits malformed ones, which the sandbox reports.
func newCluster(served common.VersionSet, crds []*unstructured.Unstructured, now time.Time) *cluster {
	c := &cluster{served: served, scheme: runtime.NewScheme(), definitions: map[string]*apiextensions.CustomResourceDefinition{}}
	install.Install(c.scheme)
	for _, object := range crds {
		typed, err := c.scheme.New(object.GroupVersionKind())
		if err != nil || runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, typed) != nil {
			continue
		}
		c.scheme.Default(typed)
		crd := new(apiextensions.CustomResourceDefinition)
		if c.scheme.Convert(typed, crd, nil) != nil {
			continue
		}
		crd.Namespace, crd.Generation, crd.CreationTimestamp = "", 1, metav1.NewTime(now)
		crd.Status = establishedStatus(crd)
		c.definitions[crd.Name] = crd
	}
	return c
}

func establishedStatus(crd *apiextensions.CustomResourceDefinition) apiextensions.CustomResourceDefinitionStatus {
	status := apiextensions.CustomResourceDefinitionStatus{
		AcceptedNames: crd.Spec.Names,
		Conditions: []apiextensions.CustomResourceDefinitionCondition{
			{Type: apiextensions.NamesAccepted, Reason: "NoConflicts", Message: "no conflicts found"},
			{Type: apiextensions.Established, Reason: "InitialNamesAccepted", Message: "the initial names have been accepted"},
		},
	}
	for at := range status.Conditions {
		status.Conditions[at].Status, status.Conditions[at].LastTransitionTime = apiextensions.ConditionTrue, crd.CreationTimestamp
	}
	if version, err := apiextensions.GetCRDStorageVersion(crd); err == nil {
		status.StoredVersions = []string{version}
	}
	return status
}

// lookup returns an object, or a list if name is empty. An absent object is an empty map. So is a kind that
// the cluster lacks, where Helm may fail: the user's own cluster can have that kind.
func (c *cluster) lookup(apiVersion, kind, _, name string) (map[string]any, error) {
	if !c.served.Has(apiVersion + "/" + kind) {
		return map[string]any{}, nil
	}
	wanted := schema.FromAPIVersionAndKind(apiVersion, kind)
	var stored map[string]*apiextensions.CustomResourceDefinition
	if wanted.GroupKind() == apiextensions.Kind(definitionKind) {
		stored = c.definitions
	}
	if name != "" {
		if crd, exists := stored[name]; exists {
			return c.encode(crd, wanted.GroupVersion())
		}
		return map[string]any{}, nil
	}
	items := []any{}
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		item, err := c.encode(stored[name], wanted.GroupVersion())
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	return map[string]any{"apiVersion": apiVersion, "kind": kind + "List", "metadata": map[string]any{}, "items": items}, nil
}

// encode returns a copy, because a template can change it.
func (c *cluster) encode(crd *apiextensions.CustomResourceDefinition, version schema.GroupVersion) (map[string]any, error) {
	typed, err := c.scheme.ConvertToVersion(crd, version)
	if err != nil {
		return nil, err
	}
	return runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
}
