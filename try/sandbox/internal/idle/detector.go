// Package idle detects when this process and its descendants have no work left except on timers.
//
// Work in progress is always a runnable thread, a runnable goroutine of this process, or bytes that
// TCP has yet to deliver. The detector reads every thread's scheduling counters, checks for these
// three, and reads the counters again. If no thread ran in between, the observations describe a
// single instant. No delay is involved, so the result does not depend on the machine's load.
//
// See: Mattern, "Algorithms for distributed termination detection" (1987), the two-wave methods.
package idle

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/clock"
)

// Never is the value of a duration in State that is not set.
const Never = clock.Never

const (
	// The bounds of the real time between two scans.
	shortestPause = 100 * time.Microsecond
	longestPause  = 4 * time.Millisecond
	// stallTick is the real time between two checks for a stalled clock.
	stallTick = 25 * time.Millisecond
)

// State describes an idle system.
type State struct {
	NextTimer time.Duration // see clock.Clock.NextTimer
	// MaxJump is at least NextTimer. A longer jump could skip both the dependency's response and
	// the controller's timeout for it.
	MaxJump time.Duration
}

// Detector observes this process and all its descendants. It is safe for concurrent use.
type Detector struct {
	clock *clock.Clock
	stop  context.CancelFunc
	polls atomic.Uint64 // by Await, with no request in flight

	mu          sync.Mutex
	tree        *tree
	scheduler   *scheduler
	networks    []*network
	connections []connection // of the first network, at the last scan
	dependency  dependency
	application dependency
}

// NewDetector returns a detector for processes that run on c. Until Close, it also lets virtual
// time pass at the real rate whenever everything is blocked and no Await is about to return.
func NewDetector(c *clock.Clock) *Detector {
	ctx, stop := context.WithCancel(context.Background())
	d := &Detector{clock: c, stop: stop, tree: newTree(), scheduler: newScheduler(), networks: []*network{openNetwork()}}
	if c.Virtual() {
		go d.preventStalls(ctx)
	}
	return d
}

// AllowStalls stops virtual time from passing at the real rate; see NewDetector.
func (d *Detector) AllowStalls() { d.stop() }

// Close releases the detector's files.
func (d *Detector) Close() {
	d.stop()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tree.close()
	for _, n := range d.networks {
		n.close()
	}
	d.networks = nil
}

// AddNetwork also observes the network namespace in which thread runs functions.
func (d *Detector) AddNetwork(thread chan<- func()) {
	opened := make(chan *network)
	thread <- func() { opened <- openNetwork() }
	n := <-opened
	d.mu.Lock()
	defer d.mu.Unlock()
	d.networks = append(d.networks, n)
}

// SetDependency names the process that, with its descendants, determines State.MaxJump.
func (d *Detector) SetDependency(pid int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dependency = dependency{pid: pid}
}

// SetApplication names a second such process.
func (d *Detector) SetApplication(pid int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.application = dependency{pid: pid}
}

// Await blocks until the system is idle and none of requests, which may be nil, is in flight. Paused
// and exited processes are idle, and so is a goroutine in time.Sleep. The only error is ctx's.
func (d *Detector) Await(ctx context.Context, requests *Requests) (State, error) {
	var pause sleeper
	defer pause.close()
	for began := time.Now(); ctx.Err() == nil; {
		if state, ok := d.poll(requests); ok {
			return state, nil
		}
		pause.sleep(min(shortestPause+time.Since(began)/8, longestPause))
	}
	return State{}, ctx.Err()
}

func (d *Detector) poll(requests *Requests) (State, bool) {
	if requests.pending() {
		return State{}, false
	}
	d.polls.Add(1)
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.isBlocked() || requests.pending() {
		return State{}, false
	}
	next, now := d.clock.NextTimer(), d.clock.Now()
	youngest := min(d.dependency.youngestRequest(d.connections, now), d.application.youngestRequest(d.connections, now))
	return State{NextTimer: next, MaxJump: max(next, youngest)}, true
}

// isBlocked reports whether everything but the caller was blocked at some instant during the call.
func (d *Detector) isBlocked() bool {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	// Waking the caller also wakes threads of the Go runtime. Wait for them without its scheduler,
	// which would wake them again.
	for range 16 {
		if d.scheduler.hasWork() {
			return false
		}
		if result := d.scan(); result != unsettled {
			return result == blocked
		}
		sleepThread(20 * time.Microsecond)
	}
	return false
}

func (d *Detector) scan() activity {
	caller := unix.Gettid()
	if result := d.tree.firstPass(caller); result != blocked {
		return result
	}
	for _, n := range slices.Backward(d.networks) {
		if d.connections = n.connections(); isDelivering(d.connections) {
			return busy
		}
	}
	// Work moves from the poller through the monitor thread to the run queue, so check in that order.
	if d.scheduler.hasEvents() {
		return busy
	}
	if !d.tree.monitorSleeps() {
		return unsettled
	}
	if d.scheduler.hasWork() {
		return busy
	}
	return d.tree.secondPass(caller)
}

// preventStalls resolves waits for a virtual timer that the caller of Advance is itself waiting
// for, such as a webhook that sleeps during a write.
func (d *Detector) preventStalls(ctx context.Context) {
	polls, stalled := d.polls.Load(), false
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(stallTick):
		}
		wasStalled := stalled
		stalled = false
		if d.polls.Load() == polls && d.clock.NextTimer() != Never && d.mu.TryLock() {
			stalled = ctx.Err() == nil && d.isBlocked()
			d.mu.Unlock()
		}
		if wasStalled && stalled && d.clock.Advance(stallTick) != nil {
			return
		}
		polls = d.polls.Load()
	}
}
