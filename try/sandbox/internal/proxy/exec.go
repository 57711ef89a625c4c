package proxy

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apiserver/pkg/endpoints/handlers/responsewriters"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/apiserver/pkg/util/proxy"
	"k8s.io/cri-streaming/pkg/streaming/remotecommand"
	"k8s.io/streaming/pkg/httpstream/wsstream"

	"stopgap.dev/sandbox/internal/protocol"
)

// exec serves pods/exec in place of the kubelet. It counts as a write, so write faults apply.
func (s *Session) exec(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	options := &remotecommand.Options{Stdin: isSet(q, "stdin"), Stdout: isSet(q, "stdout"), Stderr: isSet(q, "stderr"), TTY: isSet(q, "tty")}
	if !options.Stdin && !options.Stdout && !options.Stderr {
		http.Error(w, "you must specify at least 1 of stdin, stdout, stderr", http.StatusBadRequest)
		return
	}
	if wsstream.IsWebSocketRequestWithStreamCloseProtocol(q) {
		s.translate(w, q, options)
		return
	}
	s.host.Lock()
	defer s.host.Unlock()
	a := s.newAttempt(q, info, "exec", func() bool { return true })
	if failure := s.admit(a); failure != nil {
		errorResponse(failure).send(w)
		return
	}
	if denial := s.authorize(info); denial != nil {
		a.Code, a.Message = denial.Code, denial.Message
		s.host.Record(a.WriteRecord)
		errorResponse(denial).send(w)
		return
	}
	c := &execution{session: s, attempt: a, pod: info.Namespace + "/" + info.Name}
	remotecommand.ServeExec(w, q, c, info.Name, "", q.URL.Query().Get("container"), q.URL.Query()["command"], options, time.Minute, 10*time.Second,
		[]string{"v4.channel.k8s.io", "v3.channel.k8s.io", "v2.channel.k8s.io", "channel.k8s.io"})
}

// translate converts the WebSocket v5 exec protocol to the kubelet's, as the API server does, and
// sends the request back through this proxy.
func (s *Session) translate(w http.ResponseWriter, q *http.Request, o *remotecommand.Options) {
	location := *q.URL
	location.Scheme, location.Host = "http", s.proxy.Address
	location.User = url.UserPassword("sandbox", s.proxy.Token) // the translator forwards no headers
	streams := proxy.Options{Stdin: o.Stdin, Stdout: o.Stdout, Stderr: o.Stderr, Tty: o.TTY}
	proxy.NewStreamTranslatorHandler(&location, nil, 0, streams).ServeHTTP(w, q)
}

// authorize returns nil if the controller's RBAC permits a request that the proxy serves itself.
func (s *Session) authorize(info *apirequest.RequestInfo) *metav1.Status {
	if err := s.proxy.Server.Authorize(info); err != nil {
		return responsewriters.ErrorToAPIStatus(err)
	}
	return nil
}

// execution is one command in a Pod.
type execution struct {
	session *Session
	attempt *attempt
	pod     string
}

// ExecInContainer implements remotecommand.Executor.
func (e *execution) ExecInContainer(ctx context.Context, _, _, container string, command []string, in io.Reader, out, errs io.WriteCloser, _ bool,
	_ <-chan remotecommand.TerminalSize, _ time.Duration,
) error {
	s := e.session
	if s.injects(protocol.Fault_LOST_RESPONSE) && e.attempt.matches && s.target.isNext() {
		out, errs = nil, nil
	}
	err := s.host.Exec(ctx, e.pod, container, command, in, out, errs)
	s.host.RecordExternal()
	e.attempt.Code = http.StatusOK
	if failure := s.complete(e.attempt); failure != nil {
		return errors.New(failure.Message)
	}
	return err
}

// log serves pods/log in place of the kubelet.
func (s *Session) log(w http.ResponseWriter, info *apirequest.RequestInfo) {
	if denial := s.authorize(info); denial != nil {
		errorResponse(denial).send(w)
		return
	}
	text, found := s.host.PodLog(info.Namespace, info.Name)
	if !found {
		http.Error(w, "pods \""+info.Name+"\" not found", http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Type", "text/plain")
	w.Write(text)
}
