// Package lockstep makes runs reproducible. Programs and the sandbox take turns: try/tracer runs one
// program until all its threads are blocked, and the sandbox then gives it one input. So the system
// is idle exactly when no program can run and no task is ready.
//
// The sandbox serves connections with tasks, which are coroutines. All its logic thus runs in one
// thread of control and needs no locks. See docs/internals/try.md#lockstep.
package lockstep

import (
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"net/netip"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"stopgap.dev/sandbox/internal/host/process"
)

// World holds the programs, connections and tasks of the current run. Only Abort is safe for
// concurrent use.
type World struct {
	Clock
	// WasPreempted reports whether a thread of this run was stopped in a computation, at an arbitrary
	// point. HasSpun reports whether one was stopped in a spin, which only costs real time.
	WasPreempted, HasSpun bool
	// StubTurns counts the turns of all programs but the Controllers, as Process.Turns does.
	StubTurns int
	// FailedDials has the addresses to which the sandbox itself could not connect in this run.
	FailedDials []netip.AddrPort
	// AfterTurn, if not nil, follows each turn in which a program has run. It may only create tasks.
	AfterTurn func(*Process)
	// AfterPodTurn, if not nil, receives the real time at which each turn of a Pod began.
	AfterPodTurn func(began time.Time)

	isolated  bool
	processes []*Process
	listeners []*Listener // sorted; they outlast runs
	conns     []*Conn
	buffer    []byte

	tasks     []*task
	current   *task // nil in the caller of Step
	order     *rand.Rand
	orderSeed uint64
	waits     int // counts the calls of Wait
	mark      int // its value at the innermost Await
	focus     focus

	serverInput time.Duration // when a Server last received data
	podStarted  time.Duration // when the newest Pod was started
	isWoken     bool          // see Wake

	mu      sync.Mutex // guards writes of machine, and err
	machine machine
	err     error
}

// focus restricts which programs run, and whose tasks.
type focus int

const (
	everything focus = iota
	noControllers
	onlyServers
	onlyManager
)

// ErrAborted is the error of a World after Abort.
var ErrAborted = errors.New("the real time limit was reached")

// Real returns a World in real time. Call Reset before starting programs.
func Real() *World { return &World{buffer: make([]byte, 256<<10)} }

// Open returns a World on a virtual clock, implemented by the executable at program. If isolated,
// it may create PID namespaces. The error states why this machine cannot have one, for example
// because it denies ptrace. Call Reset before starting programs.
func Open(program string, isolated bool) (w *World, err error) {
	if program == "" {
		return nil, errors.New("no clock program was given")
	}
	if program, err = filepath.Abs(program); err != nil {
		return nil, err
	}
	w = Real()
	if w.Clock, err = newVirtualClock(program); err != nil {
		return nil, err
	}
	w.isolated = isolated
	if isolated && w.check() == nil {
		return w, nil
	}
	w.isolated = false
	return w, w.check()
}

// check runs the clock program's test of itself.
func (w *World) check() error {
	defer w.Close()
	if err := w.Reset(time.Unix(0, 0), 0); err != nil {
		return err
	}
	stderr := &process.Tail{}
	_, code, err := w.Run(Program{Command: []string{w.program, "check"}, Stderr: stderr})
	if err == nil && code != 0 {
		err = errors.New(stderr.LastLine())
	}
	return err
}

