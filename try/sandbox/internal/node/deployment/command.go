package deployment

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/node/podfiles"
	"stopgap.dev/sandbox/internal/protocol"
)

// Several processes run under one shell. It forwards SIGTERM, and otherwise exits with the first of
// them, upon which the sandbox kills and restarts all.
const (
	superviseScript = "trap 'exit 1' USR1; trap 'trap \"\" TERM USR1; kill 0; wait; exit' TERM\n"
	processScript   = "(trap : TERM; env %s; echo \"process %d exited with code $?\"; kill -USR1 $$) &\n"
)

// CommandLine is a program with its arguments, and the variables to add to its environment.
type CommandLine struct {
	Words     []string
	Variables map[string]string
}

// CommandLine returns how a replica, counted from 0, starts. given replaces the command of the first
// process, and its variables apply to all. It writes the files of the volumes, from objects.
func (p *Pods) CommandLine(given CommandLine, replica int, objects []*unstructured.Unstructured) (CommandLine, error) {
	var lines []CommandLine
	for i, c := range p.containers {
		own := CommandLine{Words: c.process.Command, Variables: given.Variables}
		if i == 0 {
			own.Words = given.Words
		}
		line, err := c.commandLine(own, replica, objects, p.volumeRoot(replica, i))
		if err != nil {
			return CommandLine{}, err
		}
		lines = append(lines, line)
	}
	switch len(lines) {
	case 0:
		return given, nil
	case 1:
		return lines[0], nil
	}
	return supervise(lines, given.Variables), nil
}

// commandLine adds the container's arguments and variables to those of its process.
func (c *container) commandLine(own CommandLine, replica int, objects []*unstructured.Unstructured, root string) (CommandLine, error) {
	inputs := c.inputsFor(own, replica)
	arguments, variables, err := inputs.Prepare(objects, root)
	if err != nil {
		return CommandLine{}, protocol.InputErrorf("container %s: %v", c.Spec.Name, err)
	}
	words := own.Words
	if directory := c.workingDir(); directory != "" {
		if words, err = inDirectory(directory, words); err != nil {
			return CommandLine{}, err
		}
	}
	return CommandLine{Words: slices.Concat(words, arguments, c.process.Args.GetWords(), c.process.ExtraArgs), Variables: variables}, nil
}

// inputsFor returns the container without the parts that the user's settings replace.
func (c *container) inputsFor(own CommandLine, replica int) podfiles.Container {
	inputs := c.Container
	hasOwnArguments := len(own.Words) > 1
	if hasOwnArguments || len(inputs.Spec.Command) == 0 {
		inputs.Spec.Command = nil
	} else {
		inputs.Spec.Command = inputs.Spec.Command[1:]
	}
	if c.process.Args != nil {
		inputs.Spec.Args = nil
	}
	if c.deployment != nil {
		inputs.Pod.Name, inputs.Pod.UID = c.deployment.pod(replica)
	}
	inputs.Overrides = map[string]string{}
	for _, pair := range c.process.Env {
		name, value, _ := strings.Cut(pair, "=")
		inputs.Overrides[name] = value
	}
	maps.Copy(inputs.Overrides, own.Variables)
	return inputs
}

// supervise returns a shell that runs several processes. The shared variables stay out of its arguments.
func supervise(lines []CommandLine, shared map[string]string) CommandLine {
	script := superviseScript
	for i, line := range lines {
		var assignments []string
		for _, name := range slices.Sorted(maps.Keys(line.Variables)) {
			if _, isShared := shared[name]; !isShared {
				assignments = append(assignments, name+"="+line.Variables[name])
			}
		}
		script += fmt.Sprintf(processScript, shellWords(append(assignments, line.Words...)), i+1)
	}
	return CommandLine{Words: []string{"sh", "-c", script + "wait"}, Variables: shared}
}

func shellWords(words []string) string {
	var quoted []string
	for _, word := range words {
		quoted = append(quoted, "'"+strings.ReplaceAll(word, "'", `'\''`)+"'")
	}
	return strings.Join(quoted, " ")
}

// inDirectory returns a command that runs another one in a directory. The files that it names remain
// those of the current one.
func inDirectory(directory string, command []string) ([]string, error) {
	program, err := process.FindExecutable(command[0])
	if err != nil {
		return nil, NotStarted(command[0], err)
	}
	command = append([]string{program}, command[1:]...)
	for i, word := range command {
		if about, err := os.Stat(word); err == nil && about.Mode().IsRegular() {
			command[i], _ = filepath.Abs(word)
		}
	}
	return append([]string{"sh", "-c", `cd "$0" && exec "$@"`, directory}, command...), nil
}

// NotStarted converts the error from starting a program into a protocol.Failure with a remedy.
func NotStarted(program string, err error) error {
	switch {
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return protocol.InputErrorf("%s: no such program; build or install it, or name another one in `command` or after --", program)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EISDIR):
		return protocol.InputErrorf("%s is not executable; run chmod +x on it", program)
	case errors.Is(err, syscall.ENOEXEC):
		return protocol.InputErrorf("%s: exec format error; build it for linux/amd64, or start the script with #!", program)
	}
	return &protocol.Failure{Source: protocol.Failure_CONTROLLER, Message: fmt.Sprintf("cannot start %s: %v", program, err)}
}
