package idle

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// procFile is an open file in /proc, or -1. Rereading one is several times cheaper than opening it.
type procFile int

func openProc(path string) procFile {
	fd, _ := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	return procFile(fd)
}

// read returns the contents, or nothing on error. It bypasses the Go scheduler, which could
// otherwise wake another thread and so invalidate the scan.
func (f procFile) read(buffer []byte) []byte {
	n, _, errno := unix.RawSyscall6(unix.SYS_PREAD64, uintptr(f), uintptr(unsafe.Pointer(&buffer[0])), uintptr(len(buffer)), 0, 0, 0)
	if errno != 0 {
		return nil
	}
	return buffer[:n]
}

// countersFile names the cheapest file that counts a thread's context switches on this kernel.
var countersFile = sync.OnceValue(func() string {
	if text, err := os.ReadFile("/proc/self/schedstat"); err != nil || string(text) == "0 0 0\n" {
		return "status"
	}
	return "schedstat"
})

// thread observes one thread. See proc_pid_stat(5) and proc_pid_syscall(5).
type thread struct {
	id                                int
	counters, stat, syscall, children procFile

	blockedAt []byte // the counters when the thread was last found blocked
	call      int    // the system call that it was blocked in; -1 if unknown
}

func openThread(pid, id int) *thread {
	dir := fmt.Sprintf("/proc/%d/task/%d/", pid, id)
	return &thread{
		id: id, counters: openProc(dir + countersFile()), stat: openProc(dir + "stat"),
		syscall: openProc(dir + "syscall"), children: openProc(dir + "children"),
	}
}

func (t *thread) close() {
	for _, f := range []procFile{t.counters, t.stat, t.syscall, t.children} {
		unix.Close(int(f))
	}
}

// readCounters returns text that changes whenever the thread runs, or nothing if it is gone.
func (t *thread) readCounters(buffer []byte) []byte {
	text := t.counters.read(buffer)
	return text[max(0, bytes.Index(text, []byte("voluntary_ctxt_switches"))):]
}

// sleeps reports whether the thread is neither runnable nor waiting for a disk.
func (t *thread) sleeps(buffer []byte) bool {
	state := stateIn(t.stat.read(buffer))
	return state != 'R' && (state != 'D' || t.hasStoppedChild(buffer))
}

// hasStoppedChild detects a pause during vfork, in which the parent's wait is uninterruptible.
func (t *thread) hasStoppedChild(buffer []byte) bool {
	children := bytes.Fields(t.children.read(buffer))
	if len(children) == 0 {
		return false
	}
	stat := openProc("/proc/" + string(children[len(children)-1]) + "/stat")
	defer unix.Close(int(stat))
	return isStopped(stat)
}

// stateIn returns the state in a stat file. A thread that is gone has run, and counts as running.
func stateIn(stat []byte) byte {
	if at := bytes.LastIndexByte(stat, ')') + 2; at < len(stat) {
		return stat[at]
	}
	return 'R'
}

func isStopped(stat procFile) bool {
	state := stateIn(stat.read(make([]byte, 128)))
	return state == 'T' || state == 't'
}

// recordBlocked stores counters if the thread is blocked, and reports whether it is. Unlike stat,
// the syscall file is not misled by a thread that was preempted on its way to sleep.
func (t *thread) recordBlocked(counters, buffer []byte) bool {
	word, _, _ := bytes.Cut(t.syscall.read(buffer), []byte(" "))
	if bytes.HasPrefix(word, []byte("running")) {
		return false
	}
	var err error
	if t.call, err = strconv.Atoi(string(word)); err != nil {
		t.call = -1
	}
	t.blockedAt = append(t.blockedAt[:0], counters...)
	return true
}
