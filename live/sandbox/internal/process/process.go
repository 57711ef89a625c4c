// Package process starts and kills child processes, and inspects them through /proc.
package process

import (
	"bytes"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Process is a child process that leads its own process group.
type Process struct {
	command *exec.Cmd
	Output  *Tail
	Done    chan struct{} // closed when the process has exited
}

// DefaultThread runs functions on an OS thread that never exits. The parent-death signal is tied to
// the thread that started a child, so children started here live no longer than this process.
var DefaultThread = func() chan<- func() {
	work := make(chan func())
	go func() {
		runtime.LockOSThread()
		for f := range work {
			f()
		}
	}()
	return work
}()

// Start runs command with additional environment variables and captures the end of its output.
// If onLine is not nil, it receives each line of the output.
func Start(command []string, environment []string, onLine func(string)) (*Process, error) {
	return StartOn(DefaultThread, command, environment, onLine)
}

// StartOn is like Start, but forks from the thread behind spawn and inherits its namespaces.
func StartOn(spawn chan<- func(), command []string, environment []string, onLine func(string)) (*Process, error) {
	p := &Process{command: exec.Command(command[0], command[1:]...), Output: &Tail{onLine: onLine}, Done: make(chan struct{})}
	p.command.Env = append(os.Environ(), environment...)
	p.command.Stdout, p.command.Stderr = p.Output, p.Output
	p.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	p.command.WaitDelay = 100 * time.Millisecond // descendants may hold the output open
	failed := make(chan error)
	spawn <- func() { failed <- p.command.Start() }
	if err := <-failed; err != nil {
		return nil, err
	}
	go func() {
		p.command.Wait()
		close(p.Done)
	}()
	return p, nil
}

// PID returns the process ID.
func (p *Process) PID() int { return p.command.Process.Pid }

// Exited reports whether the process has exited.
func (p *Process) Exited() bool {
	select {
	case <-p.Done:
		return true
	default:
		return false
	}
}

// ExitCode returns the exit code, 128 plus the number of a fatal signal, or -1 if unknown.
func (p *Process) ExitCode() int {
	if state := p.command.ProcessState; state != nil {
		if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
			return 128 + int(status.Signal())
		}
		return state.ExitCode()
	}
	return -1
}

// Signal sends s to the process group.
func (p *Process) Signal(s syscall.Signal) { syscall.Kill(-p.PID(), s) }

// Kill kills the process group and all other controller processes in t, and waits for them.
func (p *Process) Kill(t *Tree) {
	p.Signal(syscall.SIGKILL)
	<-p.Done
	killAll(func() []int {
		t.looked = time.Time{}
		left, _ := t.Scan(time.Now())
		return left
	})
}

// killAll kills the listed processes until two consecutive scans are empty. One scan can miss a
// process whose parent has just died.
func killAll(list func() []int) {
	for looks, empty := 0, 0; looks < 1000 && empty < 2; looks++ {
		left := list()
		if empty++; len(left) > 0 {
			empty = 0
		}
		for _, stray := range left {
			syscall.Kill(stray, syscall.SIGKILL)
		}
		reap()
		if len(left) > 0 {
			time.Sleep(time.Millisecond)
		}
	}
}

// reap collects exited children, including orphans adopted as a subreaper.
func reap() {
	for {
		var status syscall.WaitStatus
		if pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG, nil); pid <= 0 || err != nil {
			return
		}
	}
}

// Tail is a writer that retains at least the last 16 KiB. It is safe for concurrent use.
type Tail struct {
	mu   sync.Mutex
	text []byte

	onLine func(string) // may be nil
	line   []byte       // the start of the current line
}

const tailBytes = 16 << 10

func (t *Tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.onLine != nil {
		for part := range bytes.Lines(b) {
			t.line = append(t.line, part[:min(len(part), tailBytes-len(t.line))]...)
			if part[len(part)-1] == '\n' {
				t.onLine(strings.TrimRight(string(t.line), "\r\n"))
				t.line = t.line[:0]
			}
		}
	}
	t.text = append(t.text, b...)
	if extra := len(t.text) - tailBytes; extra > tailBytes {
		t.text = bytes.Clone(t.text[extra:])
	}
	return len(b), nil
}

// LastLine returns the last line, or a placeholder if there is no output.
func (t *Tail) LastLine() string {
	if lines := t.Lines(1); len(lines) > 0 {
		return lines[0]
	}
	return "(no output)"
}

// Lines returns up to most final lines.
func (t *Tail) Lines(most int) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := strings.TrimSpace(string(t.text))
	if text == "" {
		return []string{}
	}
	lines := strings.Split(text, "\n")
	return lines[max(0, len(lines)-most):]
}

// KillDescendants kills every process that descends from this one.
func KillDescendants() {
	killAll(func() []int { return descend(childrenOfAll(), os.Getpid(), nil)[1:] })
}
