package idle

import (
	"encoding/binary"
	"math"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// never is a timer that is not set.
const never = time.Duration(math.MaxInt64)

// threads samples /proc/PID/task/TID/syscall, which shows the system call that a thread is blocked
// in. An idle runtime blocks in one of a few calls, whose timeout is its next timer.
type threads struct {
	waits map[string]wait
}

// wait is one observed system call. The schedstat text in ran distinguishes identical calls.
type wait struct {
	text  string
	ran   string
	since time.Time
	due   time.Time // zero if there is no timeout
}

// look reports whether there are threads and all are blocked, whether none has run since the last
// call, and the time until their earliest timeout.
func (t *threads) look(pids []int, now time.Time) (parked, still bool, due time.Duration) {
	parked, still, due = true, true, never
	seen := map[string]wait{}
	for _, pid := range pids {
		dir := "/proc/" + strconv.Itoa(pid) + "/task/"
		tasks, err := os.ReadDir(dir)
		if err != nil {
			continue // gone
		}
		for _, task := range tasks {
			path := dir + task.Name()
			text, err := os.ReadFile(path + "/syscall")
			if err != nil {
				if os.IsNotExist(err) {
					continue
				}
				return false, false, 0
			}
			ran, _ := os.ReadFile(path + "/schedstat")
			w, ok := t.waits[path]
			if !ok || w.text != string(text) || w.ran != string(ran) {
				still = false
				w = wait{text: string(text), ran: string(ran), since: now}
				var isWait bool
				if isWait, w.due = timeout(pid, w.text, now); !isWait {
					parked = false
				}
			} else if isWait, _ := timeout(pid, w.text, now); !isWait {
				parked = false
			}
			seen[path] = w
			if !w.due.IsZero() {
				due = min(due, w.due.Sub(now))
			}
		}
	}
	t.waits = seen
	return parked && len(seen) > 0, still, due
}

// timeout reports whether a system call waits for an event, and its deadline. It assumes x86-64.
func timeout(pid int, text string, now time.Time) (isWait bool, due time.Time) {
	fields := strings.Fields(text)
	if len(fields) < 7 {
		return false, due // "running"
	}
	argument := func(i int) uint64 {
		value, _ := strconv.ParseUint(strings.TrimPrefix(fields[i+1], "0x"), 16, 64)
		return value
	}
	milliseconds := func(i int) time.Time {
		if ms := int32(argument(i)); ms >= 0 {
			return now.Add(time.Duration(ms) * time.Millisecond)
		}
		return time.Time{}
	}
	interval := func(i int, unit time.Duration) time.Time {
		if d, ok := readTime(pid, argument(i), unit); ok {
			return now.Add(d)
		}
		return time.Time{}
	}
	number, _ := strconv.Atoi(fields[0])
	switch number {
	case unix.SYS_EPOLL_WAIT, unix.SYS_EPOLL_PWAIT:
		return true, milliseconds(3)
	case unix.SYS_EPOLL_PWAIT2:
		return true, interval(3, time.Nanosecond)
	case unix.SYS_POLL:
		return true, milliseconds(2)
	case unix.SYS_PPOLL, unix.SYS_RT_SIGTIMEDWAIT:
		return true, interval(2, time.Nanosecond)
	case unix.SYS_SELECT:
		return true, interval(4, time.Microsecond)
	case unix.SYS_PSELECT6:
		return true, interval(4, time.Nanosecond)
	case unix.SYS_NANOSLEEP:
		return true, interval(0, time.Nanosecond)
	case unix.SYS_CLOCK_NANOSLEEP:
		return true, absolute(pid, argument(2), argument(1)&unix.TIMER_ABSTIME != 0, argument(0) == unix.CLOCK_REALTIME, now)
	case unix.SYS_FUTEX:
		const waitBitset, realtime = 9, 256
		operation := argument(1)
		return true, absolute(pid, argument(3), operation&0x7f == waitBitset, operation&realtime != 0, now)
	case unix.SYS_READ, unix.SYS_RECVFROM, unix.SYS_RECVMSG, unix.SYS_ACCEPT, unix.SYS_ACCEPT4, unix.SYS_WAIT4, unix.SYS_WAITID, unix.SYS_PAUSE,
		unix.SYS_RT_SIGSUSPEND, unix.SYS_IO_GETEVENTS, unix.SYS_IO_URING_ENTER, unix.SYS_RESTART_SYSCALL, unix.SYS_FLOCK, unix.SYS_SEMTIMEDOP:
		return true, due
	}
	return false, due
}

// absolute reads a time that is either a point on one of two clocks or an interval.
func absolute(pid int, at uint64, isPoint, isReal bool, now time.Time) time.Time {
	d, ok := readTime(pid, at, time.Nanosecond)
	if !ok {
		return time.Time{}
	}
	if !isPoint {
		return now.Add(d)
	}
	var clock unix.Timespec
	unix.ClockGettime(map[bool]int32{true: unix.CLOCK_REALTIME, false: unix.CLOCK_MONOTONIC}[isReal], &clock)
	return now.Add(d - time.Duration(clock.Nano()))
}

// readTime reads a timespec or timeval from another process's memory.
func readTime(pid int, at uint64, unit time.Duration) (time.Duration, bool) {
	if at == 0 {
		return 0, false
	}
	buffer := make([]byte, 16)
	local := []unix.Iovec{{Base: &buffer[0], Len: 16}}
	if n, err := unix.ProcessVMReadv(pid, local, []unix.RemoteIovec{{Base: uintptr(at), Len: 16}}, 0); err != nil || n != 16 {
		return 0, false
	}
	seconds, rest := int64(binary.LittleEndian.Uint64(buffer)), int64(binary.LittleEndian.Uint64(buffer[8:]))
	if seconds > 1<<32 {
		return 0, false // farther than any test waits
	}
	return time.Duration(seconds)*time.Second + time.Duration(rest)*unit, true
}
