package proxy

import (
	"fmt"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/cluster/upstream"
	"stopgap.dev/sandbox/internal/observe/health"
)

// read serves any request that is neither a write nor a watch.
func (s *Session) read(q *request) *response {
	info := q.info
	if !info.IsResourceRequest || info.Subresource != "" || q.Method != http.MethodGet {
		return s.forward(q)
	}
	s.host.Read(q.kind, info.Namespace, info.Name)
	s.limitRetries(q.URL.String(), maxReadRepeats)
	result := s.forward(q) // also before a stale read, for validation and authorization
	if info.Verb == "list" {
		s.host.Accessed(health.Access{Resource: q.resource(), Served: result.Code != http.StatusNotFound, Needed: q.isFromInformer()})
	}
	isPermitted := result.Code == http.StatusOK || result.Code == http.StatusNotFound
	if version := s.staleVersionFor(q); version != 0 && isPermitted {
		if older := s.readAt(version, q); older != nil {
			s.servedStale(q)
			result = older
		}
	}
	if failure := s.failRead(q, result.Code); failure != nil {
		return errorResponse(failure)
	}
	return result
}

// readAt performs a get or list at a resourceVersion. It returns nil if that is impossible.
func (s *Session) readAt(version int64, q *request) *response {
	if q.info.Verb == "list" { // like the API server's watch cache, it ignores the limit
		exact := q.withQuery(map[string]string{"resourceVersion": fmt.Sprint(version), "resourceVersionMatch": "Exact", "limit": ""})
		result := s.Upstream.Do(exact.upstream())
		if result.Code != http.StatusOK {
			return nil
		}
		return result
	}
	// Only a list can name an exact version, and the controller may lack the permission for it.
	list, _ := s.Upstream.List(&upstream.Watch{Resource: q.resource(), Namespace: q.info.Namespace, Name: q.info.Name}, version)
	if list == nil {
		return nil
	}
	if len(list.Items) == 0 {
		return errorResponse(APIError(http.StatusNotFound, metav1.StatusReasonNotFound, fmt.Sprintf("%s %q not found", q.info.Resource, q.info.Name)))
	}
	return jsonResponse(http.StatusOK, list.Items[0])
}
