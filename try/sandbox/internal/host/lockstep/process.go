package lockstep

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/isolate"
	"stopgap.dev/sandbox/internal/host/process"
)

// Role decides when a program gets turns, and whether its timers are awaited.
type Role int

const (
	// Controller is the program under test. It does not run during World.Aside.
	Controller Role = iota
	// Server lasts for a run, like a database. Its timers fire on the way to those of others.
	Server
	// Command runs to completion, like a stub for exec.
	Command
	// Pod is a container or its stub. It is like a Server whose timers are at most podLateness late.
	Pod
	// Manager is kube-controller-manager. It runs only during World.SettleManager.
	Manager
)

// Container gives a program a PID and a user namespace of its own. It needs Program.Mounts and the virtual
// clock. See try/tracer/identity.h.
type Container struct {
	User, Group uint32
	// First, if not nil, is the running process whose PID namespace the program joins.
	First *Process
}

// Program describes a process to start, with its descendants.
type Program struct {
	Role        Role
	Command     []string
	Environment []string         // NAME=VALUE; outside a container, added to that of this process
	Mounts      *os.File         // its mount namespace; nil for that of this process
	Directory   string           // its working directory; without Mounts, it may be empty for that of this process
	Container   *Container       // nil for a program of the host
	Account     string           // a Pod's user in the API; empty for an administrator
	IsClient    bool             // it has the Role of a Pod, but belongs to a step or to `verify`
	Network     *isolate.Network // nil for that of this process
	Seed        uint64           // of its random numbers
	Stdin       []byte
	Stdout      io.Writer
	Stderr      io.Writer // if nil, it shares Stdout
}

func (p *Program) environment() []string {
	inherited := os.Environ()
	if p.Container != nil {
		inherited = []string{}
	}
	all := (&exec.Cmd{Env: append(inherited, p.Environment...)}).Environ() // the last value of a name
	return slices.Sorted(slices.Values(all))
}

// inRoot calls f on a thread that sees the program's files.
func (p *Program) inRoot(f func() error) error {
	if p.Mounts == nil {
		return f()
	}
	return isolate.InMounts(p.Mounts, func() error {
		if err := unix.Chdir(p.Directory); err != nil {
			return fmt.Errorf("entering %s: %v", p.Directory, err)
		}
		return f()
	})
}

func (p *Program) findExecutable() (path string, err error) {
	err = p.inRoot(func() (err error) {
		path, err = process.FindExecutable(p.Command[0])
		return err
	})
	return path, err
}

// Process is a started Program.
type Process struct {
	Program
	// Turns counts the turns in which it ran, and Inputs those in which it received data. In real
	// time, both count all turns.
	Turns, Inputs int

	world    *World
	id       int32
	status   status
	outputs  []*pipe
	mayRun   bool // something has happened since its last turn
	isPaused bool
}

type pipe struct {
	fd int
	to io.Writer
}

// pipeBytes is the most that Linux lets any user request. A writer seldom fills it in one turn.
const pipeBytes = 1 << 20

// Start creates a process, which first runs in the next Step. Errors: those of
// process.FindExecutable, and a failure of the tracer. In a container, a program that cannot be executed
// prints why, and exits with 126.
func (w *World) Start(program Program) (*Process, error) {
	if program.Container == nil {
		path, err := program.findExecutable()
		if err != nil {
			return nil, err
		}
		program.Command = append([]string{path}, program.Command[1:]...)
	} else if first := program.Container.First; first != nil && first.Exited() {
		return nil, errors.New("the container has exited")
	}
	if program.Role == Pod {
		w.podStarted = w.elapsed()
	}
	p := &Process{Program: program, world: w, status: status{nextTimer: Never, exitCode: -1}, mayRun: true}
	files, err := p.openFiles()
	for _, f := range files {
		defer f.Close()
	}
	if err == nil {
		err = w.machine.start(p, files)
	}
	if err != nil {
		p.closeOutputs()
		return nil, err
	}
	w.processes = append(w.processes, p)
	return p, nil
}

