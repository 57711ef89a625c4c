// Package affinity keeps a process and all its descendants on one CPU.
//
// In lockstep only one of them has work at a time. The kernel would still wake each on an idle CPU, whose caches
// are cold, and that takes a quarter of a run's CPU time.
package affinity

import (
	"context"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/process"
)

const (
	// period is the time between two looks at the load.
	period = 500 * time.Millisecond
	// usedMin is the share of a CPU below which the processes wait for input, and stay where they are.
	usedMin = 0.05
	// gainMin is the share of a CPU that a move must gain.
	gainMin = 0.2
)

// Keep binds the processes to one of the permitted CPUs until ctx is done. It moves them when they
// share that CPU with others while another is idle. It does nothing if the system hides its load.
func Keep(ctx context.Context) {
	var permitted unix.CPUSet
	if unix.SchedGetaffinity(0, &permitted) != nil || permitted.Count() < 2 {
		return
	}
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	for cpu, before := unbound, measure(&permitted); ; {
		select {
		case <-ctx.Done():
			bind(&permitted)
			return
		case <-ticker.C:
		}
		now := measure(&permitted)
		// Two sandboxes on one CPU see the same load, and must not both leave.
		if next := choose(cpu, now.since(before)); next != cpu && (cpu == unbound || rand.IntN(2) == 0) {
			var one unix.CPUSet
			one.Set(next)
			bind(&one)
			cpu = next
		}
		before = now
	}
}

// unbound is no CPU in particular.
const unbound = -1

// load has shares of one CPU's time.
type load struct {
	used float64         // by the processes
	idle map[int]float64 // by CPU
}

// choose returns the CPU for processes that are on cpu now.
func choose(cpu int, l load) int {
	if l.used < usedMin {
		return cpu
	}
	best, needed := cpu, l.used+gainMin
	if cpu == unbound {
		needed = -1
	}
	for other, idle := range l.idle { // in a random order, which breaks ties
		if other != cpu && idle > needed {
			best, needed = other, idle
		}
	}
	return best
}

// counters has clock ticks since some point in the past.
type counters struct {
	used      int
	idle, all map[int]int
}

func (c counters) since(before counters) load {
	l := load{idle: map[int]float64{}}
	for cpu, all := range c.all {
		if passed := float64(all - before.all[cpu]); passed > 0 {
			l.idle[cpu] = float64(c.idle[cpu]-before.idle[cpu]) / passed
			l.used = float64(c.used-before.used) / passed
		}
	}
	return l
}

func measure(permitted *unix.CPUSet) counters {
	text, _ := os.ReadFile("/proc/stat") // without it there is no CPU to choose
	c := parse(string(text), permitted)
	for _, pid := range process.WithDescendants(os.Getpid()) {
		c.used += process.Ticks(pid)
	}
	return c
}

// parse reads the lines "cpuN USER NICE SYSTEM IDLE IOWAIT IRQ SOFTIRQ STEAL ..." of proc_stat(5).
func parse(stat string, permitted *unix.CPUSet) counters {
	const idleField, waitField, lastField = 4, 5, 8
	c := counters{idle: map[int]int{}, all: map[int]int{}}
	for line := range strings.Lines(stat) {
		number, isCPU := strings.CutPrefix(line, "cpu")
		if !isCPU {
			break
		}
		fields := strings.Split(strings.TrimSpace(number), " ")
		cpu, err := strconv.Atoi(fields[0])
		if isSum := strings.HasPrefix(number, " "); isSum || err != nil || !permitted.IsSet(cpu) {
			continue
		}
		for i := 1; i < len(fields) && i <= lastField; i++ {
			ticks, _ := strconv.Atoi(fields[i])
			c.all[cpu] += ticks
			if i == idleField || i == waitField {
				c.idle[cpu] += ticks
			}
		}
	}
	return c
}

// bind ignores errors, since a thread may have ended. A new thread inherits the set of its creator.
func bind(cpus *unix.CPUSet) {
	for _, pid := range process.WithDescendants(os.Getpid()) {
		for _, thread := range process.Threads(pid) {
			unix.SchedSetaffinity(thread, cpus)
		}
	}
}
