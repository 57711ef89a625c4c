// Package proxy sits between the controller and the API server. It forwards reads, serializes and
// records writes, and injects faults into writes and watches.
package proxy

import (
	"bytes"
	"context"
	"crypto/subtle"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/kubernetes/pkg/api/legacyscheme"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/health"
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

// Host returns the current session's host, or nil between runs.
func (p *Proxy) Host() Host {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.session == nil {
		return nil
	}
	return p.session.host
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
	case isUntracked(info):
		if info.Resource == "leases" {
			session.elects.Store(true)
		}
		p.Server.Handler.ServeHTTP(w, r)
	case info.Verb == "watch":
		session.watch(w, r, info)
	case session.injects(protocol.Fault_BLACKHOLE_WRITES) && (isWrite(r, info) || info.Subresource == "exec"):
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	default:
		defer session.requests.Begin(r)()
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

// isUntracked matches Leases and Events, which are neither activity nor part of a snapshot.
func isUntracked(info *apirequest.RequestInfo) bool {
	return info.IsResourceRequest && (info.APIGroup == "coordination.k8s.io" || info.Resource == "events")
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

// write forwards and records one write, and injects the fault if it targets that write.
func (s *Session) write(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	body, err := io.ReadAll(q.Body)
	if err != nil {
		return
	}
	q.Body = io.NopCloser(bytes.NewReader(body))
	s.host.Lock()
	defer s.host.Unlock()
	record := s.nextWrite(info, verbOf(q, info))
	if info.Verb == "create" && record.Name == "" {
		record.Name, record.GenerateName = nameIn(body)
	}
	if s.injectsAt(protocol.Fault_DISCONNECTED_WATCH, record.Number) {
		s.disconnectWatches(s.fault.GroupKind)
	}
	if s.injectBefore(w, record, info) {
		return
	}
	response := httptest.NewRecorder()
	// A write that has arrived is completed even if the client disconnects.
	s.proxy.Server.Handler.ServeHTTP(response, q.WithContext(context.WithoutCancel(q.Context())))
	record.Code = int32(response.Code)
	if record.Code >= http.StatusBadRequest {
		record.Message = apiserver.ErrorMessage(response.Body.Bytes())
	}
	if record.Verb != "delete" { // controllers clean up optional kinds without checking for them
		isServed := record.Code != http.StatusNotFound || record.Kind != info.Resource // see Kinds.KindOf
		s.host.Accessed(health.Access{Resource: resourceIn(info), Served: isServed, Needed: true})
	}
	s.host.Record(record)
	s.limitStaleRetries(response.Code)
	s.injectAfter(record.Number)
	copyResponse(response, w)
}

// nextWrite numbers and describes the controller's next write. The host must be locked.
func (s *Session) nextWrite(info *apirequest.RequestInfo, verb string) *protocol.WriteRecord {
	if s.over() {
		panic(http.ErrAbortHandler)
	}
	s.host.RecordExternal()
	s.writes++
	return &protocol.WriteRecord{
		Number: s.writes, By: protocol.WriteRecord_CONTROLLER,
		Verb: verb, Group: info.APIGroup, Kind: s.kinds.KindOf(resourceIn(info)),
		Namespace: info.Namespace, Name: info.Name, Subresource: info.Subresource,
	}
}

// nameIn returns the name and generateName in a JSON or protobuf request body.
func nameIn(body []byte) (name, generated string) {
	o, _, err := legacyscheme.Codecs.UniversalDeserializer().Decode(body, nil, nil)
	if err != nil {
		o, _, err = unstructured.UnstructuredJSONScheme.Decode(body, nil, nil)
	}
	if err != nil {
		return "", ""
	}
	if about, err := meta.Accessor(o); err == nil {
		return about.GetName(), about.GetGenerateName()
	}
	return "", ""
}

func copyResponse(response *httptest.ResponseRecorder, w http.ResponseWriter) {
	for name, values := range response.Header() {
		w.Header()[name] = values
	}
	w.WriteHeader(response.Code)
	w.Write(response.Body.Bytes())
}

// read forwards a read. Under STALE_STATE, a list that accepts any state (resourceVersion=0) is
// served from the older revision.
func (s *Session) read(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	if s.isDisconnected(info) && info.Verb == "list" {
		s.requests.AddInFlight(-1)
		s.awaitRelease(q.Context(), builtInKinds)
		s.requests.AddInFlight(1)
	}
	query := q.URL.Query()
	if old := s.stale[stageOf(info)].Load(); old > 0 && info.Verb == "list" && query.Get("resourceVersion") == "0" {
		query.Set("resourceVersion", formatVersion(old))
		query.Set("resourceVersionMatch", "Exact")
		q.URL.RawQuery = query.Encode()
	}
	if info.Verb != "list" {
		s.proxy.Server.Handler.ServeHTTP(w, q)
		return
	}
	response := httptest.NewRecorder()
	s.proxy.Server.Handler.ServeHTTP(response, q)
	isInformer := query.Get("resourceVersion") != ""
	s.host.Accessed(health.Access{Resource: resourceIn(info), Served: response.Code != http.StatusNotFound, Needed: isInformer})
	copyResponse(response, w)
}

// Listen binds a loopback address and returns the listener and an HTTP server to serve it with.
func (p *Proxy) Listen(address string) (net.Listener, *http.Server, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, nil, err
	}
	return listener, &http.Server{Handler: p, ConnContext: p.connected, ReadHeaderTimeout: time.Minute}, nil
}
