// Package replicas decides when the kubelet starts and stops the controller. It replaces a replica that exits
// after a back-off, recognizes crash loops, terminates replicas with a grace period, and follows a new replica
// until it can work. It has no clock or programs of its own, and is not safe for concurrent use.
//
// See: https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#container-restarts
package replicas

import (
	"io"
	"slices"
	"time"

	"stopgap.dev/sandbox/internal/host/process"
)

// GracePeriod is the time from SIGTERM to SIGKILL.
const GracePeriod = 30 * time.Second

const (
	firstBackOff = 10 * time.Second
	maxBackOff   = 5 * time.Minute
	backOffReset = 10 * time.Minute
	// realTimeSpeedUp divides the back-off in real time.
	realTimeSpeedUp = 100
)

// These numbers of consecutive exits are a crash loop.
const (
	exitsWithoutRequests = 2
	exitsWithoutProgress = 5
	exitsDespiteProgress = 12
)

// Process is one start of a replica; see kubelet.Replica.
type Process interface {
	Exited() bool
	ExitCode() int
	Terminate()
	Kill()
	Paused() bool
	SetPaused(bool)
}

// Clock is the time of the run; see lockstep.Clock.
type Clock interface {
	Now() time.Time
	Virtual() bool
}

// Locks knows which leader election locks a new process must wait for; see election.Locks.
type Locks interface {
	Restarted(now time.Time)
	IsAwaited(now time.Time) bool
}

// Launch describes a process to start.
type Launch struct {
	Replica int  // counted from 0
	IsAlone bool // no other process of the controller is running
	Output  io.Writer
}

// Config connects the replicas to a run.
type Config struct {
	Clock   Clock
	Horizon time.Duration
	Locks   Locks

	Launch func(Launch) (Process, error)
	OnLine func(string) // receives the output of all processes
	// Disturb restarts the horizon.
	Disturb func()
	// LastChange returns the time of the last relevant change.
	LastChange func(now time.Time) time.Time
	// HasRequests reports whether any process has reached the API server since Clear.
	HasRequests func() bool
	// HasBacklog reports whether the built-in controllers have work.
	HasBacklog func() bool
}

// Replica is one Pod of the controller.
type Replica struct {
	Index   int           // counted from 0
	Process Process       // the latest
	Output  *process.Tail // of that

	started     time.Time
	restartAt   time.Time // zero unless it is backing off
	exits       int       // since the back-off was reset
	futileExits int       // consecutive ones without a relevant change
	backOffs    int       // like exits, but with the excused exits
	isLooping   bool
}

// Set holds the replicas of one run.
type Set struct {
	config       Config
	all          []*Replica
	startup      startup
	restarts     uint32
	exitsInStep  int
	excusedUntil time.Time // see ExcuseExits
	killAt       time.Time // the end of the grace period; zero before Terminate
}

// New returns a set without replicas.
func New(c Config) *Set { return &Set{config: c} }

// Add starts a further replica. The error is that of Config.Launch.
func (s *Set) Add() error {
	one := &Replica{Index: len(s.all)}
	if err := s.launch(one); err != nil {
		return err
	}
	s.all = append(s.all, one)
	return nil
}

func (s *Set) launch(one *Replica) error {
	isAlone := s.IsDown()
	if isAlone {
		s.beginStartup()
	}
	output := &process.Tail{OnLine: s.config.OnLine}
	p, err := s.config.Launch(Launch{Replica: one.Index, IsAlone: isAlone, Output: output})
	if err != nil {
		return err
	}
	one.Process, one.Output = p, output
	one.started = s.config.Clock.Now()
	one.restartAt = time.Time{}
	return nil
}

// RestartNow replaces the process of a replica without a back-off, and does not count that.
func (s *Set) RestartNow(one *Replica) error {
	one.Process.Kill()
	return s.launch(one)
}

// Kill ends all processes at once.
func (s *Set) Kill() {
	for _, one := range s.all {
		one.Process.Kill()
	}
}

// Clear follows Kill, and forgets the replicas with their back-offs. Restarts and ExcuseExits still count.
func (s *Set) Clear() { *s = Set{config: s.config, restarts: s.restarts, excusedUntil: s.excusedUntil} }

// All returns the replicas in the order of their creation. Callers must not modify the list.
func (s *Set) All() []*Replica { return s.all }

