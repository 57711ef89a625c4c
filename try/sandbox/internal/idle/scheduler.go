package idle

import (
	"os"
	"runtime/metrics"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/process"
)

// scheduler observes work that the Go runtime of this process has not yet given to a thread.
type scheduler struct {
	samples []metrics.Sample
	pollers []unix.PollFd
}

func newScheduler() *scheduler {
	s := &scheduler{samples: []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}}
	for fd, name := range process.OpenFiles(os.Getpid()) {
		if name == "anon_inode:[eventpoll]" {
			s.pollers = append(s.pollers, unix.PollFd{Fd: int32(fd), Events: unix.POLLIN})
		}
	}
	return s
}

// hasWork reports whether a goroutine is waiting to run.
func (s *scheduler) hasWork() bool {
	metrics.Read(s.samples)
	return s.samples[0].Value.Uint64() > 0
}

// hasEvents reports whether the network poller has events, without consuming them.
func (s *scheduler) hasEvents() bool {
	var immediately unix.Timespec
	ready, _, _ := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(unsafe.SliceData(s.pollers))), uintptr(len(s.pollers)), uintptr(unsafe.Pointer(&immediately)), 0, 0, 0)
	return ready != 0
}

// sleepThread blocks the calling thread without the runtime's knowledge.
func sleepThread(d time.Duration) {
	length := unix.NsecToTimespec(int64(d))
	unix.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&length)), 0, 0)
}

// sleeper replaces time.Sleep, which takes at least a millisecond in an otherwise idle process.
type sleeper struct {
	fd   int
	file *os.File
}

func (s *sleeper) sleep(d time.Duration) {
	if s.file == nil {
		s.fd, _ = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
		s.file = os.NewFile(uintptr(s.fd), "timer")
	}
	if unix.TimerfdSettime(s.fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil) != nil {
		time.Sleep(d)
		return
	}
	var expirations [8]byte
	s.file.Read(expirations[:])
}

func (s *sleeper) close() { s.file.Close() }
