package apiserver

import (
	"crypto/subtle"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
)

// ServeAdmin serves a client outside the sandbox at a Unix socket, with TLS, until the process exits. Only requests with
// the token of KubeconfigAt reach the handler. kube-apiserver itself would also accept a ServiceAccount's token, which
// another user of the machine could forge if Options.Authority is predictable.
func (s *Server) ServeAdmin(socket string, handler http.Handler) error {
	pair, err := tls.LoadX509KeyPair(s.path("apiserver.crt"), s.path("apiserver.key"))
	if err != nil {
		return fmt.Errorf("loading the server's certificate: %w", err)
	}
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return err
	}
	authenticate := func(w http.ResponseWriter, q *http.Request) {
		if subtle.ConstantTimeCompare([]byte(q.Header.Get("Authorization")), []byte("Bearer "+s.token)) != 1 {
			http.Error(w, "the token in KUBECONFIG is required", http.StatusUnauthorized)
			return
		}
		handler.ServeHTTP(w, q)
	}
	go http.Serve(tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{pair}}), http.HandlerFunc(authenticate))
	return nil
}

// Relay returns a handler that passes each request to the server as an administrator's.
func (s *Server) Relay() http.Handler {
	target, _ := url.Parse(URL)
	relay := httputil.NewSingleHostReverseProxy(target)
	relay.Transport = s.Client.Transport
	relay.FlushInterval = -1 // after each write
	return relay
}
