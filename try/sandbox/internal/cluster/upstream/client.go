// Package upstream sends requests to kube-apiserver so that its responses are reproducible.
//
// The server handles one request at a time, and has finished reacting to it before the next. Its
// random choices are replaced with values that derive from a seed, and its calls to webhooks take
// turns with the controller. A response is then a function of the request and the stored state, so
// repeated requests need not reach the server. A sample of them does, as a check. See
// docs/internals/try.md#lockstep.
package upstream

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/client-go/transport"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/pki"
	"stopgap.dev/sandbox/internal/cluster/storage"
	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/lockstep"
)

// Response is the result of a Request.
type Response = lockstep.Response

// Request is a request other than a watch.
type Request struct {
	Method, URI string
	Header      http.Header
	Body        []byte
	User        string // whose permissions apply; empty for an administrator
	// Subject is GROUP/KIND, if the response can depend only on objects of that kind and on those that
	// take part in admission. Name, NAMESPACE/NAME, narrows that to one object.
	Subject, Name string
}

// Client is not safe for concurrent use, but a request may be made while another awaits a webhook.
type Client struct {
	World  *lockstep.World
	Server *apiserver.Server
	// Route returns where a webhook Service's port is served.
	Route func(apiserver.Service) (*isolate.Network, uint16)

	authority    *pki.Authority // the server's
	seed         uint64
	current      atomic.Pointer[call] // the innermost request in progress
	tunnels      tunnels
	webhookCalls int // grows whenever the server talks to a webhook
	state        state
	memo         memo
	audit        audit
	renewed      map[string]bool // the requests for locks that the server has accepted in this run
	isShared     atomic.Bool     // see Share
	longest      time.Duration   // see LongestRequest
}

// call is a request in progress.
type call struct {
	*Request
	seed        uint64
	uids        []digest     // the server's UUIDs: the last one is current, see nextUID
	allocations *allocations // nil unless it may write a Service
	replaced    []string     // pairs of the server's choice and its replacement
}

// Hook connects the client to a server that is about to start. Set Server once it has.
func (c *Client) Hook(options *apiserver.Options) {
	c.authority = options.Authority
	c.audit.period = auditPeriod
	c.tunnels.activity = make(chan struct{}, 1)
	options.Wrap, options.Rewrite = c.World.WallCommand, c.rewrite
	options.Tunnel = func(client net.Conn, to apiserver.Service) {
		if !c.isShared.Load() {
			c.tunnels.serve(client, to)
		}
	}
}

// Begin starts a run, whose generated values derive from seed. Call it after each restore.
func (c *Client) Begin(seed uint64) {
	c.state.reset(c.Server.Storage)
	c.seed, c.longest = seed, 0
	c.Restarted()
}

// Restarted precedes each start of the controller. Its first lists then have the current resourceVersion.
func (c *Client) Restarted() {
	c.renewed = map[string]bool{}
	c.memo.begin()
}

// Do returns the server's response. A request that cannot be sent gets the status 502.
func (c *Client) Do(q *Request) *Response {
	c.state.update()
	if q.isTokenReview() {
		return c.reviewToken(*q)
	}
	keys := c.keysOf(q)
	if response := c.recall(q, keys); response != nil {
		return response
	}
	calls := c.webhookCalls
	got := c.execute(q, c.send)
	hasCalledWebhook := c.webhookCalls != calls
	hasAllocated := q.mayAllocate() && len(got.writes) > 0
	if !hasCalledWebhook && !hasAllocated && got.response.Code < http.StatusInternalServerError {
		c.remember(keys, got)
	}
	return got.response
}

// LongestRequest returns the most real time that the server has taken for a request of this run without a webhook.
func (c *Client) LongestRequest() time.Duration { return c.longest }

// mayAllocate reports whether a request may write a Service.
func (q *Request) mayAllocate() bool {
	return q.Method != http.MethodGet && strings.HasPrefix(q.URI, "/api/v1/") && strings.Contains(q.URI, "/services")
}

