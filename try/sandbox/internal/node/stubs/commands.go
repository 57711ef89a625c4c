package stubs

import (
	"bytes"
	"encoding/json"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/protocol"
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
	stdout, code, err := s.shell.RunShell(s.execCommand, lockstep.Program{Environment: environment, Stdin: stdin, Stderr: &stderr})
	if err != nil {
		err = protocol.InputErrorf("exec-stub failed: %v", err)
	}
	return proxy.Result{Stdout: stdout, Stderr: stderr.Bytes(), ExitCode: code}, err
}
