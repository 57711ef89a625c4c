package stubs

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/podfiles"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/proxy"
)

// execute runs exec-stub in place of a command in a Pod, passing the pod, container and command
// as JSON in $EXEC. Without a stub, every command succeeds with no output.
func (s *Stubs) execute(pod, container string, command []string, stdin []byte) (proxy.Result, error) {
	if s.execCommand == "" {
		return proxy.Result{}, nil
	}
	query, _ := json.Marshal(map[string]any{"pod": pod, "container": container, "command": command})
	environment := append(s.directories.environment(execKind), "EXEC="+string(query))
	var stderr bytes.Buffer
	stdout, code, err := s.shell.Run(s.execCommand, lockstep.Program{Environment: environment, Stdin: stdin, Stderr: &stderr})
	if err != nil {
		err = protocol.InputErrorf("exec-stub failed: %v", err)
	}
	return proxy.Result{Stdout: stdout, Stderr: stderr.Bytes(), ExitCode: code}, err
}

// PodResult is the outcome of a Pod's containers.
type PodResult struct {
	HasStarted bool // if not, Log says why
	Log        string
	ExitCode   int
	Message    string // the termination message
}

// RunPod runs a pod-stub command with the Pod as JSON on standard input. The stub's output is the log,
// its exit code is the Pod's, and it may write a termination message to the file $TERMINATION_LOG.
// $POD_ENV and $POD_ROOT hold the inputs of the first container; see package podfiles. A Pod whose
// inputs are missing fails. The error is for a stub that cannot be run to its end.
func (s *Stubs) RunPod(command string, pod *unstructured.Unstructured) (PodResult, error) {
	dir := filepath.Join(os.Getenv("HOME"), "pod")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return PodResult{Log: err.Error(), ExitCode: 1}, nil
	}
	defer os.RemoveAll(dir)
	env := filepath.Join(dir, "env")
	root := filepath.Join(dir, "root")
	termination := filepath.Join(dir, "termination")
	err := errors.Join(podfiles.Write(pod, s.store.Objects(), env, root), os.WriteFile(termination, nil, 0o600))
	if err != nil {
		return PodResult{Log: err.Error(), ExitCode: 1, Message: err.Error()}, nil
	}
	text, _ := json.Marshal(pod.Object)
	environment := append(s.directories.environment(podKind), "TERMINATION_LOG="+termination, "POD_ENV="+env, "POD_ROOT="+root)
	output, exitCode, err := s.shell.Run(command, lockstep.Program{Environment: environment, Stdin: text})
	if err != nil {
		err = protocol.InputErrorf("pod-stub failed: %v", err)
	}
	message, _ := os.ReadFile(termination)
	return PodResult{HasStarted: true, Log: string(output), ExitCode: exitCode, Message: string(message)}, err
}
