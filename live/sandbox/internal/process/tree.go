package main

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// tree knows which processes belong to the controller, and which to what runs beside it: all that descend from this program,
// also those whose own parents are gone, since they are handed to it.
type tree struct {
	beside     func() []int // the processes that run beside
	controller []int
	others     []int
	looked     time.Time
}

// look returns both. Processes start rarely, so it looks again only after a while.
func (t *tree) look(now time.Time) (controller, others []int) {
	if now.Sub(t.looked) < 20*time.Millisecond {
		return t.controller, t.others
	}
	t.looked = now
	children, beside := childrenOfAll(), t.beside()
	t.controller, t.others = nil, nil
	for _, child := range children[os.Getpid()] {
		if slices.Contains(beside, child) {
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

// childrenOfAll reads every process's parent from "PID (name) state parent ...". The name may hold anything, so it is skipped
// from behind. The dead that nobody has asked for are left out.
func childrenOfAll() map[int][]int {
	children := map[int][]int{}
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		process, err := strconv.Atoi(entry.Name())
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
		children[parent] = append(children[parent], process)
	}
	return children
}