// execute lets the server perform a request, which send delivers, and replaces its random choices.
func (c *Client) execute(q *Request, send func(*call) *Response) result {
	before, _ := c.Server.Storage.History()
	one := &call{Request: q, seed: c.seed}
	if q.mayAllocate() {
		one.allocations = c.state.allocations()
	}
	one.uids = []digest{digestOf(q.Body, q.URI, c.seed, c.Server.Storage.Revision(), c.World.Now().Unix())}
	outer := c.current.Load()
	c.setCurrent(one)
	began, calls := time.Now(), c.webhookCalls
	response := send(one)
	if c.webhookCalls == calls {
		c.longest = max(c.longest, time.Since(began))
	}
	c.setCurrent(outer)
	after, _ := c.Server.Storage.History()
	// Internal entries are written in the background, or for an allocation.
	writes := slices.DeleteFunc(slices.Clone(after[len(before):]), func(change storage.Change) bool {
		return apiserver.IsInternal(cmp.Or(change.Event.PrevKv, change.Event.Kv))
	})
	c.syncAfter(writes)
	return result{response: c.normalize(one, response), writes: writes}
}

func (c *Client) setCurrent(one *call) {
	c.current.Store(one)
	if one == nil {
		c.World.SetUUID(digest{})
	} else {
		c.World.SetUUID(one.uids[len(one.uids)-1])
	}
}

// nextUID changes the UUID that the server draws. It precedes each output of a webhook, so a mutating
// review does not share its UID with the object or with a later review. Counting the draws instead
// would not be reproducible, because the server also draws in the background.
func (c *Client) nextUID() {
	if one := c.current.Load(); one != nil {
		one.uids = append(one.uids, digestOf(one.uids[0][:], len(one.uids)))
		c.setCurrent(one)
	}
}

// syncAfter lets the server react to writes.
func (c *Client) syncAfter(writes []storage.Change) {
	var keys []string
	for _, change := range writes {
		keys = append(keys, string(change.Event.Kv.Key))
	}
	c.Server.SyncKeys(keys)
}

// VersionOf returns the resourceVersion of an object of a GROUP/KIND, or "" if it does not exist.
func (c *Client) VersionOf(kind, namespace, name string) string {
	c.state.update()
	if stored := c.state.find(kind, namespace, name); stored != nil {
		return strconv.FormatInt(stored.entry.ModRevision, 10)
	}
	return ""
}

// Touch stores an object of a GROUP/KIND again, which only changes its resourceVersion.
func (c *Client) Touch(kind, namespace, name string) {
	c.state.update()
	if stored := c.state.find(kind, namespace, name); stored != nil {
		c.Server.Storage.Write(string(stored.entry.Key), stored.entry.Value)
		c.Server.SyncKeys([]string{string(stored.entry.Key)})
	}
}

// Share leaves the server to other clients. Its calls to webhooks then fail at once.
func (c *Client) Share() {
	c.isShared.Store(true)
	c.CloseWebhooks()
}

// Admin makes a request as an administrator, and returns the status and the body in JSON.
func (c *Client) Admin(method, uri, contentType string, body []byte) (int, []byte, error) {
	return c.As("", "", method, uri, contentType, body)
}

// As is like Admin for a user as in Request.User. The group may be empty.
func (c *Client) As(user, group, method, uri, contentType string, body []byte) (int, []byte, error) {
	header := http.Header{"Content-Type": {contentType}, "Accept": {"application/json"}}
	if group != "" {
		header.Set(transport.ImpersonateGroupHeader, group)
	}
	response := c.Do(&Request{Method: method, URI: uri, Body: body, Header: header, User: user})
	if response.Code == http.StatusBadGateway {
		return 0, nil, fmt.Errorf("the API server: %s", response.Body)
	}
	return response.Code, response.Body, nil
}

