// Package proxy sits between the controller and the API server. It forwards reads, records writes,
// serves watches and commands in Pods, and injects faults into them. Its code runs in the tasks of a
// lockstep.World, one at a time.
package proxy

import (
	"cmp"
	"crypto/subtle"
	"crypto/tls"
	"net/http"
	"path"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apiserver/pkg/endpoints/handlers/responsewriters"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/pki"
	"stopgap.dev/sandbox/internal/cluster/upstream"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/observe/gostack"
	"stopgap.dev/sandbox/internal/protocol"
)

// Proxy is the API endpoint of the controller and the stubs. Set its fields before serving.
type Proxy struct {
	World     *lockstep.World
	Upstream  *upstream.Client
	Kinds     *apiserver.Kinds
	TLS       func() *tls.Config // for Serve
	Token     string             // if not empty, every request must carry it or a ServiceAccount's token
	Authority *pki.Authority     // signs the tokens of ServiceAccounts
	User      string             // whose permissions the controller has; empty for an administrator
	// Session serves the controller's requests. If it is nil, they are only forwarded.
	Session *Session
	// Manager receives the writes of kube-controller-manager. It must be set if that program runs.
	Manager Manager

	programs gostack.Programs
}

// request is one request that is being served.
type request struct {
	*lockstep.Exchange
	info *apirequest.RequestInfo
	kind string // GROUP/KIND, with the resource in place of an unknown kind
	user string
}

var resolver = &apirequest.RequestInfoFactory{APIPrefixes: sets.NewString("api", "apis"), GrouplessAPIPrefixes: sets.NewString("api")}

// Parse returns what a request refers to, or an error if its path is malformed. A Namespace has no
// namespace in the result, although the API server's parser puts it into itself for authorization.
func Parse(q *http.Request) (*apirequest.RequestInfo, error) {
	info, err := resolver.NewRequestInfo(q)
	if err == nil && info.APIGroup == "" && info.Resource == "namespaces" {
		info.Namespace = ""
	}
	return info, err
}

// Serve serves a connection in its task.
func (p *Proxy) Serve(c *lockstep.Conn) {
	if s := p.Session; s != nil && s.outage.phase == Down && !c.IsFromStub() {
		s.noteRefusal()
		return
	}
	lockstep.ServeHTTP(c, p.TLS, p.Handle)
}

// Handle serves one request; see lockstep.ServeHTTP. No fault applies to those of other programs than the
// controller. They have the permissions of their token's ServiceAccount, or else of their lockstep.Program.Account.
func (p *Proxy) Handle(x *lockstep.Exchange) *response {
	_, token, _ := strings.Cut(x.Header.Get("Authorization"), " ")
	if p.Token != "" && subtle.ConstantTimeCompare([]byte(token), []byte(p.Token)) != 1 && p.Authority.UserOf(token) == "" {
		return textResponse(http.StatusUnauthorized, "the token in KUBECONFIG is required")
	}
	info, err := Parse(x.Request)
	if err != nil {
		return textResponse(http.StatusBadRequest, err.Error())
	}
	q := &request{Exchange: x, info: info, user: p.User}
	if info.IsResourceRequest {
		q.kind = info.APIGroup + "/" + p.Kinds.KindOf(q.resource())
	}
	if x.Conn.IsFromStub() {
		q.user = cmp.Or(p.Authority.UserOf(token), x.Conn.Owner.Account)
	} else if s := p.Session; s != nil {
		result := s.serve(q)
		if result != nil {
			s.trace(q, result.Code, result.Body)
		}
		return result
	}
	if info.Verb == "watch" {
		return p.watch(q, nil)
	}
	if x.Conn.IsFromStub() && x.Conn.Owner.Role == lockstep.Manager && q.isWrite() {
		return p.writeOfManager(q)
	}
	result := p.Upstream.Do(q.upstream())
	if s := p.Session; s != nil && q.isWrite() && info.Resource != "events" {
		p.World.Wake() // the built-in controllers must see the write now, and not at the end of the clock's jump
		if x.Conn.Owner.Role == lockstep.Pod {
			s.recordWriteOfPod(q, result)
		}
	}
	return result
}

// recordWriteOfPod makes the write a crash point of the controller.
func (s *Session) recordWriteOfPod(q *request, result *response) {
	w := s.newWrite(q, q.verb(), nil).WriteRecord
	w.By, w.Code = protocol.WriteRecord_EXTERNAL, int32(result.Code)
	if q.info.Verb == "create" && w.Name == "" {
		w.Name, w.GenerateName = upstream.NameIn(q.Payload)
	}
	if w.Code >= http.StatusBadRequest {
		w.Message = apiserver.ErrorMessageAbout(w.Kind == "Secret", result.Code, result.Body)
	}
	if !s.host.PassesOver(q.kind, w.Namespace, w.Name) {
		s.host.Record(w)
	}
}

