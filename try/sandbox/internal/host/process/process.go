// Package process inspects and kills processes through /proc.
package process

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// ExitCode returns the exit code of a process, or 128 plus the number of a fatal signal. The state is
// nil if KillChildren has reaped the process before its parent's Wait.
func ExitCode(state *os.ProcessState) int {
	if state == nil {
		return 128 + int(syscall.SIGKILL)
	}
	if status := state.Sys().(syscall.WaitStatus); status.Signaled() {
		return 128 + int(status.Signal())
	}
	return state.ExitCode()
}

// HasExited reports whether a process is gone or a zombie.
func HasExited(pid int) bool {
	fields := statOf(fmt.Sprint("/proc/", pid))
	if len(fields) == 0 {
		return true
	}
	isZombie := fields[0] == "Z"
	return isZombie && len(Threads(pid)) <= 1
}

// Ticks returns the CPU time of a process and of the children that it has waited for, in clock ticks.
func Ticks(pid int) (sum int) {
	const first, count = 11, 4 // utime, stime, cutime and cstime in proc_pid_stat(5)
	if fields := statOf(fmt.Sprint("/proc/", pid)); len(fields) >= first+count {
		for _, ticks := range numbers(fields[first : first+count]) {
			sum += ticks
		}
	}
	return sum
}

// AwaitSleep waits for up to ten seconds until no thread of a process or its descendants has work.
func AwaitSleep(pid int) {
	for began, looks := time.Now(), 0; looks < 2 && time.Since(began) < 10*time.Second; looks++ {
		if slices.ContainsFunc(WithDescendants(pid), hasWork) {
			looks = -1
			time.Sleep(100*time.Microsecond + time.Since(began)/8)
		}
	}
}

// SignalAll sends s to the process group that pid leads, and to descendants that have left it.
func SignalAll(pid int, s syscall.Signal) {
	descendants := WithDescendants(pid)[1:]
	syscall.Kill(-pid, s)
	for _, one := range descendants {
		syscall.Kill(one, s)
	}
}

// KillChildren kills the selected children of this process, with their descendants, until two
// consecutive scans find none. One scan can miss a process whose parent has just died.
func KillChildren(selects func(pid int) bool) {
	for looks, empty := 0, 0; looks < 1000 && empty < 2; looks++ {
		empty++
		for _, child := range Children(os.Getpid()) {
			if !selects(child) {
				continue
			}
			for _, stray := range WithDescendants(child) {
				syscall.Kill(stray, syscall.SIGKILL)
			}
			syscall.Wait4(child, nil, syscall.WNOHANG, nil) // it may be an orphan adopted as a subreaper
			empty = 0
		}
		if empty == 0 {
			time.Sleep(time.Millisecond)
		}
	}
}

// KillDescendants kills every process that descends from this one.
func KillDescendants() { KillChildren(func(int) bool { return true }) }

// WithDescendants returns pid followed by its descendants, including zombies.
func WithDescendants(pid int) []int {
	found := []int{pid}
	for i := 0; i < len(found); i++ {
		found = append(found, Children(found[i])...)
	}
	return found
}

// listsChildren reports whether the kernel was built with CONFIG_PROC_CHILDREN.
var listsChildren = sync.OnceValue(func() bool {
	_, err := os.Stat("/proc/thread-self/children")
	return err == nil
})

// Children returns the children of a process, including zombies.
func Children(pid int) (children []int) {
	if !listsChildren() {
		return slices.DeleteFunc(numbersIn("/proc"), func(other int) bool { return parentOf(other) != pid })
	}
	for _, thread := range Threads(pid) {
		text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/task/" + strconv.Itoa(thread) + "/children")
		children = append(children, numbers(strings.Fields(string(text)))...)
	}
	return children
}

// Threads returns the thread IDs of a process in order of creation, or nothing if it is gone.
func Threads(pid int) []int { return numbersIn("/proc/" + strconv.Itoa(pid) + "/task") }

// statOf returns the fields of a stat file after the name, which may contain any character: the state,
// the parent and so on. It returns nothing if the process or thread is gone.
func statOf(dir string) []string {
	text, _ := os.ReadFile(dir + "/stat")
	return strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
}

// hasWork reports whether a thread of a process is running, or waits for the disk.
func hasWork(pid int) bool {
	return slices.ContainsFunc(Threads(pid), func(thread int) bool {
		fields := statOf(fmt.Sprintf("/proc/%d/task/%d", pid, thread))
		return len(fields) > 0 && strings.Contains("RD", fields[0])
	})
}

func parentOf(pid int) (parent int) {
	if fields := statOf(fmt.Sprint("/proc/", pid)); len(fields) > 1 {
		parent, _ = strconv.Atoi(fields[1])
	}
	return parent
}

func numbersIn(path string) []int {
	dir, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(0)
	return numbers(names)
}

func numbers(words []string) (found []int) {
	for _, word := range words {
		if number, err := strconv.Atoi(word); err == nil {
			found = append(found, number)
		}
	}
	return found
}
