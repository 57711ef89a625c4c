package lockstep

import (
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"stopgap.dev/sandbox/internal/host/process"
)

// realTick replaces the time until the next timer in real time, where timers are unknown.
const realTick = 20 * time.Millisecond

// freeRunning is the machine for real time. Its programs run whenever the kernel lets them, and a
// turn only waits until they sleep. Nothing about it is reproducible.
type freeRunning struct {
	others   []int // the children of this process that are not its programs
	programs []*child
}

type child struct {
	*exec.Cmd
	exited chan struct{}
}

func newFreeRunning() *freeRunning { return &freeRunning{others: process.Children(os.Getpid())} }

func (m *freeRunning) start(p *Process, files []*os.File) error {
	c := &child{Cmd: exec.Command(p.Command[0], p.Command[1:]...), exited: make(chan struct{})}
	c.Env, c.Dir = p.environment(), p.Directory
	c.Stdin, c.Stdout, c.Stderr = files[0], files[1], files[2]
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := p.inRoot(func() error { return p.Network.Do(c.Start) }); err != nil {
		return err
	}
	go func() {
		c.Wait()
		close(c.exited)
	}()
	p.id = int32(len(m.programs))
	m.programs = append(m.programs, c)
	return nil
}

func (m *freeRunning) do(kind requestType, p *Process, value uint64) (status, error) {
	c := m.programs[p.id]
	s := status{nextTimer: Never, exitCode: -1}
	switch kind {
	case turnRequest:
		process.AwaitSleep(c.Process.Pid)
	case signalRequest:
		if signal := syscall.Signal(value); signal == syscall.SIGTERM {
			c.Process.Signal(signal)
		} else {
			process.SignalAll(c.Process.Pid, signal)
		}
	case killRequest:
		process.SignalAll(c.Process.Pid, syscall.SIGKILL)
	}
	if kind == killRequest || process.HasExited(c.Process.Pid) {
		<-c.exited
		s.exitCode = int32(process.ExitCode(c.ProcessState))
	}
	return s, nil
}

// owns reports whether a program has the other end of a connection.
func (m *freeRunning) owns(p *Process, c *Conn) bool {
	return process.HasSocket(m.programs[p.id].Process.Pid, c.remote, c.local)
}

func (m *freeRunning) abort() {}

func (m *freeRunning) stop() {
	for i := range m.programs {
		m.do(killRequest, &Process{id: int32(i)}, 0)
	}
	process.KillChildren(func(pid int) bool { return !slices.Contains(m.others, pid) })
}
