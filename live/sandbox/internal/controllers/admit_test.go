package controllers

import (
	"encoding/json"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/apiserver/pkg/registry/rest"
	"k8s.io/kubernetes/pkg/api/legacyscheme"
	"k8s.io/kubernetes/pkg/registry/apps/controllerrevision"
	"k8s.io/kubernetes/pkg/registry/apps/daemonset"
	"k8s.io/kubernetes/pkg/registry/apps/deployment"
	"k8s.io/kubernetes/pkg/registry/apps/replicaset"
	"k8s.io/kubernetes/pkg/registry/apps/statefulset"
	jobs "k8s.io/kubernetes/pkg/registry/batch/job"
	"k8s.io/kubernetes/pkg/registry/core/configmap"
	"k8s.io/kubernetes/pkg/registry/core/endpoint"
	"k8s.io/kubernetes/pkg/registry/core/namespace"
	"k8s.io/kubernetes/pkg/registry/core/node"
	"k8s.io/kubernetes/pkg/registry/core/persistentvolume"
	"k8s.io/kubernetes/pkg/registry/core/persistentvolumeclaim"
	"k8s.io/kubernetes/pkg/registry/core/pod"
	"k8s.io/kubernetes/pkg/registry/core/secret"
	"k8s.io/kubernetes/pkg/registry/core/service"
	"k8s.io/kubernetes/pkg/registry/core/serviceaccount"
	"k8s.io/kubernetes/pkg/registry/discovery/endpointslice"
	"k8s.io/kubernetes/pkg/registry/policy/poddisruptionbudget"
	"k8s.io/kubernetes/pkg/registry/storage/storageclass"

	_ "k8s.io/kubernetes/pkg/apis/apps/install"
	_ "k8s.io/kubernetes/pkg/apis/autoscaling/install"
	_ "k8s.io/kubernetes/pkg/apis/batch/install"
	_ "k8s.io/kubernetes/pkg/apis/core/install"
	_ "k8s.io/kubernetes/pkg/apis/discovery/install"
	_ "k8s.io/kubernetes/pkg/apis/policy/install"
	_ "k8s.io/kubernetes/pkg/apis/storage/install"
)

// strategy is the API server's preparation and validation logic for one kind.
type strategy interface {
	rest.RESTCreateStrategy
	rest.RESTUpdateStrategy
}

// strategies holds the strategies of each kind and of its status subresource.
var strategies = map[string][2]strategy{
	"ConfigMap":             {configmap.Strategy},
	"ControllerRevision":    {controllerrevision.Strategy},
	"DaemonSet":             {daemonset.Strategy, daemonset.StatusStrategy},
	"Deployment":            {deployment.Strategy, deployment.StatusStrategy},
	"EndpointSlice":         {endpointslice.Strategy},
	"Endpoints":             {endpoint.Strategy},
	"Job":                   {jobs.Strategy, jobs.StatusStrategy},
	"Namespace":             {namespace.Strategy, namespace.StatusStrategy},
	"Node":                  {node.Strategy, node.StatusStrategy},
	"PersistentVolume":      {persistentvolume.Strategy, persistentvolume.StatusStrategy},
	"PersistentVolumeClaim": {persistentvolumeclaim.Strategy, persistentvolumeclaim.StatusStrategy},
	"Pod":                   {pod.Strategy, pod.StatusStrategy},
	"PodDisruptionBudget":   {poddisruptionbudget.Strategy, poddisruptionbudget.StatusStrategy},
	"ReplicaSet":            {replicaset.Strategy, replicaset.StatusStrategy},
	"Secret":                {secret.Strategy},
	"Service":               {service.Strategy, service.StatusStrategy},
	"ServiceAccount":        {serviceaccount.Strategy},
	"StatefulSet":           {statefulset.Strategy, statefulset.StatusStrategy},
	"StorageClass":          {storageclass.Strategy},
}

// addresses holds the Service fields that the API server's storage layer allocates.
var addresses = fields{"clusterIP": "10.96.0.7", "ipFamilies": []any{"IPv4"}, "ipFamilyPolicy": "SingleStack", "internalTrafficPolicy": "Cluster"}

var codecs = serializer.NewCodecFactory(legacyscheme.Scheme, serializer.EnableStrict)

// admit returns an object as a real API server would store it, with defaults. It fails on an
// unknown field, an invalid value or a forbidden update. `old` is nil for a create.
func admit(t *testing.T, object, old fields, status bool) fields {
	t.Helper()
	which, builtIn := strategies[text(object, "kind")]
	if !builtIn {
		return object
	}
	if old == nil && text(object, "kind") == "Service" {
		object = with(object, "spec", merged(addresses, part(object, "spec")))
		part(object, "spec")["clusterIPs"] = []any{text(object, "spec", "clusterIP")}
	}
	now, version := decode(t, object)
	ctx := request.WithNamespace(t.Context(), text(object, "metadata", "namespace"))
	ctx = request.WithRequestInfo(ctx, &request.RequestInfo{APIGroup: version.Group, APIVersion: version.Version})
	var err error
	switch {
	case old == nil:
		err = rest.BeforeCreate(which[0], ctx, now)
	case status:
		before, _ := decode(t, old)
		err = rest.BeforeUpdate(which[1], ctx, now, before)
	default:
		before, _ := decode(t, old)
		err = rest.BeforeUpdate(which[0], ctx, now, before)
	}
	if err != nil {
		written, _ := json.Marshal(object)
		t.Fatalf("%v\n%s", err, written)
	}
	written, err := runtime.Encode(codecs.LegacyCodec(version), now)
	if err != nil {
		t.Fatal(err)
	}
	stored := &unstructured.Unstructured{}
	if err := stored.UnmarshalJSON(written); err != nil {
		t.Fatal(err)
	}
	return stored.Object
}

func decode(t *testing.T, object fields) (runtime.Object, schema.GroupVersion) {
	t.Helper()
	written, err := json.Marshal(object)
	if err != nil {
		t.Fatal(err)
	}
	decoded, kind, err := codecs.UniversalDecoder().Decode(written, nil, nil)
	if err != nil {
		t.Fatalf("%v\n%s", err, written)
	}
	return decoded, kind.GroupVersion()
}
