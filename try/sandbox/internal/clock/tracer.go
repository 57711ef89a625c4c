package clock

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/process"
)

// longestJump keeps times in nanoseconds far from overflow.
const longestJump = 10 * 365 * 24 * time.Hour

// page has the layout of Page in try/clock/page.h. It stays mapped until this process exits.
type page struct {
	monotonic, wallOffset, nextDeadline atomic.Int64
}

// tracer is a running `clock serve`.
type tracer struct {
	command *exec.Cmd
	log     process.Tail
	page    *page

	mu     sync.Mutex // serializes requests
	input  io.WriteCloser
	output io.Reader
}

func startTracer(program string) (*tracer, error) {
	if program == "" {
		return nil, errors.New("no clock program was given")
	}
	program, err := filepath.Abs(program)
	if err != nil {
		return nil, err
	}
	t := &tracer{command: exec.Command(program, "serve")}
	t.command.Stderr = &t.log
	t.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if t.input, err = t.command.StdinPipe(); err != nil {
		return nil, err
	}
	if t.output, err = t.command.StdoutPipe(); err != nil {
		return nil, err
	}
	if err := t.command.Start(); err != nil {
		return nil, err
	}
	process.SetAuxiliary(t.command.Process.Pid, true)
	var segment int64
	if err := binary.Read(t.output, binary.NativeEndian, &segment); err != nil {
		t.stop()
		return nil, errors.New(t.log.LastLine())
	}
	memory, err := unix.SysvShmAttach(int(segment), 0, 0)
	if err != nil {
		t.stop()
		return nil, fmt.Errorf("cannot attach the clock's shared memory: %w", err)
	}
	t.page = (*page)(unsafe.Pointer(&memory[0]))
	return t, nil
}

func (t *tracer) stop() {
	t.input.Close()
	t.command.Wait()
	process.SetAuxiliary(t.command.Process.Pid, false)
}

func (t *tracer) commandLine(mode string, command ...string) []string {
	return append([]string{t.command.Path, mode, strconv.Itoa(t.command.Process.Pid)}, command...)
}

// probe runs the program's self-check on the clock.
func (t *tracer) probe() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	line := t.commandLine("run", t.command.Path, "check")
	output, err := exec.CommandContext(ctx, line[0], line[1:]...).CombinedOutput()
	if err != nil && len(output) > 0 {
		return errors.New(string(bytes.TrimSpace(output)))
	}
	return err
}

func (t *tracer) advance(d time.Duration) error {
	if d > longestJump {
		return fmt.Errorf("cannot advance the virtual clock by %v", d)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	var now int64
	if binary.Write(t.input, binary.NativeEndian, int64(d)) != nil || binary.Read(t.output, binary.NativeEndian, &now) != nil {
		return fmt.Errorf("the virtual clock has exited: %s", t.log.LastLine())
	}
	return nil
}
