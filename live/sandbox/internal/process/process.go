package main

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"
)

// process is something that was started, with all that it starts itself.
type process struct {
	command *exec.Cmd
	output  *tail
	done    chan struct{} // closed when it has ended
}

// spawner starts processes from one thread that never ends: the kernel kills them when the thread that started them does, and
// so when this program dies, however that happens.
var spawner = func() chan<- func() {
	work := make(chan func())
	go func() {
		runtime.LockOSThread()
		for f := range work {
			f()
		}
	}()
	return work
}()

// start runs a command in a group of its own. Its output is kept for people, and told to nobody else.
func start(command []string, environment []string, input io.Reader) (*process, error) {
	return startIn(spawner, command, environment, input)
}

// startIn does so from a thread that takes work from `spawn`.
func startIn(spawn chan<- func(), command []string, environment []string, input io.Reader) (*process, error) {
	p := &process{command: exec.Command(command[0], command[1:]...), output: &tail{}, done: make(chan struct{})}
	p.command.Env = append(os.Environ(), environment...)
	p.command.Stdin, p.command.Stdout, p.command.Stderr = input, p.output, p.output
	p.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	p.command.WaitDelay = 100 * time.Millisecond // for those who inherited its output
	failed := make(chan error)
	spawn <- func() { failed <- p.command.Start() }
	if err := <-failed; err != nil {
		return nil, err
	}
	go func() {
		p.command.Wait()
		close(p.done)
	}()
	return p, nil
}

func (p *process) id() int { return p.command.Process.Pid }

func (p *process) hasEnded() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// code is the exit code; 128 and more say which signal ended it, as shells do.
func (p *process) code() int {
	if state := p.command.ProcessState; state != nil {
		if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
			return 128 + int(status.Signal())
		}
		return state.ExitCode()
	}
	return -1
}

// signal reaches the whole group.
func (p *process) signal(s syscall.Signal) { syscall.Kill(-p.id(), s) }

// kill ends it and everything that it started, also what left its group.
func (p *process) kill(t *tree) {
	p.signal(syscall.SIGKILL)
	<-p.done
	killAll(func() []int {
		t.looked = time.Time{}
		left, _ := t.look(time.Now())
		return left
	})
}

// killAll kills what it is shown until nothing is left. One look can miss a process whose parent dies meanwhile, two cannot.
func killAll(show func() []int) {
	for looks, empty := 0, 0; looks < 1000 && empty < 2; looks++ {
		left := show()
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

// reap asks for the dead that were handed to this program, so that they go. Those whom others wait for are left to them.
func reap() {
	for {
		var status syscall.WaitStatus
		if process, err := syscall.Wait4(-1, &status, syscall.WNOHANG, nil); process <= 0 || err != nil {
			return
		}
	}
}

// tail keeps the end of what is written.
type tail struct {
	mu   sync.Mutex
	text []byte
}

const tailKept = 16 << 10

func (t *tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text = append(t.text, b...)
	if extra := len(t.text) - tailKept; extra > tailKept {
		t.text = bytes.Clone(t.text[extra:])
	}
	return len(b), nil
}

// lines are the last ones, at most so many.
func (t *tail) lines(most int) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := strings.TrimSpace(string(t.text))
	if text == "" {
		return []string{}
	}
	lines := strings.Split(text, "\n")
	return lines[max(0, len(lines)-most):]
}
