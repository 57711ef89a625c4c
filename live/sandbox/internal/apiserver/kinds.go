package apiserver

import (
	"fmt"
	"time"

	apidiscovery "k8s.io/api/apidiscovery/v2"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/apiserver/pkg/authorization/authorizerfactory"
	genericapi "k8s.io/apiserver/pkg/endpoints"
	"k8s.io/apiserver/pkg/endpoints/discovery"
	"k8s.io/apiserver/pkg/registry/generic"
	"k8s.io/apiserver/pkg/registry/rest"
	genericapiserver "k8s.io/apiserver/pkg/server"
	genericoptions "k8s.io/apiserver/pkg/server/options"
	serverstorage "k8s.io/apiserver/pkg/server/storage"
	"k8s.io/client-go/applyconfigurations"
	clients "k8s.io/client-go/kubernetes"
	restclient "k8s.io/client-go/rest"
	"k8s.io/kubernetes/pkg/api/legacyscheme"
	admissionregistrationrest "k8s.io/kubernetes/pkg/registry/admissionregistration/rest"
	appsrest "k8s.io/kubernetes/pkg/registry/apps/rest"
	authenticationrest "k8s.io/kubernetes/pkg/registry/authentication/rest"
	authorizationrest "k8s.io/kubernetes/pkg/registry/authorization/rest"
	autoscalingrest "k8s.io/kubernetes/pkg/registry/autoscaling/rest"
	batchrest "k8s.io/kubernetes/pkg/registry/batch/rest"
	certificatesrest "k8s.io/kubernetes/pkg/registry/certificates/rest"
	coordinationrest "k8s.io/kubernetes/pkg/registry/coordination/rest"
	discoveryrest "k8s.io/kubernetes/pkg/registry/discovery/rest"
	eventsrest "k8s.io/kubernetes/pkg/registry/events/rest"
	networkingrest "k8s.io/kubernetes/pkg/registry/networking/rest"
	noderest "k8s.io/kubernetes/pkg/registry/node/rest"
	policyrest "k8s.io/kubernetes/pkg/registry/policy/rest"
	rbacrest "k8s.io/kubernetes/pkg/registry/rbac/rest"
	schedulingrest "k8s.io/kubernetes/pkg/registry/scheduling/rest"
	storagerest "k8s.io/kubernetes/pkg/registry/storage/rest"

	_ "k8s.io/kubernetes/pkg/apis/admissionregistration/install"
	_ "k8s.io/kubernetes/pkg/apis/apps/install"
	_ "k8s.io/kubernetes/pkg/apis/authentication/install"
	_ "k8s.io/kubernetes/pkg/apis/authorization/install"
	_ "k8s.io/kubernetes/pkg/apis/autoscaling/install"
	_ "k8s.io/kubernetes/pkg/apis/batch/install"
	_ "k8s.io/kubernetes/pkg/apis/certificates/install"
	_ "k8s.io/kubernetes/pkg/apis/coordination/install"
	_ "k8s.io/kubernetes/pkg/apis/core/install"
	_ "k8s.io/kubernetes/pkg/apis/discovery/install"
	_ "k8s.io/kubernetes/pkg/apis/events/install"
	_ "k8s.io/kubernetes/pkg/apis/networking/install"
	_ "k8s.io/kubernetes/pkg/apis/node/install"
	_ "k8s.io/kubernetes/pkg/apis/policy/install"
	_ "k8s.io/kubernetes/pkg/apis/rbac/install"
	_ "k8s.io/kubernetes/pkg/apis/scheduling/install"
	_ "k8s.io/kubernetes/pkg/apis/storage/install"
)

// served are the versions that a cluster serves by default. The first of a group is the one that is stored.
var served = []schema.GroupVersion{
	{Group: "", Version: "v1"},
	{Group: "apps", Version: "v1"},
	{Group: "batch", Version: "v1"},
	{Group: "autoscaling", Version: "v2"},
	{Group: "autoscaling", Version: "v1"},
	{Group: "policy", Version: "v1"},
	{Group: "networking.k8s.io", Version: "v1"},
	{Group: "rbac.authorization.k8s.io", Version: "v1"},
	{Group: "storage.k8s.io", Version: "v1"},
	{Group: "discovery.k8s.io", Version: "v1"},
	{Group: "coordination.k8s.io", Version: "v1"},
	{Group: "events.k8s.io", Version: "v1"},
	{Group: "scheduling.k8s.io", Version: "v1"},
	{Group: "node.k8s.io", Version: "v1"},
	{Group: "certificates.k8s.io", Version: "v1"},
	{Group: "admissionregistration.k8s.io", Version: "v1"},
	{Group: "authorization.k8s.io", Version: "v1"},
	{Group: "authentication.k8s.io", Version: "v1"},
}

type provider interface {
	NewRESTStorage(serverstorage.APIResourceConfigSource, generic.RESTOptionsGetter) (genericapiserver.APIGroupInfo, error)
}

