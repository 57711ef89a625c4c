package proxy

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// response is a complete HTTP response in memory.
type response struct{ *httptest.ResponseRecorder }

func (r response) send(w http.ResponseWriter) {
	maps.Copy(w.Header(), r.Header())
	w.WriteHeader(r.Code)
	w.Write(r.Body.Bytes())
}

// forward sends a request to the API server with the controller's permissions.
func (s *Session) forward(q *http.Request) response {
	r := response{httptest.NewRecorder()}
	s.proxy.Server.Handler.ServeHTTP(r, q)
	return r
}

func jsonResponse(code int, body any) response {
	r := response{httptest.NewRecorder()}
	r.Header().Set("Content-Type", "application/json")
	r.WriteHeader(code)
	json.NewEncoder(r).Encode(body)
	return r
}

// errorResponse omits Retry-After, with which client libraries would retry without the controller
// seeing the error.
func errorResponse(status *metav1.Status) response { return jsonResponse(int(status.Code), status) }

func apiError(code int32, reason metav1.StatusReason, message string) *metav1.Status {
	return &metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
		Status:   metav1.StatusFailure, Code: code, Reason: reason, Message: message,
	}
}

// withQuery returns a copy of a request with changed parameters. An empty value removes one.
func withQuery(q *http.Request, changes map[string]string) *http.Request {
	q = q.Clone(q.Context())
	query := q.URL.Query()
	for name, value := range changes {
		query.Del(name)
		if value != "" {
			query.Set(name, value)
		}
	}
	q.URL.RawQuery = query.Encode()
	return q
}

// accept makes a request ask for an uncompressed response of one media type.
func accept(q *http.Request, mediaType string) {
	q.Header.Set("Accept", mediaType)
	q.Header.Del("Accept-Encoding")
}

// isSet parses a Boolean parameter. Python clients send "True".
func isSet(q *http.Request, name string) bool {
	value := q.URL.Query().Get(name)
	return strings.EqualFold(value, "true") || value == "1"
}

func wantsSocket(q *http.Request) bool {
	return strings.EqualFold(q.Header.Get("Upgrade"), "websocket")
}