func (s *Set) running() []*Replica {
	return slices.DeleteFunc(slices.Clone(s.all), func(one *Replica) bool { return one.Process.Exited() })
}

// Active returns the replicas that are running and not paused.
func (s *Set) Active() []*Replica {
	return slices.DeleteFunc(s.running(), func(one *Replica) bool { return one.Process.Paused() })
}

// IsDown reports whether all processes have exited.
func (s *Set) IsDown() bool { return len(s.running()) == 0 }

// IsWorking reports whether the controller is neither down, starting nor terminating.
func (s *Set) IsWorking() bool {
	return !s.IsDown() && s.startup.phase == started && !s.IsTerminating()
}

// Restarts returns how often Supervise has restarted a process.
func (s *Set) Restarts() uint32 { return s.restarts }

// Event is what Supervise has found.
type Event int

const (
	// Nothing needs attention.
	Nothing Event = iota
	// Exited means that a process has exited, and that the controller continues.
	Exited
	// CrashLoop means that a process has exited, and that no replica will be restarted.
	CrashLoop
	// Restarted means that a back-off has ended.
	Restarted
)

// Supervise attends to at most one replica. Do not call it after Terminate. The error is that of
// Config.Launch.
func (s *Set) Supervise() (Event, error) {
	now := s.config.Clock.Now()
	for _, one := range s.all {
		if !one.Process.Exited() || one.isLooping {
			continue
		}
		if one.restartAt.IsZero() {
			return s.backOff(one, now), nil
		}
		if !now.Before(one.restartAt) {
			s.restarts++
			return Restarted, s.launch(one)
		}
	}
	return Nothing, nil
}

// backOff schedules the restart of a replica that has exited, or detects a crash loop.
func (s *Set) backOff(one *Replica, now time.Time) Event {
	one.Process.Kill()
	if now.Sub(one.started) >= backOffReset {
		one.exits, one.futileExits, one.backOffs = 0, 0, 0
	} else if s.config.LastChange(now).After(one.started) {
		one.futileExits = 0
	}
	delay := min(firstBackOff<<one.backOffs, maxBackOff)
	if !s.config.Clock.Virtual() {
		delay /= realTimeSpeedUp
	}
	one.restartAt = now.Add(delay)
	if delay < maxBackOff {
		one.backOffs++
	}
	if one.started.Before(s.excusedUntil) {
		s.config.Disturb()
		return Exited
	}
	one.exits++
	one.futileExits++
	cannotStart := one.futileExits >= exitsWithoutRequests && !s.config.HasRequests()
	one.isLooping = cannotStart || one.futileExits >= exitsWithoutProgress || one.exits >= exitsDespiteProgress
	s.exitsInStep++
	s.disturb()
	if slices.ContainsFunc(s.all, func(other *Replica) bool { return !other.isLooping }) {
		return Exited
	}
	return CrashLoop
}

// disturb restarts the horizon, unless the controller exits at long intervals forever.
func (s *Set) disturb() {
	if s.exitsInStep <= exitsDespiteProgress {
		s.config.Disturb()
	}
}

// ExcuseExits keeps the exit of any process that starts before a time from counting towards a crash loop.
func (s *Set) ExcuseExits(until time.Time) { s.excusedUntil = until }

// NextStep records the start of a workload step.
func (s *Set) NextStep() { s.exitsInStep = 0 }

// Deadlines returns the times that a jump must not pass. Some may be zero or in the past.
func (s *Set) Deadlines() []time.Time {
	deadlines := []time.Time{s.killAt, s.startup.holdsUntil}
	for _, one := range s.all {
		deadlines = append(deadlines, one.restartAt)
	}
	return deadlines
}

// Terminate begins the grace period. Like a kubelet, it signals only the main processes.
func (s *Set) Terminate() {
	grace := GracePeriod
	if !s.config.Clock.Virtual() {
		grace = min(grace, s.config.Horizon)
	}
	s.killAt = s.config.Clock.Now().Add(grace)
	for _, one := range s.running() {
		one.Process.Terminate()
	}
}

// IsTerminating reports whether Terminate has been called.
func (s *Set) IsTerminating() bool { return !s.killAt.IsZero() }

// HasTerminated reports whether, after Terminate, all processes have exited or the grace period is over.
func (s *Set) HasTerminated() bool {
	isOverdue := !s.config.Clock.Now().Before(s.killAt)
	return s.IsTerminating() && (s.IsDown() || isOverdue)
}