func (p *Process) openFiles() (files []*os.File, err error) {
	input, err := unix.MemfdCreate("stdin", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("creating standard input: %w", err)
	}
	files = []*os.File{os.NewFile(uintptr(input), "stdin")}
	if _, err := files[0].WriteAt(p.Stdin, 0); err != nil {
		return files, fmt.Errorf("writing standard input: %w", err)
	}
	for _, to := range []io.Writer{p.Stdout, p.Stderr} {
		if to == nil {
			stdout := files[1]
			return append(files, stdout), nil
		}
		var ends [2]int
		if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
			return files, fmt.Errorf("creating a pipe for the output: %w", err)
		}
		unix.FcntlInt(uintptr(ends[0]), unix.F_SETPIPE_SZ, pipeBytes)
		unix.Fchmod(ends[0], 0o666) // a program that switches its user may open /dev/stderr
		unix.SetNonblock(ends[0], true)
		p.outputs = append(p.outputs, &pipe{fd: ends[0], to: to})
		files = append(files, os.NewFile(uintptr(ends[1]), "output"))
	}
	return files, nil
}

func (p *Process) closeOutputs() {
	for _, one := range p.outputs {
		unix.Close(one.fd)
	}
	p.outputs = nil
}

func (p *Process) do(kind requestType, value uint64) status {
	w := p.world
	if w.Err() != nil || !slices.Contains(w.processes, p) {
		return status{}
	}
	s, err := w.machine.do(kind, p, value)
	if err != nil {
		w.fail(fmt.Errorf("the tracer has exited: %w", err))
		return status{}
	}
	p.status = s
	return s
}

// ExitCode returns the first process's exit code, 128 plus the number of a fatal signal, or -1 if it
// has not exited.
func (p *Process) ExitCode() int { return int(p.status.exitCode) }

// Exited reports whether the first process has exited.
func (p *Process) Exited() bool { return p.ExitCode() >= 0 }

// HasProcesses reports whether any of its processes exists. It needs the virtual clock.
func (p *Process) HasProcesses() bool { return p.status.hasProcesses }

// Signal sends a signal to the first process.
func (p *Process) Signal(signal syscall.Signal) {
	p.do(signalRequest, uint64(signal))
	p.mayRun = true
}

// Kill kills the process and its descendants.
func (p *Process) Kill() {
	w := p.world
	p.do(killRequest, 0)
	w.collect(p)
	p.closeOutputs()
	w.processes = slices.DeleteFunc(w.processes, func(other *Process) bool { return other == p })
	w.wakeAll()
}

// Paused reports whether the process gets no turns.
func (p *Process) Paused() bool { return p.isPaused }

// SetPaused stops or resumes the process. Timers that became due in the meantime fire at once.
func (p *Process) SetPaused(isPaused bool) {
	p.isPaused = isPaused
	if p.world.Virtual() {
		return
	}
	signal := syscall.SIGCONT
	if isPaused {
		signal = syscall.SIGSTOP
	}
	p.do(signalRequest, uint64(signal))
}

// commandLimit is the time that a command may take. In real time, the caller's watchdog ends it.
const commandLimit = time.Hour

// Run runs a Command to its end, during which no Controller runs. It returns the standard output and
// the exit code. Errors: those of Start and Err, and if the command does not end.
func (w *World) Run(program Program) (output []byte, exitCode int, err error) {
	var stdout bytes.Buffer
	program.Role = Command
	program.Stdout = &stdout
	p, err := w.Start(program)
	if err != nil {
		return nil, -1, err
	}
	w.with(noControllers, func() { // also within SettlePods
		if !w.Await(commandLimit, p.Exited) {
			err = errors.New("it did not end within an hour of virtual time")
		}
		p.Kill()
		w.settle() // servers see its connections close
	})
	if w.Err() != nil {
		err = w.Err()
	}
	return stdout.Bytes(), p.ExitCode(), err
}
