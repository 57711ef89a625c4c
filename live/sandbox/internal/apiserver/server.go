// Package server is a Kubernetes control plane inside one process, ready in about a second: the API server's own registries,
// with their defaults, validation and subresources, and custom resources, on an etcd that keeps all in memory.
//
// It is written in Go because Kubernetes' registry is a Go library. Nothing of what a write means is decided here: this package
// only puts the published parts together, leaves out what a lone controller cannot see (authorization, quotas, caches), and
// makes two things repeatable that a cluster leaves to chance: the versions of objects (versions.go) and the addresses of
// Services (addresses.go).
package server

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

// Prefix is where etcd keeps the objects.
const Prefix = "/registry/"

// Server is a control plane that is ready.
type Server struct {
	Handler  http.Handler // the API, for a door of one's own
	Client   *http.Client // the same without a port; its addresses begin with URL
	Config   *restclient.Config
	Etcd     *clientv3.Client // what is stored, below Prefix
	Versions *Versions
}

// Version is that of Kubernetes.
const Version = "1.36.3"

// URL is the address that Client knows the API by.
const URL = "http://inside"

// Start returns a control plane whose data is in `folder`, which should be in memory.
func Start(ctx context.Context, folder string) (*Server, error) {
	etcd, err := startEtcd(folder)
	if err != nil {
		return nil, err
	}
	door := make(inside)
	s := &Server{
		Config:   &restclient.Config{Host: URL, Dial: door.dial, QPS: -1},
		Client:   &http.Client{Transport: &http.Transport{DialContext: door.dial, MaxIdleConnsPerHost: 16}},
		Etcd:     etcd,
		Versions: &Versions{},
	}
	api, err := s.build(s.Config)
	if err != nil {
		return nil, err
	}
	prepared := api.PrepareRun()
	s.Handler = discover(api, prepared.Handler)
	go http.Serve(door, s.Handler)
	go prepared.RunWithContext(ctx)
	return s, s.awaitReady(ctx)
}

func (s *Server) build(loopback *restclient.Config) (*genericapiserver.GenericAPIServer, error) {
	// Clients would then get their first lists as a watch, which no harm could tell from a watch.
	if err := feature.DefaultMutableFeatureGate.SetFromMap(map[string]bool{string(features.WatchList): false}); err != nil {
		return nil, err
	}
	c := genericapiserver.NewRecommendedConfig(custom.Codecs)
	c.ExternalAddress = "inside:80"
	c.LoopbackClientConfig = loopback
	c.EffectiveVersion = compatibility.DefaultBuildEffectiveVersion()
	c.Authentication.Authenticator = everybodyIsAdmin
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

// options are etcd's, for objects written by `codec`. Objects are stored as JSON, so that worlds can be read, and never cached,
// because reads must see the world that was just put back.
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

// everybodyIsAdmin: what a controller may do is not tried here, and who asks is known by the door.
var everybodyIsAdmin = authenticator.RequestFunc(func(*http.Request) (*authenticator.Response, bool, error) {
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
