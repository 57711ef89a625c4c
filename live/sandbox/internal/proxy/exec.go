package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"

	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/apiserver/pkg/util/proxy"
	"k8s.io/cri-streaming/pkg/streaming/remotecommand"
	"k8s.io/streaming/pkg/httpstream/wsstream"
	utilexec "k8s.io/utils/exec"
)

// exec stands in for the kubelet when the controller runs a command in a Pod. That is a write: what it did is part of the world,
// and it can be lost as any other.
func (r *run) exec(w http.ResponseWriter, q *http.Request, info *apirequest.RequestInfo) {
	options := &remotecommand.Options{Stdin: isSet(q, "stdin"), Stdout: isSet(q, "stdout"), Stderr: isSet(q, "stderr"), TTY: isSet(q, "tty")}
	if !options.Stdin && !options.Stdout && !options.Stderr {
		http.Error(w, "you must specify at least 1 of stdin, stdout, stderr", http.StatusBadRequest)
		return
	}
	if wsstream.IsWebSocketRequestWithStreamCloseProtocol(q) {
		r.translate(w, q, options)
		return
	}
	r.turn.Lock()
	defer r.turn.Unlock()
	what := r.nextWrite(info, "exec")
	if r.isHindered(w, what, info) {
		return
	}
	c := &execution{run: r, what: what, pod: info.Namespace + "/" + info.Name}
	remotecommand.ServeExec(w, q, c, info.Name, "", q.URL.Query().Get("container"), q.URL.Query()["command"], options, time.Minute, 10*time.Second,
		[]string{"v4.channel.k8s.io", "v3.channel.k8s.io", "v2.channel.k8s.io", "channel.k8s.io"})
}

// translate lets newer clients in, whose protocol an API server puts into the one that kubelets speak: it asks at this door again.
func (r *run) translate(w http.ResponseWriter, q *http.Request, o *remotecommand.Options) {
	location := *q.URL
	location.Scheme, location.Host = "http", r.sandbox.address
	streams := proxy.Options{Stdin: o.Stdin, Stdout: o.Stdout, Stderr: o.Stderr, Tty: o.TTY}
	proxy.NewStreamTranslatorHandler(&location, nil, 0, streams).ServeHTTP(w, q)
}

func isSet(q *http.Request, name string) bool {
	value := q.URL.Query().Get(name)
	return value == "true" || value == "1"
}

// execution is one command in a Pod.
type execution struct {
	run  *run
	what did
	pod  string
}

// ExecInContainer answers: remotecommand.Executor.
func (e *execution) ExecInContainer(ctx context.Context, _, _, container string, command []string, in io.Reader, out, errs io.WriteCloser, _ bool,
	_ <-chan remotecommand.TerminalSize, _ time.Duration,
) error {
	r := e.run
	err := r.sandbox.execute(ctx, e.pod, container, command, in, out, errs)
	r.rest.Ran = append(r.rest.Ran, ran{e.pod, strings.Join(command, " ")})
	r.lookOutside()
	e.what.Code = http.StatusOK
	r.record(e.what)
	r.harmAfter(e.what.Number)
	return err
}

// execute runs the command that says what a command in a Pod does; without one it succeeds and says nothing. It finds the
// question in EXEC as JSON: the pod, the container and the command. Its input, output and exit code are the command's.
func (s *sandbox) execute(ctx context.Context, pod, container string, command []string, in io.Reader, out, errs io.Writer) error {
	if s.executor == "" {
		return nil
	}
	question, _ := json.Marshal(map[string]any{"pod": pod, "container": container, "command": command})
	c := exec.CommandContext(ctx, "sh", "-c", s.executor)
	c.Env = append(os.Environ(), "EXEC="+string(question))
	c.Stdin, c.Stdout, c.Stderr = orEmpty(in), orDiscard(out), orDiscard(errs)
	err := c.Run()
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return utilexec.CodeExitError{Err: err, Code: exit.ExitCode()}
	}
	return err
}

func orEmpty(in io.Reader) io.Reader {
	if in == nil {
		return bytes.NewReader(nil)
	}
	return in
}

func orDiscard(out io.Writer) io.Writer {
	if out == nil {
		return io.Discard
	}
	return out
}

// log answers what a Pod said, which is what --pod printed for it.
func (r *run) log(w http.ResponseWriter, info *apirequest.RequestInfo) {
	for _, o := range r.sandbox.worlds.all() {
		if o.GetKind() != "Pod" || o.GetNamespace() != info.Namespace || o.GetName() != info.Name {
			continue
		}
		w.Header().Set("Content-Type", "text/plain")
		r.turn.Lock()
		digest := r.rest.Logs[string(o.GetUID())]
		r.turn.Unlock()
		if digest != "" {
			text, _ := r.sandbox.worlds.text(digest)
			w.Write(text)
		}
		return
	}
	http.Error(w, "pods \""+info.Name+"\" not found", http.StatusNotFound)
}
