package sandbox

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/facts"
	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/podfiles"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/proxy"
)

// Exec implements proxy.Host.
func (r *run) Exec(pod, container string, command []string, stdin []byte) proxy.Result {
	result, err := r.sandbox.execute(pod, container, command, stdin)
	r.check(err)
	text := strings.ToValidUTF8(strings.Join(command, " "), "\uFFFD")
	r.state.Execs = append(r.state.Execs, &protocol.ExecRecord{Pod: strings.ToValidUTF8(pod, "\uFFFD"), Command: text, Times: r.timesIn(text)})
	namespace, name, _ := strings.Cut(pod, "/")
	r.journal.changes = append(r.journal.changes, convergence.Change{
		Object: convergence.Object{GroupKind: "/Pod", Namespace: namespace, Name: name}, Path: "exec:" + facts.Pattern(text), Value: text,
	})
	r.observeExternal()
	return result
}

// execute runs exec-stub in place of a command in a Pod, passing the pod, container and command
// as JSON in $EXEC. Without a stub, every command succeeds with no output.
func (s *sandbox) execute(pod, container string, command []string, stdin []byte) (proxy.Result, error) {
	if s.execStub == "" {
		return proxy.Result{}, nil
	}
	query, _ := json.Marshal(map[string]any{"pod": pod, "container": container, "command": command})
	var stderr bytes.Buffer
	stdout, code, err := s.shell(s.execStub, lockstep.Program{Environment: append(s.stubs.environment(execKind), "EXEC="+string(query)), Stdin: stdin, Stderr: &stderr})
	if err != nil {
		err = protocol.InputErrorf("exec-stub failed: %v", err)
	}
	return proxy.Result{Stdout: stdout, Stderr: stderr.Bytes(), ExitCode: code}, err
}

// PodLog implements proxy.Host. A Pod's log is the output of pod-stub.
func (r *run) PodLog(namespace, name string) (log []byte, found bool) {
	for _, o := range r.sandbox.snapshots.Objects() {
		if o.GetKind() != "Pod" || o.GetNamespace() != namespace || o.GetName() != name {
			continue
		}
		digest := r.state.Logs[string(o.GetUID())]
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
	dir := filepath.Join(os.Getenv("HOME"), "pod")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err.Error(), 1, ""
	}
	defer os.RemoveAll(dir)
	env, root, termination := dir+"/env", dir+"/root", dir+"/termination"
	if err := errors.Join(podfiles.Write(pod, s.objects(), env, root), os.WriteFile(termination, nil, 0o600)); err != nil {
		return err.Error(), 1, err.Error()
	}
	text, _ := json.Marshal(pod.Object)
	environment := append(slices.Clone(s.environment), "TERMINATION_LOG="+termination, "POD_ENV="+env, "POD_ROOT="+root)
	output, exitCode, err := s.shell(s.pod, lockstep.Program{Environment: environment, Stdin: text})
	if err != nil {
		s.failure = protocol.InputErrorf("pod-stub failed: %v", err)
	}
	written, _ := os.ReadFile(termination)
	s.logs[string(pod.GetUID())] = string(output)
	return string(output), exitCode, string(written)
}