// installKinds adds Kubernetes' built-in kinds to the server for custom resources.
func (s *Server) installKinds(api *genericapiserver.GenericAPIServer, loopback *restclient.Config) error {
	client, err := clients.NewForConfig(loopback)
	if err != nil {
		return err
	}
	enabled := serverstorage.NewResourceConfig()
	enabled.EnableVersions(served...)
	etcd := s.options(legacyscheme.Codecs.LegacyCodec(served...))
	getter := storages{etcd.CreateRESTOptionsGetter(&genericoptions.SimpleStorageFactory{StorageConfig: etcd.StorageConfig}, nil), s}
	converter := applyconfigurations.NewTypeConverter(legacyscheme.Scheme)
	for _, p := range []provider{
		coreKinds{client, api.Authorizer},
		appsrest.StorageProvider{},
		batchrest.RESTStorageProvider{},
		autoscalingrest.RESTStorageProvider{},
		policyrest.RESTStorageProvider{},
		networkingrest.RESTStorageProvider{},
		rbacrest.RESTStorageProvider{Authorizer: api.Authorizer},
		storagerest.RESTStorageProvider{},
		discoveryrest.StorageProvider{},
		coordinationrest.RESTStorageProvider{},
		eventsrest.RESTStorageProvider{TTL: time.Hour},
		schedulingrest.RESTStorageProvider{},
		noderest.RESTStorageProvider{},
		certificatesrest.RESTStorageProvider{Authorizer: api.Authorizer},
		admissionregistrationrest.RESTStorageProvider{Authorizer: api.Authorizer, DiscoveryClient: client.Discovery()},
		authorizationrest.RESTStorageProvider{Authorizer: api.Authorizer, RuleResolver: authorizerfactory.NewAlwaysAllowAuthorizer()},
		authenticationrest.RESTStorageProvider{Authenticator: authenticateAsAdmin},
	} {
		group, err := p.NewRESTStorage(enabled, getter)
		if err != nil {
			return fmt.Errorf("%T: %w", p, err)
		}
		if err := installGroup(api, &group, converter); err != nil {
			return fmt.Errorf("%T: %w", p, err)
		}
	}
	return nil
}

// installGroup serves one API group and registers it for discovery. It bypasses the standard
// installer, whose OpenAPI generation would dominate startup; server-side apply uses client-go's
// schemas instead.
func installGroup(api *genericapiserver.GenericAPIServer, group *genericapiserver.APIGroupInfo, converter managedfields.TypeConverter) error {
	versions := []metav1.GroupVersionForDiscovery{}
	for _, version := range served {
		storage := group.VersionedResourcesStorageMap[version.Version]
		if version.Group != group.PrioritizedVersions[0].Group || len(storage) == 0 {
			continue
		}
		root, manager := "/apis", api.AggregatedDiscoveryGroupManager
		if version.Group == "" {
			root, manager = "/api", api.AggregatedLegacyDiscoveryGroupManager
		}
		resources, _, err := groupVersion(api, group, version, root, storage, converter).InstallREST(api.Handler.GoRestfulContainer)
		if err != nil {
			return err
		}
		manager.AddGroupVersion(version.Group, apidiscovery.APIVersionDiscovery{
			Freshness: apidiscovery.DiscoveryFreshnessCurrent, Version: version.Version, Resources: resources,
		})
		versions = append(versions, metav1.GroupVersionForDiscovery{GroupVersion: version.String(), Version: version.Version})
	}
	if name := group.PrioritizedVersions[0].Group; name != "" {
		about := metav1.APIGroup{Name: name, Versions: versions, PreferredVersion: versions[0]}
		api.Handler.GoRestfulContainer.Add(discovery.NewAPIGroupHandler(api.Serializer, about).WebService())
	}
	return nil
}

func groupVersion(api *genericapiserver.GenericAPIServer, group *genericapiserver.APIGroupInfo, version schema.GroupVersion, root string,
	storage map[string]rest.Storage, converter managedfields.TypeConverter,
) *genericapi.APIGroupVersion {
	versionsOf := map[string][]string{}
	for v, resources := range group.VersionedResourcesStorageMap {
		for resource := range resources {
			versionsOf[resource] = append(versionsOf[resource], schema.GroupVersion{Group: version.Group, Version: v}.String())
		}
	}
	scheme := legacyscheme.Scheme
	return &genericapi.APIGroupVersion{
		Storage: storage, Root: root, GroupVersion: version, AllServedVersionsByResource: versionsOf,
		OptionsExternalVersion: &schema.GroupVersion{Version: "v1"}, MetaGroupVersion: group.MetaGroupVersion,
		Serializer: group.NegotiatedSerializer, ParameterCodec: group.ParameterCodec, TypeConverter: converter,
		Typer: scheme, Creater: scheme, Convertor: scheme, ConvertabilityChecker: scheme, Defaulter: scheme,
		UnsafeConvertor: runtime.UnsafeObjectConvertor(scheme), Namer: runtime.Namer(meta.NewAccessor()),
		EquivalentResourceRegistry: api.EquivalentResourceRegistry, Authorizer: api.Authorizer,
		MinRequestTimeout: 30 * time.Minute, MaxRequestBodyBytes: 3 << 20,
	}
}
