package proxy

import (
	"bufio"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"

	"github.com/gorilla/websocket"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/host/lockstep"
)

type response = lockstep.Response

func textResponse(code int, text string) *response {
	return &response{Code: code, Header: http.Header{"Content-Type": {"text/plain"}}, Body: []byte(text)}
}

func jsonResponse(code int, body []byte) *response {
	return &response{Code: code, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}
}

func jsonOf(value any) []byte {
	text, _ := json.Marshal(value)
	return text
}

// errorResponse omits Retry-After, with which client libraries would retry without the controller
// seeing the error.
func errorResponse(status *metav1.Status) *response {
	return jsonResponse(int(status.Code), jsonOf(status))
}

// APIError returns the API server's form of an error with an HTTP status.
func APIError(code int32, reason metav1.StatusReason, message string) *metav1.Status {
	return &metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
		Status:   metav1.StatusFailure, Code: code, Reason: reason, Message: message,
	}
}

// withQuery returns a copy of a request with changed parameters. An empty value removes one.
func (q *request) withQuery(changes map[string]string) *request {
	other, exchange := *q, *q.Exchange
	exchange.Request = q.Clone(q.Context())
	other.Exchange = &exchange
	query := q.URL.Query()
	for name, value := range changes {
		query.Del(name)
		if value != "" {
			query.Set(name, value)
		}
	}
	other.URL.RawQuery = query.Encode()
	return &other
}

// isSet parses a Boolean parameter. Python clients send "True".
func (q *request) isSet(name string) bool {
	value := q.URL.Query().Get(name)
	return strings.EqualFold(value, "true") || value == "1"
}

// isFromInformer reports whether a get or list names a resourceVersion, as those of informers do.
func (q *request) isFromInformer() bool { return q.URL.Query().Get("resourceVersion") != "" }

func (q *request) isDryRun() bool { return q.URL.Query().Get("dryRun") != "" }

func (q *request) wantsSocket() bool { return strings.EqualFold(q.Header.Get("Upgrade"), "websocket") }

// openSocket completes a WebSocket handshake with the first of protocols that the client offers.
func (q *request) openSocket(protocols ...string) (*websocket.Conn, error) {
	upgrader := websocket.Upgrader{Subprotocols: protocols, CheckOrigin: func(*http.Request) bool { return true }}
	return upgrader.Upgrade(hijacker{httptest.NewRecorder(), q.Exchange}, q.Request, nil)
}

type hijacker struct {
	http.ResponseWriter
	exchange *lockstep.Exchange
}

func (h hijacker) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return h.exchange.Stream, bufio.NewReadWriter(h.exchange.Reader, bufio.NewWriter(h.exchange.Stream)), nil
}