// Reset ends the current run and begins one at the time now. order seeds the order of threads and of
// ready tasks. With 0, threads run first in, first out, and tasks by Rank.
func (w *World) Reset(now time.Time, order uint64) (err error) {
	w.Close()
	w.focus = everything
	w.WasPreempted, w.HasSpun = false, false
	w.FailedDials = nil
	w.serverInput, w.podStarted = uptime, uptime
	w.orderSeed, w.order = 0, nil
	w.SetOrder(order)
	var m machine
	if w.Virtual() {
		w.page.monotonic.Store(int64(uptime))
		w.page.lostSender.Store(0)
		w.Set(now)
		if m, err = startTracer(w.Clock, w.isolated); err != nil {
			return fmt.Errorf("starting %s: %w", w.program, err)
		}
	} else {
		m = newFreeRunning()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.machine, w.err = m, nil
	return nil
}

// SetOrder replaces the order of Reset. Programs that have started keep the order of their threads.
func (w *World) SetOrder(seed uint64) {
	if seed == w.orderSeed {
		return
	}
	w.order, w.orderSeed = nil, seed
	if seed != 0 {
		w.order = rand.New(rand.NewPCG(seed, 0))
	}
}

// Disconnect ends the tasks and connections of the Controllers, which must be dead. None of their pending requests
// is served. A task may call it. One that is running goes on until it waits.
func (w *World) Disconnect() {
	isController := func(p *Process) bool { return p != nil && p.Role == Controller }
	for _, c := range slices.Clone(w.conns) {
		if isController(c.Owner) {
			c.out = nil
			c.Close()
		}
	}
	for _, t := range slices.Clone(w.tasks) {
		t.isAbandoned = isController(t.owner)
		if isWaiting := t.ready != nil; isWaiting && t.isAbandoned {
			w.remove(t)
			t.stop()
		}
	}
}

// Close kills all programs, and ends all tasks and connections.
func (w *World) Close() {
	w.fail(errors.New("no run is in progress"))
	w.mu.Lock()
	m := w.machine
	w.machine = nil
	w.mu.Unlock()
	if m != nil {
		m.stop()
	}
	for _, p := range w.processes {
		p.closeOutputs()
	}
	w.processes = nil
	w.collect(nil) // for the connections that are not yet accepted
	for len(w.tasks) > 0 {
		t := w.tasks[0]
		w.tasks = w.tasks[1:]
		t.stop()
	}
	for len(w.conns) > 0 {
		w.conns[0].Close()
	}
}

// Abort makes the current call and all later ones return soon, until the next Reset.
func (w *World) Abort() {
	w.fail(ErrAborted)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.machine != nil {
		w.machine.abort()
	}
}

func (w *World) fail(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		w.err = err
	}
}

// Err returns why nothing runs any more, or nil.
func (w *World) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

// Rank orders the tasks that are ready. The order without a seed models informers without lag.
type Rank int

const (
	// Immediate work, such as parsing a request or relaying bytes, is not a choice.
	Immediate Rank = iota
	// WatchEvent delivers one event.
	WatchEvent
	// Reply delivers a response.
	Reply
	// Execution performs a request.
	Execution
	// Last is chosen only if nothing else is ready.
	Last
)

type task struct {
	owner  *Process // may be nil
	resume func() (struct{}, bool)
	stop   func()
	yield  func(struct{}) bool
	weight int

	isAbandoned bool // see Disconnect

	ready func() bool // nil while it runs
	rank  Rank
	since int
	until time.Duration // the monotonic time at which WaitFor ends; 0 in any other wait
}

// errStopped unwinds a task at the end of a run, or after Disconnect.
var errStopped = errors.New("stopped")

// Always is the condition of a task that only waits to be chosen.
func Always() bool { return true }

// Go creates a task that serves owner, which may be nil.
func (w *World) Go(owner *Process, f func()) {
	t := &task{owner: owner, ready: Always, weight: 1}
	// Some connections are much slower than others, so that they can lag by many steps. See:
	// Burckhardt et al., "A Randomized Scheduler with Probabilistic Guarantees" (ASPLOS 2010).
	if w.order != nil && w.order.IntN(2) == 0 {
		t.weight = 16
	}
	t.resume, t.stop = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if cause := recover(); cause != nil && cause != errStopped {
				panic(cause)
			}
		}()
		t.yield = yield
		f()
	})
	w.tasks = append(w.tasks, t)
}

// Wait suspends the calling task until ready holds and it is chosen. If the run ends first, the task
// runs its deferred calls and ends. ready must have no side effects.
func (w *World) Wait(rank Rank, ready func() bool) {
	t := w.current
	if t == nil {
		panic("lockstep: Wait outside a task")
	}
	w.waits++
	t.ready, t.rank = ready, rank
	t.since = w.waits
	if t.isAbandoned || !t.yield(struct{}{}) {
		panic(errStopped)
	}
}

// WaitFor suspends the calling task until ready holds, or for at most limit, which may be Never. It reports
// whether ready holds. Advance stops for the limit.
func (w *World) WaitFor(limit time.Duration, ready func() bool) bool {
	if limit == Never {
		w.Wait(Immediate, ready)
		return true
	}
	t, until := w.current, w.elapsed()+limit
	if t == nil {
		panic("lockstep: WaitFor outside a task")
	}
	t.until = until
	w.Wait(Immediate, func() bool { return ready() || w.elapsed() >= until })
	t.until = 0
	return ready()
}

