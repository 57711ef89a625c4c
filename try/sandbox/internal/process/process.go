// Package process starts and kills child processes, and inspects them through /proc.
package process

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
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
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer writer.Close()
	p.command.Stdout, p.command.Stderr = writer, writer
	p.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	failed := make(chan error)
	spawn <- func() { failed <- p.command.Start() }
	if err := <-failed; err != nil {
		reader.Close()
		return nil, err
	}
	awaited.Store(p.PID(), p)
	go p.wait(reader)
	return p, nil
}

// awaited maps PIDs to the Processes that have yet to collect their exit status.
var awaited sync.Map

// wait copies the output until the process exits. Descendants may hold the pipe open for longer.
func (p *Process) wait(output *os.File) {
	var copying sync.WaitGroup
	copying.Go(func() { io.Copy(p.Output, output) })
	p.command.Wait()
	awaited.CompareAndDelete(p.PID(), p)
	output.SetReadDeadline(time.Now())
	copying.Wait()
	if raw, err := output.SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) {
			rest := make([]byte, 64<<10) // a pipe's capacity
			n, _ := syscall.Read(int(fd), rest)
			p.Output.Write(rest[:max(n, 0)])
		})
	}
	output.Close()
	close(p.Done)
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

// Pause stops the process and its descendants. A paused process is idle and has no timers.
func (p *Process) Pause() { p.signalAll(syscall.SIGSTOP) }

// Resume undoes Pause. Timers that became due in the meantime fire at once.
func (p *Process) Resume() { p.signalAll(syscall.SIGCONT) }

// AwaitSleep waits for up to a second until no thread of the process or its descendants has work.
func (p *Process) AwaitSleep() {
	for began := time.Now(); !p.Exited() && time.Since(began) < time.Second; time.Sleep(100*time.Microsecond + time.Since(began)/8) {
		if !slices.ContainsFunc(WithDescendants(p.PID()), hasWork) {
			return
		}
	}
}

// signalAll sends s to the process group and to descendants that have left it.
func (p *Process) signalAll(s syscall.Signal) {
	var descendants []int
	if !p.Exited() {
		descendants = WithDescendants(p.PID())[1:]
	}
	p.Signal(s)
	for _, pid := range descendants {
		if group, err := syscall.Getpgid(pid); err == nil && group != p.PID() {
			syscall.Kill(pid, s)
		}
	}
}

// KillGroup kills the process, its group and its descendants, and waits for the process.
func (p *Process) KillGroup() {
	p.signalAll(syscall.SIGKILL)
	<-p.Done
}

// Kill kills the process group and all other controller processes in t, and waits for them.
func (p *Process) Kill(t *Tree) {
	p.Signal(syscall.SIGKILL)
	<-p.Done
	killAll(t.controller)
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
			if _, ok := awaited.Load(stray); !ok { // it may be an orphan adopted as a subreaper
				syscall.Wait4(stray, nil, syscall.WNOHANG, nil)
			}
		}
		if len(left) > 0 {
			time.Sleep(time.Millisecond)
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
	killAll(func() []int { return WithDescendants(os.Getpid())[1:] })
}
