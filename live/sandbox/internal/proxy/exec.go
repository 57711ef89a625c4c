package proxy

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"time"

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
	record := s.nextWrite(info, "exec")
	if s.injectBefore(w, record, info) {
		return
	}
	c := &execution{session: s, record: record, pod: info.Namespace + "/" + info.Name}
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

func isSet(q *http.Request, name string) bool {
	value := q.URL.Query().Get(name)
	return value == "true" || value == "1"
}

// execution is one command in a Pod.
type execution struct {
	session *Session
	record  *protocol.WriteRecord
	pod     string
}

// ExecInContainer implements remotecommand.Executor.
func (e *execution) ExecInContainer(ctx context.Context, _, _, container string, command []string, in io.Reader, out, errs io.WriteCloser, _ bool,
	_ <-chan remotecommand.TerminalSize, _ time.Duration,
) error {
	r := e.session
	err := r.host.Exec(ctx, e.pod, container, command, in, out, errs)
	r.host.RecordExternal()
	e.record.Code = http.StatusOK
	r.host.Record(e.record)
	r.injectAfter(e.record.Number)
	return err
}

// log serves pods/log in place of the kubelet.
func (s *Session) log(w http.ResponseWriter, info *apirequest.RequestInfo) {
	text, found := s.host.PodLog(info.Namespace, info.Name)
	if !found {
		http.Error(w, "pods \""+info.Name+"\" not found", http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Type", "text/plain")
	w.Write(text)
}