func (s *Session) serve(q *request) *response {
	s.hasRequests = true
	s.awaitListDelay(q)
	switch info := q.info; {
	case s.outage.phase != Serving:
		return s.refuse(q)
	case s.needsLostKubelet(q):
		return s.timeOutAtKubelet(q)
	case info.Verb == "watch":
		return s.watch(q)
	case info.Resource == "events":
		return s.event(q)
	case s.FailsLocks() && s.isForLock(q):
		s.lockFailure.onEffect()
		return errorResponse(Timeout())
	case s.isBlackholed(q):
		return s.blackhole(q.Exchange)
	case info.Resource == "pods" && info.Subresource == "exec":
		return s.exec(q)
	case info.Resource == "pods" && info.Subresource == "log":
		return s.log(q)
	case q.isWrite():
		return s.write(q)
	}
	return s.read(q)
}

func (s *Session) isForLock(q *request) bool {
	return s.host.IsLock(q.kind, q.info.Namespace, q.info.Name)
}

// isBlackholed reports whether Config.OnlyWrites blocks a request. Leader election continues.
func (s *Session) isBlackholed(q *request) bool {
	if s.onlyWrites == nil || q.info.Resource == "leases" {
		return false
	}
	isBlockedWrite := q.isWrite() && !s.isExempt(q)
	return isBlockedWrite || q.info.Subresource == "exec"
}

// blackhole never responds.
func (s *Session) blackhole(x *lockstep.Exchange) *response {
	s.World.Wait(lockstep.Immediate, x.Conn.Ended)
	return nil
}

// isWrite reports whether a request may change stored state.
func (q *request) isWrite() bool {
	info := q.info
	isReview := info.APIGroup == "authorization.k8s.io" || info.APIGroup == "authentication.k8s.io"
	if !info.IsResourceRequest || q.isDryRun() || isReview {
		return false
	}
	switch info.Verb {
	case "create", "update", "patch", "delete", "deletecollection":
		return info.Subresource != "token"
	}
	return false
}

func (q *request) resource() schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: q.info.APIGroup, Version: q.info.APIVersion, Resource: q.info.Resource}
}

// isKnown reports whether discovery lists the requested resource.
func (q *request) isKnown() bool { return q.kind != q.info.APIGroup+"/"+q.info.Resource }

// verb is create, update, patch, apply or delete.
func (q *request) verb() string {
	switch {
	case q.info.Verb == "patch" && strings.HasPrefix(q.Header.Get("Content-Type"), "application/apply-patch"):
		return "apply"
	case q.info.Verb == "deletecollection":
		return "delete"
	}
	return q.info.Verb
}

func (q *request) upstream() *upstream.Request {
	out := &upstream.Request{Method: q.Method, URI: q.URL.RequestURI(), Header: q.Header, Body: q.Payload, User: q.user}
	info := q.info
	isSimple := info.Subresource == "" || info.Subresource == "status" || info.Subresource == "scale"
	isReadOrWrite := q.Method == http.MethodGet || q.isWrite()
	hasSubject := q.kind != "" && isSimple && isReadOrWrite && info.Verb != "deletecollection"
	if !hasSubject {
		return out
	}
	name := info.Name
	if info.Verb == "create" {
		name, _ = upstream.NameIn(q.Payload)
		if name == "" {
			return out
		}
	}
	out.Subject = q.kind
	if info.Verb != "list" {
		out.Name = info.Namespace + "/" + name
	}
	return out
}

// forward sends a request to the API server with the controller's permissions.
func (s *Session) forward(q *request) *response {
	if s.isForLock(q) && q.info.Subresource == "" && !q.isDryRun() {
		return s.Upstream.DoLock(q.upstream())
	}
	result := s.Upstream.Do(q.upstream())
	s.host.Responded(q.operation(), q.judgedCode(result), result.Body)
	return result
}

func (q *request) operation() string {
	return q.info.Verb + " " + path.Join(q.info.Resource, q.info.Subresource)
}

// authorize returns nil if RBAC permits a request that the proxy serves itself.
func (p *Proxy) authorize(q *request) *response {
	err := p.Upstream.Authorize(q.user, q.info)
	if err == nil {
		return nil
	}
	denial := errorResponse(responsewriters.ErrorToAPIStatus(err))
	if p.Session != nil {
		p.Session.host.Responded(q.operation(), denial.Code, denial.Body)
	}
	return denial
}
