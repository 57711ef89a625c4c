// Package clock runs unmodified programs on a virtual clock. It is the client of try/clock, whose
// main.cc describes the protocol.
//
// Virtual time stands still between calls of Advance, so a slow machine cannot make a timer fire.
// To let loops that wait for the clock end, each reading adds 100 ns, and a long computation adds
// its CPU time.
package clock

import (
	"math"
	"math/rand/v2"
	"time"

	"stopgap.dev/sandbox/internal/process"
)

const (
	// Never is the time until a timer that is not set.
	Never = time.Duration(math.MaxInt64)
	// realTick replaces the time until the next timer in real time, where timers are unknown.
	realTick = 20 * time.Millisecond
	// timerSlack delays each timer. Runtimes round timeouts down to milliseconds, and would
	// otherwise need a second jump for the remainder.
	timerSlack = time.Millisecond
)

// Clock is a virtual clock or the real one. It is safe for concurrent use.
type Clock struct {
	tracer *tracer // nil in real time
}

// Real returns the machine's clock.
func Real() *Clock { return &Clock{} }

// Open starts a virtual clock at the current time, implemented by the executable at program. The
// error states why this machine cannot have one, for example because it denies ptrace.
func Open(program string) (*Clock, error) {
	t, err := startTracer(program)
	if err != nil {
		return nil, err
	}
	c := &Clock{tracer: t}
	c.Set(time.Now())
	if err := t.probe(); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Close kills all processes on a virtual clock.
func (c *Clock) Close() {
	if c.Virtual() {
		c.tracer.stop()
	}
}

// Virtual reports whether the clock is virtual.
func (c *Clock) Virtual() bool { return c.tracer != nil }

// Now returns the wall-clock time.
func (c *Clock) Now() time.Time {
	if !c.Virtual() {
		return time.Now()
	}
	return time.Unix(0, c.tracer.page.monotonic.Load()+c.tracer.page.wallOffset.Load())
}

// Set moves the wall clock forwards or backwards to within a millisecond after t. The random
// remainder gives distinct seeds to programs that take theirs from the time. Monotonic clocks and
// pending timers are unaffected. In real time, Set does nothing.
func (c *Clock) Set(t time.Time) {
	if c.Virtual() {
		t = t.Add(rand.N(time.Millisecond / 2))
		c.tracer.page.wallOffset.Store(t.UnixNano() - c.tracer.page.monotonic.Load())
	}
}

// Advance lets d pass, and returns once the threads whose timers are due have been woken. In real
// time it sleeps. It fails if d is Never or the clock's program has exited.
func (c *Clock) Advance(d time.Duration) error {
	if !c.Virtual() {
		time.Sleep(d)
		return nil
	}
	return c.tracer.advance(max(d, 0))
}

// NextTimer returns how far to advance to fire the earliest timer, or Never. The result is positive,
// and is meaningful only while all processes are blocked.
func (c *Clock) NextTimer() time.Duration {
	if !c.Virtual() {
		return realTick
	}
	deadline := c.tracer.page.nextDeadline.Load()
	if deadline == int64(Never) {
		return Never
	}
	return time.Duration(max(0, deadline-c.tracer.page.monotonic.Load())) + timerSlack
}

// Command returns a command line that runs command and its descendants on the clock. The process
// that it starts becomes the command's, so signals and exit codes need no forwarding.
func (c *Clock) Command(command []string) []string { return c.wrap("run", command) }

// WallCommand is like Command, but leaves monotonic clocks and timeouts in real time. It suits
// programs that use the wall clock only for timestamps, such as kube-apiserver.
func (c *Clock) WallCommand(command []string) []string { return c.wrap("run-wall", command) }

func (c *Clock) wrap(mode string, command []string) []string {
	if !c.Virtual() {
		return command
	}
	return c.tracer.commandLine(mode, command...)
}

// Start is like process.StartOn, with the same errors, but runs command on the clock.
func (c *Clock) Start(thread chan<- func(), command, environment []string, onLine func(string)) (*process.Process, error) {
	path, err := process.FindExecutable(command[0])
	if err != nil {
		return nil, err
	}
	return process.StartOn(thread, c.Command(append([]string{path}, command[1:]...)), environment, onLine)
}
