package sandbox

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/invariant"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/proxy"
	"stopgap.dev/sandbox/internal/upstream"
)

// recorder serves the client of `stopgap record`. That runs on the host in real time, and the run does
// not wait for it until the system has converged. So its waiting does not stall the virtual clock, and
// no jump expires its timeouts.
type recorder struct {
	requests chan *clientRequest
	hasRead  atomic.Bool // see Recorded.follows_read
}

// clientRequest is a request other than a watch. The run loop performs it when the system is idle.
type clientRequest struct {
	*upstream.Request
	info     *request.RequestInfo
	response chan *upstream.Response
}

// awaitClient follows a convergence point. It serves the client until that writes.
func (r *run) awaitClient() {
	r.watchdog.Stop()
	if r.recorder == nil && !r.check(r.startRecorder()) {
		return
	}
	for !r.perform(<-r.recorder.requests) {
	}
}

// serveClient performs one waiting request, and reports whether that was a write.
func (r *run) serveClient() bool {
	if r.recorder == nil {
		return false
	}
	select {
	case q := <-r.recorder.requests:
		return r.perform(q)
	default:
		return false
	}
}

func (r *run) startRecorder() error {
	s := r.sandbox
	certificate, key, err := s.authority.Certify("kube-apiserver")
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return err
	}
	listener, err := net.Listen("unix", filepath.Join(s.dir, pauseSocket))
	if err != nil {
		return err
	}
	r.session.StoreEvents()
	r.recorder = &recorder{requests: make(chan *clientRequest)}
	go http.Serve(tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{pair}}), r.recorder.handler(s.server))
	s.out.Send(&protocol.Paused{Address: r.request.RecordAt, Kubeconfig: s.server.KubeconfigAt(r.request.RecordAt)})
	return nil
}

// handler runs in the goroutines of an HTTP server.
func (c *recorder) handler(server *apiserver.Server) http.HandlerFunc {
	target, _ := url.Parse(apiserver.URL)
	watches := httputil.NewSingleHostReverseProxy(target)
	watches.Transport, watches.FlushInterval = server.Client.Transport, -1
	return func(w http.ResponseWriter, in *http.Request) {
		if !server.Authenticates(in) {
			http.Error(w, "the token in KUBECONFIG is required", http.StatusUnauthorized)
			return
		}
		info, err := proxy.Parse(in)
		body, readErr := io.ReadAll(in.Body)
		if err = cmp.Or(err, readErr); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if info.Verb == "watch" {
			c.hasRead.Store(true)
			watches.ServeHTTP(w, in)
			return
		}
		q := &clientRequest{&upstream.Request{Method: in.Method, URI: in.URL.RequestURI(), Header: in.Header, Body: body}, info, make(chan *upstream.Response, 1)}
		c.requests <- q
		response := <-q.response
		maps.Copy(w.Header(), response.Header)
		w.WriteHeader(response.Code)
		w.Write(response.Body)
	}
}

// perform responds to a request, and reports whether it was a write.
func (r *run) perform(q *clientRequest) bool {
	s, info := r.sandbox, q.info
	var response *upstream.Response
	defer func() { q.response <- response }()
	if !info.IsResourceRequest || q.Method == http.MethodGet || strings.Contains(q.URI, "dryRun=") {
		// kubectl reads these for its own checks, depending on how soon the server has published a schema.
		isLookup := info.Resource == "customresourcedefinitions" || info.Resource == "namespaces"
		if response = s.upstream.Do(q.Request); info.IsResourceRequest && !isLookup && q.Method == http.MethodGet && response.Code == http.StatusOK {
			r.recorder.hasRead.Store(true)
		}
		return false
	}
	if isOrphaning(q) {
		response = &upstream.Response{Code: http.StatusBadRequest, Body: []byte("stopgap record cannot save a deletion that orphans dependents"), Header: http.Header{"Content-Type": {"text/plain"}}}
		return false
	}
	r.beginStage()
	uids := uidExpressions(s.snapshots.Objects())
	kind := schema.GroupKind{Group: info.APIGroup, Kind: s.kinds.KindOf(schema.GroupVersionResource{Group: info.APIGroup, Version: info.APIVersion, Resource: info.Resource})}
	before := s.listAsSteps(kind, info)
	if response = s.upstream.Do(q.Request); response.Code < http.StatusBadRequest {
		for _, change := range changesOf(q, kind, before, s.listAsSteps(kind, info), uids) {
			change.FollowsRead = r.recorder.hasRead.Swap(false)
			change.NeedsStep = strings.Contains(change.GetCreated(), "${cel:")
			s.out.Send(change)
		}
	}
	r.Record(&protocol.WriteRecord{
		By: protocol.WriteRecord_USER, Verb: info.Verb, Group: kind.Group, Kind: kind.Kind, Namespace: info.Namespace, Name: info.Name, Code: int32(response.Code),
	})
	return true
}

