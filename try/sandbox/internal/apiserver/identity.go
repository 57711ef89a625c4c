package apiserver

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"os"
	"path"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/transport"
)

// adminTransport sends every request to the server with the administrator's token.
type adminTransport struct {
	server *Server
	next   http.RoundTripper
}

func (t adminTransport) RoundTrip(q *http.Request) (*http.Response, error) {
	q = q.Clone(q.Context())
	q.URL.Scheme, q.URL.Host, q.Host = "https", t.server.address, ""
	q.Header.Set("Authorization", "Bearer "+t.server.token)
	return t.next.RoundTrip(q)
}

// connect sets up Client, Config and Handler.
func (s *Server) connect() {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(s.options.Authority.Certificate)
	admin := adminTransport{s, &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true, DisableCompression: true}}
	s.Client = &http.Client{Transport: admin}
	s.Config = &rest.Config{Host: URL, Transport: admin, QPS: -1}
	s.Handler = &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.Header.Del("Accept-Encoding")
			// A controller's own impersonation takes precedence.
			if user := s.user.Load(); user != nil && r.Out.Header.Get(transport.ImpersonateUserHeader) == "" {
				r.Out.Header.Set(transport.ImpersonateUserHeader, *user)
			}
		},
		Transport:    admin,
		ErrorLog:     log.New(io.Discard, "", 0),
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}
}

// SetAccount gives Handler the permissions of a ServiceAccount or, if name is empty, those of an
// administrator, which is the default.
func (s *Server) SetAccount(namespace, name string) {
	if name == "" {
		s.user.Store(nil)
	} else {
		s.user.Store(new("system:serviceaccount:" + namespace + ":" + name))
	}
}

// Authorize checks the controller's permission for a resource request that does not go through
// Handler. A denial is a *StatusError with code 403.
func (s *Server) Authorize(info *request.RequestInfo) error {
	user := s.user.Load()
	if user == nil {
		return nil
	}
	review := authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User:   *user,
		Groups: []string{"system:authenticated", "system:serviceaccounts", "system:serviceaccounts:" + strings.Split(*user, ":")[2]},
		ResourceAttributes: &authorizationv1.ResourceAttributes{
			Verb: info.Verb, Group: info.APIGroup, Resource: info.Resource, Subresource: info.Subresource, Namespace: info.Namespace, Name: info.Name,
		},
	}}
	body, err := json.Marshal(review)
	if err != nil {
		return err
	}
	code, response, err := s.Request(http.MethodPost, "/apis/authorization.k8s.io/v1/subjectaccessreviews", "application/json", body)
	if err != nil {
		return err
	}
	if code != http.StatusCreated || json.Unmarshal(response, &review) != nil {
		return fmt.Errorf("access review: %s", ErrorMessage(response))
	}
	if review.Status.Allowed {
		return nil
	}
	//lint:ignore ST1005 The text is that of kube-apiserver.
	return apierrors.NewForbidden(schema.GroupResource{Group: info.APIGroup, Resource: info.Resource}, info.Name,
		fmt.Errorf("User %q cannot %s resource %q in API group %q in the namespace %q",
			*user, info.Verb, path.Join(info.Resource, info.Subresource), info.APIGroup, info.Namespace))
}

const adminKubeconfig = `apiVersion: v1
kind: Config
clusters: [{name: direct, cluster: {server: "https://%s", certificate-authority-data: %q}}]
users: [{name: admin, user: {token: %q}}]
contexts: [{name: direct, context: {cluster: direct, user: admin}}]
current-context: direct
`

// Kubeconfig writes an administrator's kubeconfig for other processes and returns its path.
func (s *Server) Kubeconfig() (string, error) {
	file := s.path("admin.kubeconfig")
	return file, os.WriteFile(file, []byte(s.KubeconfigAt(s.address)), 0o600)
}

// KubeconfigAt returns an administrator's kubeconfig for a loopback address that leads to Address.
func (s *Server) KubeconfigAt(address string) string {
	return fmt.Sprintf(adminKubeconfig, address, base64.StdEncoding.EncodeToString(s.options.Authority.Certificate), s.token)
}

// Address returns the HOST:PORT at which kube-apiserver listens.
func (s *Server) Address() string { return s.address }
