// Package gostack reads the call stack of a pending HTTP request from the memory of a stopped Go program. It
// needs neither symbols nor debug information, and changes nothing in the program.
//
// net/http sends an HTTP/1.1 request from another goroutine, but the caller waits for the response in
// persistConn.roundTrip. The package finds that goroutine by the request, and follows its frame pointers.
//
// See: https://go.dev/src/cmd/compile/abi-internal, and docs/internals/try.md#call-stacks
package gostack

import (
	"fmt"
	"os"
	"slices"
	"syscall"
)

// Frame is a call in the program's main module.
type Frame struct {
	Function string // "controller.(*Reconciler).apply"
	File     string // relative to the module's root
	Line     int
}

// Request identifies a pending request.
type Request struct {
	Method, Path  string
	ContentLength int64 // in bytes
}

// Programs caches the tables of executables. The zero value is ready; it is not safe for concurrent use.
type Programs struct {
	known map[fileID]*program // nil for one that cannot be read
}

// fileID omits the device, which differs for each mount of an overlay.
type fileID struct {
	inode             uint64
	sizeBytes         int64
	modified, changed syscall.Timespec
}

// Process is a running Go program.
type Process struct {
	*program
	memory memory
	entry  uint64 // the address of its entry point
}

// Open returns those of the processes that run a supported release of Go on x86-64.
func (all *Programs) Open(pids []int) (processes []Process) {
	if all.known == nil {
		all.known = map[fileID]*program{}
	}
	for _, pid := range pids {
		path := fmt.Sprintf("/proc/%d/exe", pid)
		info, err := os.Stat(path)
		entry := entryPointOf(pid)
		if err != nil || entry == 0 {
			continue
		}
		stat := info.Sys().(*syscall.Stat_t)
		id := fileID{stat.Ino, stat.Size, stat.Mtim, stat.Ctim}
		if _, isKnown := all.known[id]; !isKnown {
			all.known[id] = load(path, memory(pid), entry)
		}
		if p := all.known[id]; p != nil {
			processes = append(processes, Process{p, memory(pid), entry})
		}
	}
	return processes
}

// StackOf returns the calls in the main module that have led to a request, innermost first. No goroutine of the
// processes may be running. It returns nil if no goroutine awaits the request, or several with different stacks do.
func StackOf(q Request, processes []Process) []Frame {
	var stacks [][]Frame
	for _, p := range processes {
		for _, g := range p.goroutines() {
			if frame := p.roundTripFrame(g); frame != 0 && p.awaits(frame, q) {
				stacks = append(stacks, p.callersOf(frame))
			}
		}
	}
	if stacks = slices.CompactFunc(stacks, slices.Equal); len(stacks) != 1 {
		return nil
	}
	return stacks[0]
}

// These limits only guard against memory that is not what it is taken for.
const (
	goroutinesMax = 1 << 20
	framesMax     = 1000
)

// Indexes of words that are the same in all supported releases.
const (
	gStackLow, gStackHigh, gSelf                    = 0, 1, 9  // in runtime.g; the last is sched.g
	requestMethod, requestURL, requestContentLength = 0, 2, 11 // in http.Request
	urlPath                                         = 7        // in url.URL
	// From a frame pointer. The caller reserves a place for each argument, in which the callee keeps it across calls.
	frameCaller, frameReturn, frameSecondArgument = 0, 1, 3
)

// goroutines returns the value of runtime.allgs.
func (p Process) goroutines() []uint64 {
	for _, variable := range p.allgsCandidates {
		slice := p.memory.words(p.entry+variable, 2)
		first := p.memory.word(slice[0], 0)
		if first != 0 && p.memory.word(first, gSelf) == first && slice[1] <= goroutinesMax {
			return p.memory.words(slice[0], int(slice[1]))
		}
	}
	return nil
}

// roundTripFrame returns the frame pointer of persistConn.roundTrip if g waits in its select statement, or else 0.
func (p Process) roundTripFrame(g uint64) uint64 {
	fields := p.memory.words(g, p.gFramePointer+1)
	gopark := fields[p.gFramePointer]
	if gopark < fields[gStackLow] || gopark >= fields[gStackHigh] {
		return 0
	}
	selectgo := p.memory.words(p.memory.word(gopark, frameCaller), 2)
	if !p.roundTrip.contains(p.callBefore(selectgo[frameReturn])) {
		return 0
	}
	return selectgo[frameCaller]
}

// callBefore returns the offset in the text of the call that returns to an address.
func (p Process) callBefore(address uint64) uint64 { return address - 1 - (p.entry + p.text) }

// awaits reports whether a call of persistConn.roundTrip is for q. Its argument starts with the *http.Request.
func (p Process) awaits(frame uint64, q Request) bool {
	m := p.memory
	request := m.word(m.word(frame, frameSecondArgument), 0)
	return m.hasString(request, requestMethod, q.Method) && m.hasString(m.word(request, requestURL), urlPath, q.Path) &&
		int64(m.word(request, requestContentLength)) == q.ContentLength
}

// callersOf returns nil unless it can follow the frames up to the start of the goroutine.
func (p Process) callersOf(frame uint64) (own []Frame) {
	isInClient := true
	for range framesMax {
		words := p.memory.words(frame, 2)
		calls := p.table.callsAt(p.callBefore(words[frameReturn]), p.memory, p.entry+p.funcData)
		if calls == nil {
			return nil
		}
		for _, call := range calls {
			if call.Function == "runtime.goexit" {
				return own
			}
			if isInClient && call.Function == "net/http.(*Client).do" {
				own, isInClient = nil, false // a RoundTripper of the module is the same for all requests
			}
			if one, isOwn := p.module.frameOf(call); isOwn {
				own = append(own, one)
			}
		}
		frame = words[frameCaller]
	}
	return nil
}
