package process

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Tree divides this process's descendants into auxiliary processes (the control plane and the
// external dependency) and the controller's. Adopted orphans count as the controller's.
type Tree struct {
	auxiliary  func() []int
	controller []int
	others     []int
	looked     time.Time
}

// NewTree returns a Tree in which auxiliary lists the direct children that are auxiliary.
func NewTree(auxiliary func() []int) *Tree { return &Tree{auxiliary: auxiliary} }

// Scan returns the PIDs of both groups. The result is cached for 20 ms.
func (t *Tree) Scan(now time.Time) (controller, others []int) {
	if now.Sub(t.looked) < 20*time.Millisecond {
		return t.controller, t.others
	}
	t.looked = now
	children, auxiliary := childrenOfAll(), t.auxiliary()
	t.controller, t.others = nil, nil
	for _, child := range children[os.Getpid()] {
		if slices.Contains(auxiliary, child) {
			t.others = descend(children, child, t.others)
		} else {
			t.controller = descend(children, child, t.controller)
		}
	}
	return t.controller, t.others
}

func descend(children map[int][]int, from int, found []int) []int {
	found = append(found, from)
	for _, child := range children[from] {
		found = descend(children, child, found)
	}
	return found
}

// childrenOfAll maps each PID to its children, omitting zombies. In "PID (name) state parent ...",
// the name may contain any character, so parsing starts after the last parenthesis.
func childrenOfAll() map[int][]int {
	children := map[int][]int{}
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		text, err := os.ReadFile("/proc/" + entry.Name() + "/stat")
		if err != nil {
			continue
		}
		fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
		if len(fields) < 2 || fields[0] == "Z" {
			continue
		}
		parent, _ := strconv.Atoi(fields[1])
		children[parent] = append(children[parent], pid)
	}
	return children
}
