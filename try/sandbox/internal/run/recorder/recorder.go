// Package recorder serves the client of `stopgap record`, and converts its writes into workload steps.
//
// The client runs on the host in real time, and the run does not wait for it until the system has
// converged. So its waiting does not stall the virtual clock, and no jump expires its timeouts.
package recorder

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"strings"
	"sync/atomic"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apiserver/pkg/endpoints/request"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/upstream"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// Config connects a Recorder to a run.
type Config struct {
	Socket   string // the path at which to listen
	Upstream *upstream.Client
	Kinds    *apiserver.Kinds
	Objects  func() []*unstructured.Unstructured
	Out      *protocol.Writer // receives the steps

	BeforeWrite func()
	Record      func(*protocol.WriteRecord)
}

// Recorder queues the client's requests. Its methods perform them, and must be called in an idle system.
type Recorder struct {
	config   Config
	requests chan *clientRequest
	hasRead  atomic.Bool // see Recorded.follows_read
}

// clientRequest is a request other than a watch.
type clientRequest struct {
	*upstream.Request
	info     *request.RequestInfo
	response chan *upstream.Response
}

// Start serves the API with TLS until the sandbox exits.
func Start(c Config) (*Recorder, error) {
	r := &Recorder{config: c, requests: make(chan *clientRequest)}
	if err := c.Upstream.Server.ServeAdmin(c.Socket, r.handler()); err != nil {
		return nil, fmt.Errorf("serving the recorded client: %w", err)
	}
	return r, nil
}

// AwaitWrite serves the client until that writes.
func (r *Recorder) AwaitWrite() {
	for !r.serve(<-r.requests) {
	}
}

// ServeWaiting performs one request if any is waiting, and reports whether that was a write. r may be nil.
func (r *Recorder) ServeWaiting() bool {
	if r == nil {
		return false
	}
	select {
	case q := <-r.requests:
		return r.serve(q)
	default:
		return false
	}
}

// handler runs in the goroutines of an HTTP server.
func (r *Recorder) handler() http.HandlerFunc {
	watches := r.config.Upstream.Server.Relay()
	return func(w http.ResponseWriter, in *http.Request) {
		info, parseErr := proxy.Parse(in)
		body, readErr := io.ReadAll(in.Body)
		if err := cmp.Or(parseErr, readErr); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if info.Verb == "watch" {
			r.hasRead.Store(true)
			watches.ServeHTTP(w, in)
			return
		}
		q := &clientRequest{
			Request:  &upstream.Request{Method: in.Method, URI: in.URL.RequestURI(), Header: in.Header, Body: body},
			info:     info,
			response: make(chan *upstream.Response, 1),
		}
		r.requests <- q
		response := <-q.response
		maps.Copy(w.Header(), response.Header)
		w.WriteHeader(response.Code)
		w.Write(response.Body)
	}
}

// serve responds to a request, and reports whether it was a write.
func (r *Recorder) serve(q *clientRequest) bool {
	if !q.isWrite() {
		q.response <- r.read(q)
		return false
	}
	q.response <- r.write(q)
	return true
}

func (q *clientRequest) isWrite() bool {
	return q.info.IsResourceRequest && q.Method != http.MethodGet && !strings.Contains(q.URI, "dryRun=")
}

func (r *Recorder) read(q *clientRequest) *upstream.Response {
	response := r.config.Upstream.Do(q.Request)
	showsObjects := q.info.IsResourceRequest && q.Method == http.MethodGet && response.Code == http.StatusOK
	// kubectl reads these for its own checks, depending on how soon the server has published a schema.
	isLookup := q.info.Resource == "customresourcedefinitions" || q.info.Resource == "namespaces"
	if showsObjects && !isLookup {
		r.hasRead.Store(true)
	}
	return response
}

func (r *Recorder) write(q *clientRequest) *upstream.Response {
	c, info := r.config, q.info
	c.BeforeWrite()
	resource := schema.GroupVersionResource{Group: info.APIGroup, Version: info.APIVersion, Resource: info.Resource}
	w := write{method: q.Method, body: q.Body, uids: uidExpressions(c.Objects())}
	w.kind = schema.GroupKind{Group: info.APIGroup, Kind: c.Kinds.KindOf(resource)}
	w.before = r.list(w.kind, info)
	response := c.Upstream.Do(q.Request)
	if response.Code < http.StatusBadRequest {
		w.after = r.list(w.kind, info)
		for _, change := range w.changes() {
			change.FollowsRead = r.hasRead.Swap(false)
			c.Out.Send(change)
		}
	}
	c.Record(&protocol.WriteRecord{
		By: protocol.WriteRecord_USER, Verb: info.Verb, Group: w.kind.Group, Kind: w.kind.Kind,
		Namespace: info.Namespace, Name: info.Name, Code: int32(response.Code),
	})
	return response
}

// list returns the objects that a write may change, in the version in which a step would patch them.
func (r *Recorder) list(kind schema.GroupKind, info *request.RequestInfo) objectsByName {
	mapping, err := r.config.Kinds.ResourceOf(kind.WithVersion(""))
	if err != nil {
		return nil
	}
	var list unstructured.UnstructuredList
	_, body, _ := r.config.Upstream.Admin(http.MethodGet, apiserver.PathOf(mapping.Resource, info.Namespace, "", ""), "", nil)
	list.UnmarshalJSON(body) // a kind that cannot be listed has no stored objects
	all := objectsByName{}
	for _, o := range list.Items {
		if info.Name == "" || o.GetName() == info.Name {
			all[path.Join(o.GetNamespace(), o.GetName())] = &o
		}
	}
	return all
}
