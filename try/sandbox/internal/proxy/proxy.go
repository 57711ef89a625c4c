// Package proxy sits between the controller and the API server. It forwards reads, serializes and
// records writes, and injects faults into writes and watches.
package proxy

import (
	"context"
	"crypto/subtle"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/protocol"
)

// Proxy is the API endpoint that the controller connects to. Set its fields before serving.
type Proxy struct {
	Server  *apiserver.Server
	Address string // the proxy's own plain HTTP address
	Token   string // if not empty, every request must carry it

	mu      sync.Mutex
	session *Session // nil between runs
}

var resolver = &apirequest.RequestInfoFactory{APIPrefixes: sets.NewString("api", "apis"), GrouplessAPIPrefixes: sets.NewString("api")}

// SetSession assigns new connections to r and aborts further requests of earlier sessions. With
// nil, all requests are aborted.
func (p *Proxy) SetSession(r *Session) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.session = r
}

// Session returns the current session, or nil between runs.
func (p *Proxy) Session() *Session {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.session
}

type sessionKey struct{}

// connected binds a connection to the current session, so that a killed process cannot affect the
// next run.
func (p *Proxy) connected(ctx context.Context, _ net.Conn) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	return context.WithValue(ctx, sessionKey{}, p.session)
}

// isAuthenticated accepts the token as a bearer token or, for Session.translate, as a password.
func (p *Proxy) isAuthenticated(r *http.Request) bool {
	_, token, isBasic := r.BasicAuth()
	if !isBasic {
		_, token, _ = strings.Cut(r.Header.Get("Authorization"), " ")
	}
	return p.Token == "" || subtle.ConstantTimeCompare([]byte(token), []byte(p.Token)) == 1
}

// ServeHTTP routes one request of the controller.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !p.isAuthenticated(r) {
		http.Error(w, "the token in KUBECONFIG is required", http.StatusUnauthorized)
		return
	}
	session, _ := r.Context().Value(sessionKey{}).(*Session)
	if session == nil || session.over() {
		panic(http.ErrAbortHandler)
	}
	info, err := resolver.NewRequestInfo(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	switch {
	case info.Verb == "watch":
		session.watch(w, r, info)
	case info.Resource == "events": // not part of a snapshot
		session.requests.AddInFlight(1)
		defer session.requests.AddInFlight(-1)
		p.Server.Handler.ServeHTTP(w, r)
	case session.injects(protocol.Fault_BLACKHOLE_WRITES) && info.Resource != "leases" && (isWrite(r, info) && !session.isExempt(r, info) || info.Subresource == "exec"):
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	default:
		defer session.requests.Begin()()
		switch {
		case info.Resource == "pods" && info.Subresource == "exec":
			session.exec(w, r, info)
		case info.Resource == "pods" && info.Subresource == "log":
			session.log(w, info)
		case isWrite(r, info):
			session.write(w, r, info)
		default:
			session.read(w, r, info)
		}
	}
}

// isWrite reports whether a request may change stored state.
func isWrite(r *http.Request, info *apirequest.RequestInfo) bool {
	if !info.IsResourceRequest || r.URL.Query().Get("dryRun") != "" || info.APIGroup == "authorization.k8s.io" || info.APIGroup == "authentication.k8s.io" {
		return false
	}
	switch info.Verb {
	case "create", "update", "patch", "delete", "deletecollection":
		return info.Subresource != "token"
	}
	return false
}

func resourceIn(info *apirequest.RequestInfo) schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: info.APIGroup, Version: info.APIVersion, Resource: info.Resource}
}

// verbOf is create, update, patch, apply or delete.
func verbOf(r *http.Request, info *apirequest.RequestInfo) string {
	switch {
	case info.Verb == "patch" && strings.HasPrefix(r.Header.Get("Content-Type"), "application/apply-patch"):
		return "apply"
	case info.Verb == "deletecollection":
		return "delete"
	}
	return info.Verb
}

// Listen binds a loopback address and returns the listener and an HTTP server to serve it with.
func (p *Proxy) Listen(address string) (net.Listener, *http.Server, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, nil, err
	}
	return listener, &http.Server{Handler: p, ConnContext: p.connected, ReadHeaderTimeout: time.Minute}, nil
}
