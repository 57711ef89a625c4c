package main

import (
	"bytes"
	"context"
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
)

// door is the API server as the controller knows it. Whatever the controller asks comes through here: reads go on at once,
// writes one at a time, and after each the world is recorded.
type door struct {
	api http.Handler

	mu  sync.Mutex
	run *run // nil: nobody may ask
}

var resolver = &apirequest.RequestInfoFactory{APIPrefixes: sets.NewString("api", "apis"), GrouplessAPIPrefixes: sets.NewString("api")}

func (d *door) set(r *run) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.run = r
}

type runKey struct{}

// connected ties each connection to the run that it began in, so that nothing of a killed process reaches the next world.
func (d *door) connected(ctx context.Context, _ net.Conn) context.Context {
	d.mu.Lock()
	defer d.mu.Unlock()
	return context.WithValue(ctx, runKey{}, d.run)
}

func (d *door) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	run, _ := r.Context().Value(runKey{}).(*run)
	if run == nil || run.over() {
		panic(http.ErrAbortHandler)
	}
	info, err := resolver.NewRequestInfo(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	switch {
	case isNoise(info):
		if info.Resource == "leases" {
			run.elects.Store(true)
		}
		d.api.ServeHTTP(w, r)
	case info.Verb == "watch":
		run.watch(w, r, info)
	case run.harm.deaf && (isWrite(r, info) || info.Subresource == "exec"):
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	default:
		defer run.calls.begin(r)()
		switch {
		case info.Resource == "pods" && info.Subresource == "exec":
			run.exec(w, r, info)
		case info.Resource == "pods" && info.Subresource == "log":
			run.log(w, info)
		case isWrite(r, info):
			run.write(w, r, info)
		default:
			run.read(w, r, info)
		}
	}
}

// isNoise: leaders' heartbeats and what is only told to people are neither work nor part of the world.
func isNoise(info *apirequest.RequestInfo) bool {
	return info.IsResourceRequest && (info.APIGroup == "coordination.k8s.io" || info.Resource == "events")
}

// isWrite tells by verb and resource, never by the path's text, whether a request may change the world.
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

// write makes the controller's next write, or does to it what this run's harm says.
func (r *run) write(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	body, err := io.ReadAll(q.Body)
	if err != nil {
		return
	}
	q.Body = io.NopCloser(bytes.NewReader(body))
	r.turn.Lock()
	defer r.turn.Unlock()
	what := r.nextWrite(info, verbOf(q, info))
	if info.Verb == "create" && what.Name == "" {
		what.Name, what.Generated = nameIn(body)
	}
	if cut := r.harm.Cut; cut != nil && cut.Write == what.Number {
		r.cutWatches(cut.Kind)
	}
	if r.isHindered(w, what, info) {
		return
	}
	answer := httptest.NewRecorder()
	r.sandbox.door.api.ServeHTTP(answer, q.WithContext(context.WithoutCancel(q.Context()))) // what has arrived is stored, whoever hears
	what.Code = answer.Code
	if what.Code >= http.StatusBadRequest {
		what.Message = messageIn(answer.Body.Bytes())
	}
	r.record(what)
	r.noteOutdated(what.Code)
	r.harmAfter(what.Number)
	pass(answer, w)
}

// nextWrite counts the controller's next write and says what it is about to do. It is called with the turn.
func (r *run) nextWrite(info *apirequest.RequestInfo, verb string) did {
	if r.over() {
		panic(http.ErrAbortHandler)
	}
	r.lookOutside()
	r.writes++
	what := r.describe(info, verb)
	what.Number, what.By = r.writes, "controller"
	return what
}

// isHindered does what this run's harm says to a write before it is stored, and tells whether that was all.
func (r *run) isHindered(w http.ResponseWriter, what did, info *apirequest.RequestInfo) bool {
	if r.harm.losesRequest(what.Number) {
		r.record(what)
		panic(http.ErrAbortHandler)
	}
	if !r.harm.Refuse.refuses(what.Number, what.Group+"/"+what.Kind) {
		return false
	}
	what.Code = r.harm.Refuse.Code
	r.record(what)
	refuse(w, what.Code, info.Resource+" \""+info.Name+"\"")
	return true
}

// harmAfter does what this run's harm says once a write is stored, and before its answer arrives.
func (r *run) harmAfter(number int) {
	if r.harm.Busy {
		r.actBetween()
	}
	if terminate := r.harm.Terminate; terminate != nil && terminate.Write == number {
		r.terminate()
	}
	if r.harm.losesAnswer(number) {
		panic(http.ErrAbortHandler)
	}
}

// noteOutdated: a process that acts on an old world is refused until it has caught up, or its work is undone again and again. A few
// times tell all; its patience would take seconds, or have no end.
func (r *run) noteOutdated(code int) {
	if r.behind[ownLast].Load() == 0 {
		return
	}
	if r.behind[othersFirst].Load() == 0 {
		r.outdated++
	}
	if code == http.StatusConflict {
		r.conflicts++
	}
	if r.outdated == 24 || code == http.StatusConflict && r.conflicts%6 == 0 {
		r.releaseHeld()
	}
}

// nameIn reads an object's name, or the beginning of one that the server makes up, from a request. Clients send the built-in kinds
// as JSON or as Protocol Buffers, all others as JSON.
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

func pass(answer *httptest.ResponseRecorder, w http.ResponseWriter) {
	for name, values := range answer.Header() {
		w.Header()[name] = values
	}
	w.WriteHeader(answer.Code)
	w.Write(answer.Body.Bytes())
}

// read goes on at once, but for a process whose first lists come from a server that lags behind: of those that would take any
// state ("resourceVersion=0") the answer is what etcd held then, versions included.
func (r *run) read(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	if r.isCut(info) && info.Verb == "list" {
		r.calls.underway.Add(-1)
		r.awaitRelease(q.Context(), othersFirst)
		r.calls.underway.Add(1)
	}
	query := q.URL.Query()
	if old := r.behind[stageOf(info)].Load(); old > 0 && info.Verb == "list" && query.Get("resourceVersion") == "0" {
		query.Set("resourceVersion", formatVersion(old))
		query.Set("resourceVersionMatch", "Exact")
		q.URL.RawQuery = query.Encode()
	}
	r.sandbox.door.api.ServeHTTP(w, q)
}

// listen opens the door on loopback, and only there.
func listen(handler *door, address string) (net.Listener, *http.Server, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, nil, err
	}
	return listener, &http.Server{Handler: handler, ConnContext: handler.connected, ReadHeaderTimeout: time.Minute}, nil
}
