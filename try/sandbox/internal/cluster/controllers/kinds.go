package controllers

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

var (
	podKind            = schema.GroupKind{Kind: "Pod"}
	namespaceKind      = schema.GroupKind{Kind: "Namespace"}
	nodeKind           = schema.GroupKind{Kind: "Node"}
	secretKind         = schema.GroupKind{Kind: "Secret"}
	serviceKind        = schema.GroupKind{Kind: "Service"}
	endpointsKind      = schema.GroupKind{Kind: "Endpoints"}
	serviceAccountKind = schema.GroupKind{Kind: "ServiceAccount"}
	configMapKind      = schema.GroupKind{Kind: "ConfigMap"}
	claimKind          = schema.GroupKind{Kind: "PersistentVolumeClaim"}
	volumeKind         = schema.GroupKind{Kind: "PersistentVolume"}
	deploymentKind     = schema.GroupKind{Group: "apps", Kind: "Deployment"}
	replicaSetKind     = schema.GroupKind{Group: "apps", Kind: "ReplicaSet"}
	statefulSetKind    = schema.GroupKind{Group: "apps", Kind: "StatefulSet"}
	daemonSetKind      = schema.GroupKind{Group: "apps", Kind: "DaemonSet"}
	revisionKind       = schema.GroupKind{Group: "apps", Kind: "ControllerRevision"}
	jobKind            = schema.GroupKind{Group: "batch", Kind: "Job"}
	cronJobKind        = schema.GroupKind{Group: "batch", Kind: "CronJob"}
	sliceKind          = schema.GroupKind{Group: "discovery.k8s.io", Kind: "EndpointSlice"}
	budgetKind         = schema.GroupKind{Group: "policy", Kind: "PodDisruptionBudget"}
	definitionKind     = schema.GroupKind{Group: "apiextensions.k8s.io", Kind: "CustomResourceDefinition"}
	storageClassKind   = schema.GroupKind{Group: "storage.k8s.io", Kind: "StorageClass"}
)

// Kind describes how a custom kind is served.
type Kind struct {
	Resource   string // the plural name used in URL paths
	Namespaced bool
}

// KindsOf reads the custom kinds from their CustomResourceDefinitions.
func KindsOf(definitions []*unstructured.Unstructured) map[schema.GroupKind]Kind {
	kinds := map[schema.GroupKind]Kind{}
	for _, definition := range definitions {
		spec := part(definition.Object, "spec")
		kind := schema.GroupKind{Group: text(spec, "group"), Kind: text(spec, "names", "kind")}
		kinds[kind] = Kind{Resource: text(spec, "names", "plural"), Namespaced: text(spec, "scope") == "Namespaced"}
	}
	return kinds
}

// customKind looks in Options.Kinds and in the CustomResourceDefinitions among the objects.
func (w *state) customKind(kind schema.GroupKind) (Kind, bool) {
	for _, o := range w.kinds[definitionKind] {
		if text(o.spec, "group") == kind.Group && text(o.spec, "names", "kind") == kind.Kind {
			return KindsOf([]*unstructured.Unstructured{o.stored})[kind], true
		}
	}
	custom, ok := w.options.Kinds[kind]
	return custom, ok
}

// resource returns a kind's API resource. For built-in kinds, apimachinery derives the plural.
func (w *state) resource(kind schema.GroupKind, apiVersion string) schema.GroupVersionResource {
	version := "v1"
	if apiVersion != "" {
		version = apiVersion[strings.LastIndex(apiVersion, "/")+1:]
	}
	if custom, ok := w.customKind(kind); ok {
		return schema.GroupVersionResource{Group: kind.Group, Version: version, Resource: custom.Resource}
	}
	resource, _ := meta.UnsafeGuessKindToResource(kind.WithVersion(version))
	return resource
}

// served reports whether a kind is served and whether it is namespaced.
func (w *state) served(kind schema.GroupKind) (namespaced, ok bool) {
	if custom, ok := w.customKind(kind); ok {
		return custom.Namespaced, true
	}
	return !clusterWide[kind.Kind] || !builtIn(kind.Group), w.options.Kinds == nil || builtIn(kind.Group)
}

func builtIn(group string) bool {
	switch group {
	case "", "apps", "batch", "autoscaling", "policy":
		return true
	}
	return strings.HasSuffix(group, ".k8s.io") && strings.Count(group, ".") == 2
}

// clusterWide lists the built-in cluster-scoped kinds.
var clusterWide = map[string]bool{
	"Namespace": true, "Node": true, "PersistentVolume": true, "ClusterRole": true, "ClusterRoleBinding": true,
	"CustomResourceDefinition": true, "APIService": true, "StorageClass": true, "IngressClass": true, "PriorityClass": true,
	"RuntimeClass": true, "CSIDriver": true, "CSINode": true, "VolumeAttachment": true, "CertificateSigningRequest": true,
	"ValidatingWebhookConfiguration": true, "MutatingWebhookConfiguration": true, "FlowSchema": true,
	"ValidatingAdmissionPolicy": true, "ValidatingAdmissionPolicyBinding": true, "PriorityLevelConfiguration": true,
	"MutatingAdmissionPolicy": true, "MutatingAdmissionPolicyBinding": true, "ClusterTrustBundle": true,
}
