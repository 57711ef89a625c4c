package proxy

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"

	"stopgap.dev/sandbox/internal/health"
)

// read serves any request that is neither a write nor a watch.
func (s *Session) read(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	if !info.IsResourceRequest || info.Subresource != "" || q.Method != http.MethodGet {
		s.proxy.Server.Handler.ServeHTTP(w, q)
		return
	}
	s.host.Read(s.kindIn(info), info.Namespace, info.Name)
	s.limitRetries(q.URL.String(), maxReadRepeats)
	result := s.forward(q) // also before a stale read, for validation and authorization
	if info.Verb == "list" {
		isInformer := q.URL.Query().Get("resourceVersion") != ""
		s.host.Accessed(health.Access{Resource: resourceIn(info), Served: result.Code != http.StatusNotFound, Needed: isInformer})
	}
	if version := s.staleVersionFor(q, info); version != "" && (result.Code == http.StatusOK || result.Code == http.StatusNotFound) {
		if older, ok := s.readAt(version, q, info); ok {
			s.servedStale(info)
			result = older
		}
	}
	if s.failsRead(q, info, result.Code) {
		result = errorResponse(timeout())
	}
	result.send(w)
}

// asListAt turns a list or watch into a list at a resourceVersion. Like the API server's watch
// cache, it ignores the limit.
func asListAt(version string, q *http.Request) *http.Request {
	return withQuery(q, map[string]string{
		"resourceVersion": version, "resourceVersionMatch": "Exact",
		"limit": "", "watch": "", "sendInitialEvents": "", "allowWatchBookmarks": "",
	})
}

// readAt performs a get or list at a resourceVersion, and reports whether that was possible.
func (s *Session) readAt(version string, q *http.Request, info *apirequest.RequestInfo) (response, bool) {
	if info.Verb == "list" {
		result := s.forward(asListAt(version, q))
		return result, result.Code == http.StatusOK
	}
	// Only a list can name an exact version, and the controller may lack the permission for it.
	query := url.Values{"resourceVersion": {version}, "resourceVersionMatch": {"Exact"}, "fieldSelector": {"metadata.name=" + info.Name}}
	code, body, err := s.proxy.Server.Request(http.MethodGet, path.Dir(q.URL.Path)+"?"+query.Encode(), "", nil)
	var list unstructured.UnstructuredList
	if err != nil || code != http.StatusOK || list.UnmarshalJSON(body) != nil {
		return response{}, false
	}
	if len(list.Items) == 0 {
		return errorResponse(apiError(http.StatusNotFound, metav1.StatusReasonNotFound, fmt.Sprintf("%s %q not found", info.Resource, info.Name))), true
	}
	return jsonResponse(http.StatusOK, list.Items[0].Object), true
}

// startStaleWatch sends a watch's initial events from the older state, if the fault and the request
// allow that. It returns the request for the remaining events.
func (s *Session) startStaleWatch(one *watch, q *http.Request, info *apirequest.RequestInfo) *http.Request {
	version := s.staleVersionFor(q, info)
	if version == "" || !isSet(q, "watch") { // a deprecated /watch/ path cannot be listed
		return q
	}
	objectType, listType := "application/json", "application/json"
	if strings.Contains(q.Header.Get("Accept"), "as=PartialObjectMetadata") {
		objectType += ";g=meta.k8s.io;v=v1;as=PartialObjectMetadata"
		listType = objectType + "List"
	}
	listing := asListAt(version, q)
	accept(listing, listType)
	var list unstructured.UnstructuredList
	if result := s.forward(listing); result.Code != http.StatusOK || list.UnmarshalJSON(result.Body.Bytes()) != nil {
		return q
	}
	s.servedStale(info)
	one.Header().Set("Content-Type", "application/json")
	one.WriteHeader(http.StatusOK)
	out := json.NewEncoder(&one.stream)
	for _, item := range list.Items {
		out.Encode(event{"ADDED", item.Object})
	}
	if isSet(q, "sendInitialEvents") && isSet(q, "allowWatchBookmarks") {
		out.Encode(event{"BOOKMARK", metav1.PartialObjectMetadata{
			TypeMeta:   metav1.TypeMeta{APIVersion: list.GetAPIVersion(), Kind: strings.TrimSuffix(list.GetKind(), "List")},
			ObjectMeta: metav1.ObjectMeta{ResourceVersion: version, Annotations: map[string]string{metav1.InitialEventsAnnotationKey: "true"}},
		}})
	}
	rest := withQuery(q, map[string]string{"resourceVersion": version, "resourceVersionMatch": "", "sendInitialEvents": ""})
	accept(rest, objectType)
	return rest
}
