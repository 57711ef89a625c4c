package sandbox

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilexec "k8s.io/utils/exec"

	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/podfiles"
	"stopgap.dev/sandbox/internal/protocol"
)

// Exec implements proxy.Host.
func (r *run) Exec(ctx context.Context, pod, container string, command []string, in io.Reader, out, errs io.Writer) error {
	err := r.sandbox.execute(ctx, pod, container, command, in, out, errs)
	text := strings.Join(command, " ")
	r.state.Execs = append(r.state.Execs, &protocol.ExecRecord{Pod: pod, Command: text})
	namespace, name, _ := strings.Cut(pod, "/")
	r.journal.changes = append(r.journal.changes, convergence.Change{
		Object: convergence.Object{GroupKind: "/Pod", Namespace: namespace, Name: name}, Path: "exec:" + convergence.Pattern(text), Value: text,
	})
	r.observeExternal()
	return err
}

// execute runs exec-stub in place of a command in a Pod, passing the pod, container and command
// as JSON in $EXEC. Without a stub, every command succeeds with no output.
func (s *sandbox) execute(ctx context.Context, pod, container string, command []string, in io.Reader, out, errs io.Writer) error {
	if s.execStub == "" {
		return nil
	}
	query, _ := json.Marshal(map[string]any{"pod": pod, "container": container, "command": command})
	c := exec.CommandContext(ctx, "sh", "-c", s.execStub)
	c.Env = append(slices.Concat(os.Environ(), s.stubs.environment(execKind)), "EXEC="+string(query))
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

// PodLog implements proxy.Host. A Pod's log is the output of pod-stub.
func (r *run) PodLog(namespace, name string) (log []byte, found bool) {
	for _, o := range r.sandbox.snapshots.Objects() {
		if o.GetKind() != "Pod" || o.GetNamespace() != namespace || o.GetName() != name {
			continue
		}
		r.Lock()
		digest := r.state.Logs[string(o.GetUID())]
		r.Unlock()
		if digest != "" {
			log, _ = r.sandbox.snapshots.Blob(digest)
		}
		return log, true
	}
	return nil, false
}

// podEnd runs pod-stub with the Pod as JSON on standard input. The stub's output is the log, its
// exit code is the Pod's, and it may write a termination message to the file $TERMINATION_LOG.
// $POD_ENV and $POD_ROOT hold the inputs of the first container; see package podfiles.
func (s *cluster) podEnd(pod *unstructured.Unstructured) (log string, exitCode int, message string) {
	if s.pod == "" {
		return "", 0, ""
	}
	dir, err := os.MkdirTemp(os.Getenv("HOME"), "pod")
	if err != nil {
		return err.Error(), 1, ""
	}
	defer os.RemoveAll(dir)
	env, root, termination := dir+"/env", dir+"/root", dir+"/termination"
	if err := errors.Join(podfiles.Write(pod, s.objects(), env, root), os.WriteFile(termination, nil, 0o600)); err != nil {
		return err.Error(), 1, err.Error()
	}
	text, _ := json.Marshal(pod.Object)
	line := s.clock.WallCommand([]string{"/bin/sh", "-c", s.pod})
	command := exec.Command(line[0], line[1:]...)
	command.Env = append(slices.Concat(os.Environ(), s.environment), "TERMINATION_LOG="+termination, "POD_ENV="+env, "POD_ROOT="+root)
	command.Stdin = bytes.NewReader(text)
	output, _ := command.CombinedOutput()
	written, _ := os.ReadFile(termination)
	s.logs[string(pod.GetUID())] = string(output)
	return string(output), command.ProcessState.ExitCode(), string(written)
}