// Wake makes the current Advance return, because a task has left work for its caller.
func (w *World) Wake() { w.isWoken = true }

func (w *World) remove(t *task) {
	w.tasks = slices.DeleteFunc(w.tasks, func(other *task) bool { return other == t })
}

func (w *World) resume(t *task) {
	outer := w.current
	w.current = t
	t.ready = nil
	if _, isAlive := t.resume(); !isAlive {
		w.remove(t)
	}
	w.current = outer
}

// isInFocus reports whether a program and its tasks may run. p is nil for a task of the sandbox.
func (w *World) isInFocus(p *Process) bool {
	switch {
	case p != nil && p.Role == Manager:
		return w.focus == onlyManager
	case w.focus == onlyManager:
		return false
	case p == nil || p.Role == Server || p.Role == Pod:
		return true
	case p.Role == Command:
		return w.focus != onlyServers
	}
	return w.focus == everything
}

func (w *World) isReady(t *task) bool { return t.ready != nil && w.isInFocus(t.owner) && t.ready() }

// choose returns the next task to resume, or nil.
func (w *World) choose() (chosen *task) {
	totalWeight := 0
	for _, t := range w.tasks {
		switch {
		case !w.isReady(t):
		case chosen == nil || w.classOf(t) < w.classOf(chosen):
			chosen, totalWeight = t, t.weight
		case w.classOf(t) > w.classOf(chosen):
		case w.order != nil: // weighted reservoir sampling
			totalWeight += t.weight
			if w.order.IntN(totalWeight) < t.weight {
				chosen = t
			}
		case t.precedes(chosen):
			chosen = t
		}
	}
	return chosen
}

// classOf orders the ready tasks whatever the seed is, lowest first. Within Await, it prefers the work that
// has arisen since, such as the requests that a webhook makes.
func (w *World) classOf(t *task) (class int) {
	if t.rank == Last {
		class += 2
	}
	if precedesAwait := t.since <= w.mark; precedesAwait {
		class++
	}
	return class
}

// precedes is the order within a class if there is no seed.
func (t *task) precedes(other *task) bool {
	if t.rank != other.rank {
		return t.rank < other.rank
	}
	return t.since < other.since
}

// settle runs programs and Immediate tasks until all are blocked.
func (w *World) settle() {
	isImmediate := func(t *task) bool { return t.rank == Immediate && w.isReady(t) }
	needsTurn := func(p *Process) bool { return p.mayRun && w.isActive(p) }
	for w.Err() == nil {
		if i := slices.IndexFunc(w.tasks, isImmediate); i >= 0 {
			w.resume(w.tasks[i])
		} else if i := slices.IndexFunc(w.processes, needsTurn); i >= 0 {
			w.turn(w.processes[i])
		} else {
			return
		}
	}
}

func (w *World) isActive(p *Process) bool { return !p.isPaused && w.isInFocus(p) }

func (w *World) turn(p *Process) {
	if p.Role == Pod && w.AfterPodTurn != nil && w.Virtual() {
		defer w.AfterPodTurn(time.Now())
	}
	s := p.do(turnRequest, 0)
	if s.hasRun {
		w.wakeAll()
	}
	p.mayRun = false
	w.WasPreempted = w.WasPreempted || s.wasPreempted
	w.HasSpun = w.HasSpun || s.hasSpun
	if s.hasInput || !w.Virtual() {
		p.Inputs++
		if p.Role == Server {
			w.serverInput = w.elapsed()
		}
	}
	if s.hasRun || !w.Virtual() {
		p.Turns++
		if p.Role != Controller {
			w.StubTurns++
		}
		w.collect(p)
		if w.AfterTurn != nil {
			w.AfterTurn(p)
		}
	}
}

func (w *World) wakeAll() {
	for _, p := range w.processes {
		p.mayRun = true
	}
}

// Step lets the programs run, and then resumes one task. It returns false if none is ready, which
// means that the system is idle, and after an error.
func (w *World) Step() bool {
	w.settle()
	t := w.choose()
	if t == nil || w.Err() != nil {
		return false
	}
	w.resume(t)
	return true
}

// Settle calls Step until it returns false or goesOn does. It first lets all programs notice changes
// to their files.
func (w *World) Settle(goesOn func() bool) {
	w.wakeAll()
	for goesOn() && w.Step() {
	}
}

