package lockstep

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/process"
)

// machine runs the programs of one run. Only abort may be called concurrently.
type machine interface {
	// start creates a program with the given standard input, output and error.
	start(p *Process, files []*os.File) error
	// do performs a request of try/tracer/protocol.h.
	do(kind requestType, p *Process, value uint64) (status, error)
	// abort makes the current and all later calls return soon.
	abort()
	// stop kills all programs and waits for them.
	stop()
}

// These have the layouts of try/tracer/protocol.h.
type (
	requestType int32
	placement   int32
	request     struct {
		kind        requestType
		program     int32
		value, size uint64
		order       uint64
		placement   placement
		container   int32
		user, group uint32
	}
	status struct {
		nextTimer    time.Duration // a monotonic time
		exitCode     int32
		hasRun       bool
		hasInput     bool
		wasPreempted bool
		hasSpun      bool
		hasProcesses bool
		_            [7]byte
	}
)

const (
	startRequest requestType = iota
	turnRequest
	hasInputRequest
	signalRequest
	killRequest
)

const (
	onHost placement = iota
	inOwnRoot
	inNewContainer
	inJoinedContainer
)

// tracer is a running `tracer serve`.
type tracer struct {
	command *exec.Cmd
	log     process.Tail
	socket  int
	count   int32 // of the programs started
}

// startTracer gives the programs their own PID and IPC namespaces if isolated, so that their IDs repeat.
func startTracer(c Clock, isolated bool) (*tracer, error) {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_REALTIME_COARSE, &now); err != nil {
		return nil, fmt.Errorf("reading the real time: %w", err)
	}
	c.page.realStart.Store(now.Nano())
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("creating the tracer's socket: %w", err)
	}
	theirs := os.NewFile(uintptr(ends[1]), "tracer")
	defer theirs.Close()
	t := &tracer{command: exec.Command(c.program, "serve", c.pagePath), socket: ends[0]}
	t.command.Stdin = theirs
	t.command.Stderr = &t.log
	t.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if isolated {
		t.command.SysProcAttr.Cloneflags = syscall.CLONE_NEWPID | syscall.CLONE_NEWIPC
	}
	if err := t.command.Start(); err != nil {
		unix.Close(t.socket)
		return nil, err
	}
	return t, nil
}

func (t *tracer) start(p *Process, files []*os.File) error {
	var descriptors []int
	for _, f := range files {
		descriptors = append(descriptors, int(f.Fd()))
	}
	if p.Network != nil {
		for _, namespace := range p.Network.Namespaces {
			descriptors = append(descriptors, int(namespace.Fd()))
		}
	}
	p.id = t.count
	t.count++
	q := request{kind: startRequest, program: p.id, value: p.Seed, order: p.world.orderSeed}
	if p.Mounts != nil {
		descriptors = append(descriptors, int(p.Mounts.Fd()))
		q.placement = inOwnRoot
	}
	if c := p.Container; c != nil {
		q.placement, q.user, q.group = inNewContainer, c.User, c.Group
		if c.First != nil {
			q.placement, q.container = inJoinedContainer, c.First.id
		}
	}
	words := slices.Concat([]string{strconv.Itoa(len(p.Command)), p.Directory}, p.Command, p.environment())
	text := strings.Join(words, "\x00") + "\x00"
	q.size = uint64(len(text))
	_, err := t.exchange(q, unix.UnixRights(descriptors...), text)
	return err
}

func (t *tracer) do(kind requestType, p *Process, value uint64) (status, error) {
	return t.exchange(request{kind: kind, program: p.id, value: value}, nil, "")
}

// exchange sends a request, followed by text, and returns the response. rights holds file descriptors.
func (t *tracer) exchange(q request, rights []byte, text string) (s status, err error) {
	t.send(append(bytesOf(&q), text...), rights)
	// Most turns are short. Waiting for them without Go's scheduler keeps its monitor thread asleep.
	read := unix.Read
	if rawPoll([]unix.PollFd{{Fd: int32(t.socket), Events: unix.POLLIN}}, 5*time.Millisecond) > 0 {
		read = rawRead
	}
	response := bytesOf(&s)
	n, _ := uninterrupted(func() (int, error) { return read(t.socket, response) })
	if n != len(response) {
		t.abort()
		t.command.Wait()
		return s, errors.New(t.log.LastLine())
	}
	return s, nil
}

// send ignores errors. They mean that the tracer has exited, which the next read shows.
func (t *tracer) send(message, rights []byte) {
	for len(message) > 0 {
		n, err := uninterrupted(func() (int, error) { return unix.SendmsgN(t.socket, message, rights, nil, unix.MSG_NOSIGNAL) })
		if err != nil {
			return
		}
		message = message[n:]
		rights = nil // they accompany the first byte
	}
}

// StoppedPIDs returns the IDs of the processes of all programs. None of them runs between turns. In real time it
// returns nil, because no process is stopped.
func (w *World) StoppedPIDs() []int {
	t, isTraced := w.machine.(*tracer)
	if !isTraced {
		return nil
	}
	return process.WithDescendants(t.command.Process.Pid)[1:]
}

func (t *tracer) abort() { t.command.Process.Kill() }

// stop relies on the tracer, which kills its programs and waits for them, so that their ports are free.
func (t *tracer) stop() {
	unix.Close(t.socket)
	t.command.Wait()
}

// rawPoll returns the number of ready descriptors, or -1 if it is interrupted.
func rawPoll(all []unix.PollFd, d time.Duration) int {
	timeout := unix.NsecToTimespec(int64(d))
	n, _, _ := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(unsafe.SliceData(all))), uintptr(len(all)), uintptr(unsafe.Pointer(&timeout)), 0, 0, 0)
	return int(n)
}

// rawRead is for a descriptor that does not block.
func rawRead(fd int, b []byte) (int, error) {
	n, _, errno := unix.RawSyscall(unix.SYS_READ, uintptr(fd), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
	if errno != 0 {
		return -1, errno
	}
	return int(n), nil
}

func bytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

func uninterrupted(call func() (int, error)) (int, error) {
	for {
		if n, err := call(); err != unix.EINTR {
			return n, err
		}
	}
}
