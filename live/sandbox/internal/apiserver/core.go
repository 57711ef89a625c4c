package apiserver

import (
	"net/http"

	"k8s.io/apiserver/pkg/authorization/authorizer"
	"k8s.io/apiserver/pkg/registry/generic"
	"k8s.io/apiserver/pkg/registry/rest"
	genericapiserver "k8s.io/apiserver/pkg/server"
	serverstorage "k8s.io/apiserver/pkg/server/storage"
	clients "k8s.io/client-go/kubernetes"
	"k8s.io/kubernetes/pkg/api/legacyscheme"
	kubernetescore "k8s.io/kubernetes/pkg/apis/core"
	kubelet "k8s.io/kubernetes/pkg/kubelet/client"
	configmaps "k8s.io/kubernetes/pkg/registry/core/configmap/storage"
	endpoints "k8s.io/kubernetes/pkg/registry/core/endpoint/storage"
	events "k8s.io/kubernetes/pkg/registry/core/event/storage"
	limitranges "k8s.io/kubernetes/pkg/registry/core/limitrange/storage"
	namespaces "k8s.io/kubernetes/pkg/registry/core/namespace/storage"
	nodes "k8s.io/kubernetes/pkg/registry/core/node/storage"
	volumes "k8s.io/kubernetes/pkg/registry/core/persistentvolume/storage"
	claims "k8s.io/kubernetes/pkg/registry/core/persistentvolumeclaim/storage"
	pods "k8s.io/kubernetes/pkg/registry/core/pod/storage"
	podtemplates "k8s.io/kubernetes/pkg/registry/core/podtemplate/storage"
	replicationcontrollers "k8s.io/kubernetes/pkg/registry/core/replicationcontroller/storage"
	resourcequotas "k8s.io/kubernetes/pkg/registry/core/resourcequota/storage"
	secrets "k8s.io/kubernetes/pkg/registry/core/secret/storage"
	"k8s.io/kubernetes/pkg/registry/core/service/ipallocator"
	services "k8s.io/kubernetes/pkg/registry/core/service/storage"
	serviceaccounts "k8s.io/kubernetes/pkg/registry/core/serviceaccount/storage"
)

// coreKinds provides the kinds of the group without a name. Kubernetes has a provider of its own for them, but that one starts
// controllers which hand out addresses and repair them.
type coreKinds struct {
	client     clients.Interface
	authorizer authorizer.Authorizer
}

// storageMaker collects storages until the first error.
type storageMaker struct {
	storages map[string]rest.Storage
	err      error
}

func (m *storageMaker) add(name string, storage rest.Storage, err error) {
	m.storages[name] = storage
	if m.err == nil {
		m.err = err
	}
}

func (c coreKinds) NewRESTStorage(_ serverstorage.APIResourceConfigSource, getter generic.RESTOptionsGetter) (genericapiserver.APIGroupInfo, error) {
	group := genericapiserver.NewDefaultAPIGroupInfo("", legacyscheme.Scheme, legacyscheme.ParameterCodec, legacyscheme.Codecs)
	m := &storageMaker{storages: map[string]rest.Storage{}}
	c.addPlain(m, getter)
	c.addWorkloads(m, getter)
	group.VersionedResourcesStorageMap["v1"] = m.storages
	return group, m.err
}

func (c coreKinds) addPlain(m *storageMaker, getter generic.RESTOptionsGetter) {
	configMap, err := configmaps.NewREST(getter)
	m.add("configmaps", configMap, err)
	secret, err := secrets.NewREST(getter)
	m.add("secrets", secret, err)
	event, err := events.NewREST(getter, 3600)
	m.add("events", event, err)
	limitRange, err := limitranges.NewREST(getter)
	m.add("limitranges", limitRange, err)
	podTemplate, err := podtemplates.NewREST(getter)
	m.add("podtemplates", podTemplate, err)

	quota, quotaStatus, err := resourcequotas.NewREST(getter)
	m.add("resourcequotas", quota, err)
	m.add("resourcequotas/status", quotaStatus, err)
	volume, volumeStatus, err := volumes.NewREST(getter)
	m.add("persistentvolumes", volume, err)
	m.add("persistentvolumes/status", volumeStatus, err)
	claim, claimStatus, err := claims.NewREST(getter)
	m.add("persistentvolumeclaims", claim, err)
	m.add("persistentvolumeclaims/status", claimStatus, err)
	namespace, namespaceStatus, finalize, err := namespaces.NewREST(getter)
	m.add("namespaces", namespace, err)
	m.add("namespaces/status", namespaceStatus, err)
	m.add("namespaces/finalize", finalize, err)

	controller, err := replicationcontrollers.NewStorage(getter)
	m.add("replicationcontrollers", controller.Controller, err)
	m.add("replicationcontrollers/status", controller.Status, err)
	m.add("replicationcontrollers/scale", controller.Scale, err)
}

func (c coreKinds) addWorkloads(m *storageMaker, getter generic.RESTOptionsGetter) {
	endpoint, err := endpoints.NewREST(getter)
	m.add("endpoints", endpoint, err)
	node, err := nodes.NewStorage(getter, kubelet.KubeletClientConfig{}, http.DefaultTransport)
	if err != nil {
		m.err = err
		return
	}
	m.add("nodes", node.Node, nil)
	m.add("nodes/status", node.Status, nil)

	// There is no kubelet; the proxy serves Pod logs and exec.
	pod, err := pods.NewStorage(getter, node.KubeletConnectionInfo, http.DefaultTransport, c.client.PolicyV1(), c.authorizer)
	if err != nil {
		m.err = err
		return
	}
	m.add("pods", pod.Pod, nil)
	m.add("pods/status", pod.Status, nil)
	m.add("pods/binding", pod.Binding, nil)
	m.add("pods/eviction", pod.Eviction, nil)
	m.add("pods/ephemeralcontainers", pod.EphemeralContainers, nil)
	m.add("pods/resize", pod.Resize, nil)
	m.add("pods/log", pod.Log, nil)
	m.add("pods/exec", pod.Exec, nil)

	account, err := serviceaccounts.NewREST(getter, nil, nil, 0, pod.Pod.Store, m.storages["secrets"].(rest.Getter), node.Node.Store, false, 0)
	m.add("serviceaccounts", account, err)
	ipv4 := map[kubernetescore.IPFamily]ipallocator.Interface{kubernetescore.IPv4Protocol: &addresses{}}
	service, serviceStatus, _, err := services.NewREST(getter, kubernetescore.IPv4Protocol, ipv4, &ports{}, endpoint, pod.Pod, http.DefaultTransport)
	m.add("services", service, err)
	m.add("services/status", serviceStatus, err)
}