// forwards reports whether a request's header can affect the response.
func forwards(name string) bool {
	return slices.Contains([]string{"Accept", "Content-Type", "User-Agent"}, name) || strings.HasPrefix(name, "Impersonate-")
}

func (c *Client) roundTrip(q *Request) *Response {
	out, err := http.NewRequest(q.Method, apiserver.URL+q.URI, bytes.NewReader(q.Body))
	if err != nil {
		return &Response{Code: http.StatusBadRequest, Body: []byte(err.Error())}
	}
	for name, values := range q.Header {
		if forwards(name) {
			out.Header[name] = values
		}
	}
	out.Header.Set("Audit-ID", "stopgap") // spares the server a UUID
	clientImpersonates := out.Header.Get(transport.ImpersonateUserHeader) != ""
	if q.User != "" && !clientImpersonates {
		out.Header.Set(transport.ImpersonateUserHeader, q.User)
	}
	if isDiscovery(q.URI) && strings.Contains(out.Header.Get("Accept"), "protobuf") {
		out.Header.Set("Accept", "application/json") // see sortDiscovery
	}
	in, err := c.Server.Client.Transport.RoundTrip(out)
	if err != nil {
		return &Response{Code: http.StatusBadGateway, Body: []byte(err.Error())}
	}
	defer in.Body.Close()
	response := &Response{Code: in.StatusCode, Header: http.Header{}}
	if response.Body, err = io.ReadAll(in.Body); err != nil {
		return &Response{Code: http.StatusBadGateway, Body: []byte(err.Error())}
	}
	for _, name := range []string{"Content-Type", "Location", "Retry-After", "Warning"} {
		if values := in.Header[name]; values != nil {
			response.Header[name] = values
		}
	}
	return response
}

// execCreatesMinor is the first version in which an exec over a WebSocket, which is a GET, also needs the verb create.
const execCreatesMinor = 35

// Authorize checks a user's permission for a request that the sandbox serves itself. A denial is a
// *StatusError with code 403.
func (c *Client) Authorize(user string, info *request.RequestInfo) error {
	if user == "" {
		return nil
	}
	review := authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User:   user,
		Groups: []string{"system:authenticated", "system:serviceaccounts", "system:serviceaccounts:" + strings.Split(user, ":")[2]},
		ResourceAttributes: &authorizationv1.ResourceAttributes{
			Verb: info.Verb, Group: info.APIGroup, Resource: info.Resource, Subresource: info.Subresource, Namespace: info.Namespace, Name: info.Name,
		},
	}}
	body, err := json.Marshal(review)
	if err != nil {
		return fmt.Errorf("encoding an access review: %w", err)
	}
	response := c.Do(&Request{
		Method: http.MethodPost, URI: "/apis/authorization.k8s.io/v1/subjectaccessreviews", Body: body,
		Header: http.Header{"Content-Type": {"application/json"}}, Subject: "authorization.k8s.io/SubjectAccessReview", Name: "/",
	})
	if response.Code != http.StatusCreated || json.Unmarshal(response.Body, &review) != nil {
		return fmt.Errorf("access review: %s", apiserver.ErrorMessage(response.Body))
	}
	if review.Status.Allowed {
		if info.Subresource == "exec" && info.Verb == "get" && c.Server.IsAtLeast(execCreatesMinor) {
			creation := *info
			creation.Verb = "create"
			return c.Authorize(user, &creation)
		}
		return nil
	}
	scope := "at the cluster scope"
	if info.Namespace != "" {
		scope = fmt.Sprintf("in the namespace %q", info.Namespace)
	}
	//lint:ignore ST1005 The text is that of kube-apiserver.
	reason := fmt.Errorf("User %q cannot %s resource %q in API group %q %s", user, info.Verb, path.Join(info.Resource, info.Subresource), info.APIGroup, scope)
	return apierrors.NewForbidden(schema.GroupResource{Group: info.APIGroup, Resource: info.Resource}, info.Name, reason)
}
