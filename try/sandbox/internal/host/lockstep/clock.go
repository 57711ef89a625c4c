package lockstep

import (
	"encoding/binary"
	"fmt"
	"math"
	"path/filepath"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// Never is the time until a timer that is not set.
	Never = time.Duration(math.MaxInt64)
	// uptime is the monotonic time at which each run starts.
	uptime = time.Hour
	// timerSlack delays each timer. Runtimes round timeouts down to milliseconds, and would
	// otherwise need a second jump for the remainder.
	timerSlack = time.Millisecond
)

// page has the layout of Page in try/tracer/page.h. It stays mapped until this process exits.
type page struct {
	monotonic, wallOffset atomic.Int64
	uuid                  [2]atomic.Uint64
	realStart             atomic.Int64
	lostSender            atomic.Uint64
}

// Clock is a virtual clock or the real one. Virtual time stands still except in World.Advance. To
// let loops that wait for the clock end, each reading by a program adds 100 ns.
type Clock struct {
	program  string // the path of try/tracer
	pagePath string // where that program opens the page
	page     *page  // nil in real time
}

func newVirtualClock(program string) (Clock, error) {
	const size = int(unsafe.Sizeof(page{}))
	file, err := unix.MemfdCreate("clock", unix.MFD_CLOEXEC)
	if err == nil {
		err = unix.Ftruncate(file, int64(size))
	}
	if err != nil {
		return Clock{}, fmt.Errorf("cannot create shared memory: %w", err)
	}
	memory, err := unix.Mmap(file, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return Clock{}, fmt.Errorf("cannot map shared memory: %w", err)
	}
	self, err := filepath.EvalSymlinks("/proc/self") // /proc may be that of an outer PID namespace
	if err != nil {
		return Clock{}, err
	}
	return Clock{program: program, pagePath: fmt.Sprint(self, "/fd/", file), page: (*page)(unsafe.Pointer(&memory[0]))}, nil
}

// Virtual reports whether the clock is virtual.
func (c Clock) Virtual() bool { return c.page != nil }

// Now returns the wall-clock time.
func (c Clock) Now() time.Time {
	if !c.Virtual() {
		return time.Now()
	}
	return time.Unix(0, c.page.monotonic.Load()+c.page.wallOffset.Load()).UTC()
}

// Set moves the wall clock forwards or backwards. Monotonic clocks and pending timers are
// unaffected. In real time, Set does nothing.
func (c Clock) Set(t time.Time) {
	if c.Virtual() {
		c.page.wallOffset.Store(t.UnixNano() - c.page.monotonic.Load())
	}
}

// elapsed returns the monotonic time.
func (c Clock) elapsed() time.Duration {
	if !c.Virtual() {
		return time.Since(processStart)
	}
	return time.Duration(c.page.monotonic.Load())
}

var processStart = time.Now()

// WallCommand returns a command line that runs command outside the World, with real timers and this
// wall clock. It suits programs that use the wall clock only for timestamps, such as kube-apiserver.
func (c Clock) WallCommand(command []string) []string {
	if !c.Virtual() {
		return command
	}
	return append([]string{c.program, "run-wall", c.pagePath}, command...)
}

// SetUUID decides the random bytes of each UUID that a WallCommand draws from now on. With zeros, they
// are random again. It has no effect in real time, or where seccomp denies a listener.
func (c Clock) SetUUID(bytes [16]byte) {
	if c.Virtual() {
		c.page.uuid[0].Store(binary.NativeEndian.Uint64(bytes[:]))
		c.page.uuid[1].Store(binary.NativeEndian.Uint64(bytes[8:]))
	}
}