// orphans matches both options of a deletion that orphan its dependents.
var orphans = regexp.MustCompile(`Orphan|orphanDependents\W+[tT]rue`)

func isOrphaning(q *clientRequest) bool {
	return q.Method == http.MethodDelete && orphans.MatchString(q.URI+string(q.Body))
}

// uidExpressions replaces each JSON string that is an object's UID, which differs in other runs, with
// a placeholder of invariant.Template.
func uidExpressions(objects []*unstructured.Unstructured) *strings.Replacer {
	var pairs []string
	for _, o := range objects {
		pairs = append(pairs, strconv.Quote(string(o.GetUID())), strconv.Quote(fmt.Sprintf(
			"${cel: objects.filter(o, o.kind == '%s' && o.metadata.name == '%s' && o.metadata.?namespace.orValue('') == '%s')[0].metadata.uid}",
			o.GetKind(), o.GetName(), o.GetNamespace())))
	}
	return strings.NewReplacer(pairs...)
}

// listAsSteps returns the objects that a write may change, by NAMESPACE/NAME or NAME. They have the
// version in which a step would patch them.
func (s *sandbox) listAsSteps(kind schema.GroupKind, info *request.RequestInfo) map[string]*unstructured.Unstructured {
	mapping, err := s.kinds.ResourceOf(kind.WithVersion(""))
	if err != nil {
		return nil
	}
	var list unstructured.UnstructuredList
	_, body, _ := s.upstream.Admin(http.MethodGet, apiserver.PathOf(mapping.Resource, info.Namespace, "", ""), "", nil)
	list.UnmarshalJSON(body)
	all := map[string]*unstructured.Unstructured{}
	for _, o := range list.Items {
		if info.Name == "" || o.GetName() == info.Name {
			all[path.Join(o.GetNamespace(), o.GetName())] = &o
		}
	}
	return all
}

// changesOf describes a write by its effect, so that every verb and kind of patch becomes a step.
func changesOf(q *clientRequest, kind schema.GroupKind, before, after map[string]*unstructured.Unstructured, uids *strings.Replacer) (changes []*protocol.Recorded) {
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if before[name] == nil {
			changes = append(changes, &protocol.Recorded{Change: &protocol.Recorded_Created{Created: manifestOf(q.Body, after[name], uids)}})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		old, now, object, step := before[name], after[name], kind.String()+"/"+name, &protocol.Step{}
		merge := `{"metadata":{"finalizers":null}}` // the only way for an update to remove an object
		if now != nil {
			patch, _ := jsonpatch.CreateMergePatch(patchable(old), patchable(now))
			merge = uids.Replace(string(invariant.Quote(patch)))
		}
		switch isGone := now == nil || now.GetDeletionTimestamp() != nil; {
		case old.GetDeletionTimestamp() == nil && isGone:
			step.Action = &protocol.Step_Delete{Delete: object}
		case merge == "{}" || q.Method == http.MethodDelete:
			continue
		default:
			step.Action = &protocol.Step_Patch{Patch: &protocol.Patch{Object: &object, Source: &protocol.Patch_Merge{Merge: merge}}}
		}
		changes = append(changes, &protocol.Recorded{Change: &protocol.Recorded_Step{Step: step}})
	}
	return changes
}

// patchable returns an object in JSON, without the records of the API server and of kubectl.
func patchable(o *unstructured.Unstructured) []byte {
	o = o.DeepCopy()
	for _, field := range []string{"managedFields", "resourceVersion", "generation"} {
		unstructured.RemoveNestedField(o.Object, "metadata", field)
	}
	annotations := o.GetAnnotations()
	if delete(annotations, "kubectl.kubernetes.io/last-applied-configuration"); len(annotations) == 0 {
		annotations = nil
	}
	o.SetAnnotations(annotations)
	text, _ := json.Marshal(o.Object)
	return text
}

// manifestOf returns the YAML of what a client has sent to create an object. The stored object has
// defaults and allocations, which a workload must leave to the server and the webhooks.
func manifestOf(body []byte, stored *unstructured.Unstructured, uids *strings.Replacer) string {
	o := &unstructured.Unstructured{}
	if utilyaml.Unmarshal(body, &o.Object) != nil {
		typed, _, _ := scheme.Codecs.UniversalDeserializer().Decode(body, nil, nil) // protobuf
		text, _ := json.Marshal(typed)
		utilyaml.Unmarshal(text, &o.Object)
	}
	if o.GetKind() == "" {
		o.SetGroupVersionKind(stored.GroupVersionKind())
	}
	o.SetName(stored.GetName())
	o.SetNamespace(stored.GetNamespace())
	delete(o.Object, "status")
	text, _ := yaml.JSONToYAML([]byte(uids.Replace(string(invariant.Quote(patchable(o))))))
	return string(text)
}