// Await runs the system until done holds, and reports whether it does. When idle, it lets up to limit
// pass. A task may call it.
func (w *World) Await(limit time.Duration, done func() bool) bool {
	outer := w.mark
	defer func() { w.mark = outer }()
	w.mark = w.waits
	end := w.elapsed() + limit
	for {
		w.settle()
		if done() {
			return true
		}
		if w.Step() {
			continue
		}
		if w.Err() != nil || w.elapsed() >= end {
			return false
		}
		w.advance(min(w.NextTimer(), end-w.elapsed()), done)
	}
}

// Aside calls f while no Controller runs and none of their requests is served.
func (w *World) Aside(f func()) { w.with(max(w.focus, noControllers), f) }

// SettlePods runs the Pods and the Servers until they are idle. A task may call it.
func (w *World) SettlePods() { w.with(onlyServers, func() { w.Settle(Always) }) }

// SettleManager runs the Manager until it is idle, and returns the time until its next timer. A task may call it.
func (w *World) SettleManager() time.Duration {
	w.with(onlyManager, func() { w.Settle(Always) })
	return w.nextTimerOf(func(p *Process) bool { return p.Role == Manager })
}

// Together undoes Aside during f.
func (w *World) Together(f func()) { w.with(everything, f) }

func (w *World) with(inner focus, f func()) {
	outer := w.focus
	defer func() { w.focus = outer }()
	w.focus = inner
	f()
}

// NextTimer returns how far to advance to fire the earliest timer of a Controller or Command, or
// Never. The result is positive.
func (w *World) NextTimer() time.Duration {
	if !w.Virtual() {
		return realTick
	}
	return w.nextTimerOf(func(p *Process) bool { return p.isForeground() && w.isActive(p) })
}

func (p *Process) isForeground() bool { return p.Role == Controller || p.Role == Command }

func (w *World) nextTimerOf(selects func(*Process) bool) time.Duration {
	next := Never
	for _, p := range w.processes {
		if selects(p) {
			next = min(next, p.status.nextTimer)
		}
	}
	if next == Never {
		return Never
	}
	return max(0, next-w.elapsed()) + timerSlack
}

// Advance lets d pass in an idle system, or less if a Server or a Pod gives another program work
// meanwhile, or a task calls Wake. It returns the time that has passed. Timers that are due fire in the next Step.
func (w *World) Advance(d time.Duration) time.Duration {
	began := w.elapsed()
	w.advance(d, func() bool { return false })
	return w.elapsed() - began
}

// podLateness bounds the cost of a Pod's tickers, and is well below the timeouts of consensus protocols.
const podLateness = 100 * time.Millisecond

// nextBackgroundStep returns how far to advance for the Servers, the Pods and the tasks, or Never.
//
// The Servers' timers are late by up to a quarter of the time since their last input. A slow response thus
// arrives before its client's timeout, and a ticker costs few turns. The same goes for the Pods and their
// last start, but only up to podLateness: longer jumps would cause elections.
func (w *World) nextBackgroundStep() time.Duration {
	now := w.elapsed()
	timerOf := func(role Role) time.Duration { return w.nextTimerOf(func(p *Process) bool { return p.Role == role }) }
	step := min(
		max(timerOf(Server), (now-w.serverInput)/4),
		max(timerOf(Pod), min((now-w.podStarted)/4, podLateness)),
	)
	for _, t := range w.tasks {
		if t.until != 0 && w.isInFocus(t.owner) {
			step = min(step, max(0, t.until-now))
		}
	}
	return step
}

func (w *World) advance(d time.Duration, done func() bool) {
	defer w.wakeAll()
	if !w.Virtual() {
		w.poll(d)
		return
	}
	hasInput := func(p *Process) bool { return p.isForeground() && w.isActive(p) && p.do(hasInputRequest, 0).hasInput }
	end := w.elapsed() + d
	w.isWoken = false
	for w.Err() == nil {
		step := w.nextBackgroundStep()
		if left := end - w.elapsed(); step >= left {
			w.page.monotonic.Add(int64(max(left, 0)))
			return
		}
		w.page.monotonic.Add(int64(step))
		w.SettlePods()
		if w.isWoken || done() || slices.ContainsFunc(w.tasks, w.isReady) || slices.ContainsFunc(w.processes, hasInput) {
			return
		}
	}
}
