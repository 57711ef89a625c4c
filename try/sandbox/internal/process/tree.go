package process

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Tree distinguishes the controller's processes from this process's other descendants: the control
// plane, the clock and the external dependency. Adopted orphans count as the controller's.
type Tree struct {
	auxiliary func() []int
}

// NewTree returns a Tree in which auxiliary lists the direct children that are not the controller's.
func NewTree(auxiliary func() []int) *Tree { return &Tree{auxiliary: auxiliary} }

var alwaysAuxiliary sync.Map // PID to bool

// SetAuxiliary sets whether a child is auxiliary in every Tree.
func SetAuxiliary(pid int, auxiliary bool) { alwaysAuxiliary.Store(pid, auxiliary) }

func (t *Tree) controller() (pids []int) {
	auxiliary := t.auxiliary()
	for _, child := range Children(os.Getpid()) {
		if always, _ := alwaysAuxiliary.Load(child); always != true && !slices.Contains(auxiliary, child) {
			pids = append(pids, WithDescendants(child)...)
		}
	}
	return pids
}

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

// hasWork reports whether a thread of a process is running, or waits for the disk or its tracer.
func hasWork(pid int) bool {
	return slices.ContainsFunc(Threads(pid), func(thread int) bool {
		text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/task/" + strconv.Itoa(thread) + "/stat")
		fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
		return len(fields) > 0 && strings.Contains("RDt", fields[0])
	})
}

// parentOf parses "PID (name) state parent ...", in which the name may contain any character.
func parentOf(pid int) (parent int) {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:])); len(fields) > 1 {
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
