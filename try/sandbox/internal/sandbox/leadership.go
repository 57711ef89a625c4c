package sandbox

import (
	"errors"
	"slices"
	"time"

	"stopgap.dev/sandbox/internal/election"
)

// leadership keeps clock jumps from deposing a healthy leader.
//
// Most leaders, including client-go's, simply renew after a jump that overruns the lease, provided
// that no other process acts first. A leader that gives up instead has its run repeated with jumps
// that are shorter than the lease.
type leadership struct {
	isElected bool     // a process has written a lock since the controller started
	leader    *replica // nil if unknown
	overran   bool
	renewed   time.Time
	standbys  []*replica // paused until the leader has renewed
}

var errLeaseOverrun = errors.New("the leader gave up its lock after a clock jump")

// IsLock implements proxy.Host.
func (r *run) IsLock(groupKind, namespace, name string) bool {
	return r.locks.Has(election.Key{GroupKind: groupKind, Namespace: namespace, Name: name})
}

// followLock records a write to a lock.
func (r *run) followLock(event election.Event) {
	l := &r.leadership
	if event == election.Transfer {
		r.checkOverrun()
		l.leader = nil
	} else {
		l.renewed = r.Now()
	}
	l.isElected = true
	if active := r.active(); len(active) == 1 {
		l.leader = active[0]
	}
}

// active returns the replicas that are running and not paused.
func (r *run) active() []*replica {
	return slices.DeleteFunc(r.running(), func(one *replica) bool { return one.process.Paused() })
}

// protectLeader prepares for a jump and returns its permitted length.
func (r *run) protectLeader(jump, nextTimer time.Duration) time.Duration {
	l := &r.leadership
	safe, isHeld := r.locks.SafeJump()
	if safe = max(safe, nextTimer); !isHeld || !l.isElected || jump <= safe {
		return jump
	}
	if r.isCautious || !slices.Contains(r.active(), l.leader) {
		return safe
	}
	l.overran = true
	for _, one := range r.active() {
		if one != l.leader {
			one.process.SetPaused(true)
			l.standbys = append(l.standbys, one)
		}
	}
	return jump
}

// resumeStandbys reports whether protectLeader had paused any replica.
func (r *run) resumeStandbys() bool {
	standbys := r.leadership.standbys
	for _, one := range standbys {
		one.process.SetPaused(false)
	}
	r.leadership.standbys = nil
	return len(standbys) > 0
}

// checkOverrun abandons the run if a jump may be the reason why the leader has stepped down. After
// the first convergence point, the leader is known to tolerate jumps.
func (r *run) checkOverrun() {
	if r.leadership.overran && !r.journal.hasConverged && r.killAt.IsZero() {
		r.stop(errLeaseOverrun)
	}
}

// checkRenewals detects a leader that has stepped down without exiting.
func (r *run) checkRenewals() {
	if safe, isHeld := r.locks.SafeJump(); isHeld && !r.leadership.renewed.IsZero() && r.Now().Sub(r.leadership.renewed) > 3*safe {
		r.checkOverrun()
	}
}
