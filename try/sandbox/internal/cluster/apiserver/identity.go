package apiserver

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"time"

	"k8s.io/client-go/rest"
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

// connect sets up Client and Config.
func (s *Server) connect() {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(s.options.Authority.Certificate)
	// HTTP/2 would pass each request through several more goroutines on both sides. The server closes a connection
	// that is idle for 90 s, and a write that was sent just then could not be repeated.
	admin := adminTransport{s, &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots}, DisableCompression: true, MaxIdleConnsPerHost: 32, IdleConnTimeout: time.Minute,
	}}
	s.Client = &http.Client{Transport: admin}
	s.Config = &rest.Config{Host: URL, Transport: admin, QPS: -1}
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

// KubeconfigAt returns an administrator's kubeconfig for a loopback address that leads to the server.
func (s *Server) KubeconfigAt(address string) string {
	return fmt.Sprintf(adminKubeconfig, address, base64.StdEncoding.EncodeToString(s.options.Authority.Certificate), s.token)
}
