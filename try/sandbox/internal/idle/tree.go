package idle

import (
	"bytes"
	"os"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/process"
)

// activity is the result of a scan.
type activity int

const (
	blocked   activity = iota
	busy               // there is work in progress
	unsettled          // the scan is worth repeating at once
)

// tree observes the threads of this process and its descendants.
type tree struct {
	groups   []*group // this process comes first
	lastBusy *thread  // checked first, to keep scans of a busy system short
	// monitor is the Go runtime's sysmon thread, which wakes regularly while the scan itself runs.
	monitor         *thread
	buffer, scratch []byte
}

// group is the threads of one process.
type group struct {
	pid     int
	tasks   procFile
	threads []*thread
	// wakeups counts how often a thread in nanosleep has run since any other thread did.
	wakeups int
}

func newTree() *tree {
	t := &tree{buffer: make([]byte, 64<<10), scratch: make([]byte, 256)}
	t.add(os.Getpid())
	t.monitor = t.groups[0].threads[1] // the first thread that the runtime starts
	return t
}

func (t *tree) close() {
	for _, g := range t.groups {
		g.close()
	}
}

// firstPass records the counters of all threads except caller, and looks for new threads.
func (t *tree) firstPass(caller int) activity {
	if t.lastBusy != nil && t.lastBusy.id != caller && len(t.lastBusy.readCounters(t.buffer)) > 0 && !t.lastBusy.sleeps(t.buffer) {
		return t.blame(t.lastBusy)
	}
	t.lastBusy = nil
	for _, g := range slices.Backward(t.groups) {
		if running := t.record(g, caller); running != nil {
			return t.blame(running)
		}
		if g != t.groups[0] && g.awaitsHandoff() {
			return busy
		}
	}
	if t.discover() {
		return unsettled
	}
	return blocked
}

// secondPass checks that no thread has run or been woken since firstPass.
func (t *tree) secondPass(caller int) activity {
	for _, g := range t.groups {
		for _, th := range g.threads {
			if th.id != caller && th != t.monitor && !(th.sleeps(t.buffer) && bytes.Equal(th.readCounters(t.buffer), th.blockedAt)) {
				return t.blame(th)
			}
		}
	}
	return blocked
}

func (t *tree) monitorSleeps() bool { return t.monitor.sleeps(t.buffer) }

// blame returns the result of a scan that found th active.
func (t *tree) blame(th *thread) activity {
	t.lastBusy = th
	if slices.Contains(t.groups[0].threads, th) {
		return unsettled
	}
	return busy
}

// record updates the threads of g and drops those that are gone. It stops at a running thread.
func (t *tree) record(g *group, caller int) (running *thread) {
	for i, th := range slices.Backward(g.threads) {
		if th.id == caller || th == t.monitor {
			continue
		}
		switch counters := th.readCounters(t.buffer); {
		case len(counters) == 0:
			th.close()
			g.threads = slices.Delete(g.threads, i, i+1)
		case bytes.Equal(counters, th.blockedAt):
		case !th.recordBlocked(counters, t.scratch):
			return th
		case th.call == unix.SYS_NANOSLEEP:
			g.wakeups++
		default:
			g.wakeups = 0
		}
	}
	return nil
}

// discover drops processes that are gone, adds new threads and processes, and reports whether there
// were new ones.
func (t *tree) discover() (found bool) {
	for i, g := range slices.Backward(t.groups) {
		if len(g.threads) == 0 {
			g.close()
			t.groups = slices.Delete(t.groups, i, i+1)
		}
	}
	for i := 0; i < len(t.groups); i++ {
		g := t.groups[i]
		if g.countThreads() != len(g.threads) {
			g.addThreads()
			found = true
		}
		for _, child := range g.children(t.buffer) {
			if !slices.ContainsFunc(t.groups, func(g *group) bool { return g.pid == child }) {
				t.add(child)
				found = true
			}
		}
	}
	return found
}

func (t *tree) add(pid int) {
	g := &group{pid: pid, tasks: openProc("/proc/" + strconv.Itoa(pid) + "/task")}
	g.addThreads()
	t.groups = append(t.groups, g)
}

func (g *group) close() {
	unix.Close(int(g.tasks))
	for _, th := range g.threads {
		th.close()
	}
}

// countThreads uses the task directory's link count, which is two plus the number of threads.
func (g *group) countThreads() int {
	var status unix.Stat_t
	unix.Fstat(int(g.tasks), &status)
	return int(status.Nlink) - 2
}

func (g *group) addThreads() {
	for _, id := range process.Threads(g.pid) {
		if !slices.ContainsFunc(g.threads, func(th *thread) bool { return th.id == id }) {
			g.threads = append(g.threads, openThread(g.pid, id))
		}
	}
}

func (g *group) children(buffer []byte) (pids []int) {
	for _, th := range g.threads {
		if th.children < 0 {
			return process.Children(g.pid)
		}
		for word := range bytes.FieldsSeq(th.children.read(buffer)) {
			pid, _ := strconv.Atoi(string(word))
			pids = append(pids, pid)
		}
	}
	return pids
}

// awaitsHandoff reports whether a Go program may have goroutines queued behind a blocking system
// call. Its monitor thread, which sleeps in real time, moves them within two full periods.
func (g *group) awaitsHandoff() bool {
	var monitoring, blocking bool
	for _, th := range g.threads {
		switch th.call {
		case unix.SYS_NANOSLEEP:
			monitoring = true
		case unix.SYS_FUTEX, unix.SYS_EPOLL_PWAIT:
		default:
			blocking = true
		}
	}
	return monitoring && blocking && g.wakeups < 3 && !isStopped(g.threads[0].stat)
}
