// Package leadership follows which replica of the controller leads. It keeps clock jumps from deposing
// a healthy leader, and times the fault that deposes one on purpose. The package election recognizes the
// locks. Nothing here is safe for concurrent use.
//
// Most leaders, including client-go's, simply renew after a jump that overruns the lease, provided
// that no other process acts first. A leader that gives up instead has its run repeated with jumps
// that are shorter than the lease. See docs/internals/try.md#the-run-loop.
package leadership

import (
	"errors"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/node/replicas"
	"stopgap.dev/sandbox/internal/observe/election"
)

// ErrLeaseOverrun means that the run must be repeated with Config.IsCautious.
var ErrLeaseOverrun = errors.New("the leader gave up its lock after a clock jump")

// Replicas holds the controller's processes; see replicas.Set.
type Replicas interface {
	Add() error
	All() []*replicas.Replica
	Active() []*replicas.Replica
	IsTerminating() bool
}

// Config connects a Leadership to a run.
type Config struct {
	Clock      replicas.Clock
	Locks      *election.Locks
	Replicas   Replicas
	Objects    func() []*unstructured.Unstructured // the whole cluster
	IsCautious bool                                // no jump may overrun a lease
	Fail       func(error)                         // ends the run
}

// Leadership follows the elections of one run. It implements journal.Locks.
type Leadership struct {
	config       Config
	hasConverged bool
	term         term
	holders      holders
}

// term is the state since the controller last started with no other process running.
type term struct {
	isElected  bool              // a process has written a lock
	leader     *replicas.Replica // nil if unknown
	hasOverrun bool              // a jump has exceeded the safe length
	renewed    time.Time
	standbys   []*replicas.Replica // paused until the leader has renewed
}

// New returns the state before any election.
func New(c Config) *Leadership {
	return &Leadership{config: c, holders: newHolders(c.Clock.Now())}
}

// Clear returns to the state before any election, for a start after a fault. isCautious replaces that of Config.
func (l *Leadership) Clear(isCautious bool) {
	l.config.IsCautious = isCautious
	*l = *New(l.config)
}

// Restarted records that the controller starts with no other process running.
func (l *Leadership) Restarted() { l.term = term{} }

// Converged records a convergence point, after which the leader is known to tolerate jumps.
func (l *Leadership) Converged() { l.hasConverged = true }

// IsElected reports whether a process has written a lock since Restarted.
func (l *Leadership) IsElected() bool { return l.term.isElected }

// Has reports whether an object is known to be a lock.
func (l *Leadership) Has(key election.Key) bool { return l.config.Locks.Has(key) }

// Forget records that an object is no longer a lock.
func (l *Leadership) Forget(key election.Key) { l.config.Locks.Forget(key) }

// Observe classifies the controller's write to an object. Either version may be nil.
func (l *Leadership) Observe(before, after *unstructured.Unstructured) election.Event {
	event := l.config.Locks.Observe(before, after, l.config.Objects)
	switch event {
	case election.Ordinary:
		return event
	case election.Transfer:
		l.SteppedDown()
		l.term.leader = nil
	case election.Renewal:
		l.term.renewed = l.config.Clock.Now()
	}
	l.term.isElected = true
	l.holders.record(after, event, l.config.Clock.Now())
	if active := l.config.Replicas.Active(); len(active) == 1 {
		l.term.leader = active[0]
	}
	return event
}

// LeaseDuration returns the shortest duration of a held lock, if one is held.
func (l *Leadership) LeaseDuration() (lease time.Duration, isHeld bool) {
	third, isHeld := l.config.Locks.SafeJump()
	return 3 * third, isHeld
}

// PrepareJump returns the permitted length of a jump. If that overruns the lease, it pauses the standbys
// until ResumeStandbys.
func (l *Leadership) PrepareJump(jump, nextTimer time.Duration) time.Duration {
	safe, isHeld := l.config.Locks.SafeJump()
	safe = max(safe, nextTimer)
	hasLeader := isHeld && l.term.isElected
	if !hasLeader || jump <= safe {
		return jump
	}
	active := l.config.Replicas.Active()
	canRenewFirst := slices.Contains(active, l.term.leader)
	if l.config.IsCautious || !canRenewFirst {
		return safe
	}
	l.term.hasOverrun = true
	for _, one := range active {
		if one != l.term.leader {
			one.Process.SetPaused(true)
			l.term.standbys = append(l.term.standbys, one)
		}
	}
	return jump
}

// ResumeStandbys reports whether PrepareJump had paused any replica.
func (l *Leadership) ResumeStandbys() bool {
	standbys := l.term.standbys
	l.term.standbys = nil
	for _, one := range standbys {
		one.Process.SetPaused(false)
	}
	return len(standbys) > 0
}

// SteppedDown records that a process has exited or that a lock has changed hands. It fails the run with
// ErrLeaseOverrun if a jump may be the reason.
func (l *Leadership) SteppedDown() {
	hasOtherReason := l.hasConverged || l.config.Replicas.IsTerminating()
	if l.term.hasOverrun && !hasOtherReason {
		l.config.Fail(ErrLeaseOverrun)
	}
}

// CheckRenewals calls SteppedDown if the leader has stopped renewing its lock without exiting.
func (l *Leadership) CheckRenewals() {
	lease, isHeld := l.LeaseDuration()
	if !isHeld || l.term.renewed.IsZero() {
		return
	}
	if l.config.Clock.Now().Sub(l.term.renewed) > lease {
		l.SteppedDown()
	}
}
