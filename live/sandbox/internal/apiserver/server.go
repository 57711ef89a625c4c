// Package apiserver provides the sandbox's Kubernetes API server and etcd.
//
// Start embeds the upstream registries, with their defaulting, validation and subresources, and is
// ready in about a second. It omits authorization, quotas and caches. StartAssets runs external
// binaries instead. Both preserve resourceVersions when a snapshot is restored; see Versions.
package apiserver

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	noopoteltrace "go.opentelemetry.io/otel/trace/noop"
	custom "k8s.io/apiextensions-apiserver/pkg/apiserver"
	customoptions "k8s.io/apiextensions-apiserver/pkg/cmd/server/options"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apiserver/pkg/authentication/authenticator"
	"k8s.io/apiserver/pkg/authentication/user"
	"k8s.io/apiserver/pkg/authorization/authorizerfactory"
	openapinamer "k8s.io/apiserver/pkg/endpoints/openapi"
	"k8s.io/apiserver/pkg/features"
	genericapiserver "k8s.io/apiserver/pkg/server"
	genericoptions "k8s.io/apiserver/pkg/server/options"
	"k8s.io/apiserver/pkg/storage/storagebackend"
	"k8s.io/apiserver/pkg/util/compatibility"
	feature "k8s.io/apiserver/pkg/util/feature"
	"k8s.io/apiserver/pkg/util/openapi"
	"k8s.io/apiserver/pkg/util/webhook"
	restclient "k8s.io/client-go/rest"
	"k8s.io/kubernetes/pkg/api/legacyscheme"
	generatedopenapi "k8s.io/kubernetes/pkg/generated/openapi"
)

// Prefix is the etcd key prefix of all objects.
const Prefix = "/registry/"

// Server is a running control plane.
type Server struct {
	Handler  http.Handler // serves the API
	Client   *http.Client // in-process client; request URLs must start with URL
	Config   *restclient.Config
	Etcd     *clientv3.Client // direct access to storage
	Versions *Versions
}

// Version is the Kubernetes version of the embedded server.
const Version = "1.36.3"

// URL is the base URL for Server.Client.
const URL = "http://inside"

// Start starts the embedded control plane and waits until it is ready. dir should be on tmpfs.
func Start(ctx context.Context, dir string) (*Server, error) {
	etcd, err := startEtcd(dir)
	if err != nil {
		return nil, err
	}
	listener := make(pipeListener)
	s := &Server{
		Config:   &restclient.Config{Host: URL, Dial: listener.dial, QPS: -1},
		Client:   &http.Client{Transport: &http.Transport{DialContext: listener.dial, MaxIdleConnsPerHost: 16}},
		Etcd:     etcd,
		Versions: &Versions{},
	}
	api, err := s.build(s.Config)
	if err != nil {
		return nil, err
	}
	prepared := api.PrepareRun()
	s.Handler = discover(api, prepared.Handler)
	go http.Serve(listener, s.Handler)
	go prepared.RunWithContext(ctx)
	return s, s.awaitReady(ctx)
}

func (s *Server) build(loopback *restclient.Config) (*genericapiserver.GenericAPIServer, error) {
	// Fault injection cannot distinguish streaming lists from watches.
	if err := feature.DefaultMutableFeatureGate.SetFromMap(map[string]bool{string(features.WatchList): false}); err != nil {
		return nil, err
	}
	c := genericapiserver.NewRecommendedConfig(custom.Codecs)
	c.ExternalAddress = "inside:80"
	c.LoopbackClientConfig = loopback
	c.EffectiveVersion = compatibility.DefaultBuildEffectiveVersion()
	c.Authentication.Authenticator = authenticateAsAdmin
	c.Authorization.Authorizer = authorizerfactory.NewAlwaysAllowAuthorizer()
	c.RuleResolver = authorizerfactory.NewAlwaysAllowAuthorizer()
	c.MaxRequestsInFlight, c.MaxMutatingRequestsInFlight = 0, 0
	c.MergedResourceConfig = custom.DefaultAPIResourceConfigSource()
	definitions := openapi.GetOpenAPIDefinitionsWithoutDisabledFeatures(generatedopenapi.GetOpenAPIDefinitions)
	c.OpenAPIV3Config = genericapiserver.DefaultOpenAPIV3Config(definitions, openapinamer.NewDefinitionNamer(custom.Scheme, legacyscheme.Scheme))

	definitionsAt := s.options(custom.Codecs.LegacyCodec(schema.GroupVersion{Group: "apiextensions.k8s.io", Version: "v1"}))
	c.RESTOptionsGetter = storages{definitionsAt.CreateRESTOptionsGetter(&genericoptions.SimpleStorageFactory{StorageConfig: definitionsAt.StorageConfig}, nil), s}
	config := &custom.Config{GenericConfig: c, ExtraConfig: custom.ExtraConfig{
		CRDRESTOptionsGetter: storages{customoptions.NewCRDRESTOptionsGetter(*definitionsAt, nil, nil), s},
		ServiceResolver:      loopbackServices{},
		AuthResolverWrapper:  webhook.NewDefaultAuthenticationInfoResolverWrapper(nil, nil, loopback, noopoteltrace.NewTracerProvider()),
	}}
	server, err := config.Complete().New(genericapiserver.NewEmptyDelegate())
	if err != nil {
		return nil, fmt.Errorf("the server for custom resources: %w", err)
	}
	return server.GenericAPIServer, s.installKinds(server.GenericAPIServer, loopback)
}

// options returns storage options for codec. Storage is JSON so that snapshots are readable, and
// uncached so that reads see a restored snapshot.
func (s *Server) options(codec runtime.Codec) *genericoptions.EtcdOptions {
	backend := storagebackend.NewDefaultConfig(Prefix, codec)
	backend.CompactionInterval, backend.CountMetricPollPeriod, backend.DBMetricPollInterval = 0, 0, 0
	o := genericoptions.NewEtcdOptions(backend)
	o.EnableWatchCache = false
	o.DefaultStorageMediaType = "application/json"
	return o
}

func (s *Server) awaitReady(ctx context.Context) error {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
		response, err := s.Client.Get(URL + "/readyz")
		if err != nil {
			continue
		}
		response.Body.Close()
		if response.StatusCode == http.StatusOK {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return fmt.Errorf("the API server was not ready after a minute")
}

// authenticateAsAdmin accepts every request. The sandbox does not test RBAC.
var authenticateAsAdmin = authenticator.RequestFunc(func(*http.Request) (*authenticator.Response, bool, error) {
	admin := &user.DefaultInfo{Name: "admin", Groups: []string{user.SystemPrivilegedGroup, user.AllAuthenticated}}
	return &authenticator.Response{User: admin}, true, nil
})

// loopbackServices finds every Service (of a conversion webhook) on loopback, where the controller serves it.
type loopbackServices struct{}

func (loopbackServices) ResolveEndpoint(_, _ string, port int32) (*url.URL, error) {
	return url.Parse(fmt.Sprintf("https://127.0.0.1:%d", port))
}

func kubernetesClient(c *clientv3.Client) *kubernetes.Client {
	k := &kubernetes.Client{Client: c}
	k.Kubernetes = k
	return k
}
