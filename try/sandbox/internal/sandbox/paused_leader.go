package sandbox

import (
	"time"

	"stopgap.dev/sandbox/internal/election"
	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/proxy"
)

// maxTakeover bounds the pause. It exceeds OpenShift's recommended lease duration of 137 s.
const maxTakeover = 5 * time.Minute

// pausedLeader times the phases of a PAUSED_LEADER fault; see proxy.Phase.
//
// Leader election does not fence: a correct leader keeps working until its renew deadline, which is
// shorter than the lease, and may then shut down gracefully. So a resumed leader gets the duration
// of its pause plus a Pod's grace period before its writes count against it.
type pausedLeader struct {
	*run
	takeover *proxy.Takeover
	former   *lockstep.Process       // nil before the pause
	holders  map[election.Key]string // at the pause
	since    time.Time               // the start of the current period
	length   time.Duration
	woken    time.Time
}

// pending reports whether the fault is in progress, which prevents convergence and long jumps.
func (p *pausedLeader) pending() bool {
	return p.takeover.Phase() == proxy.Interrupted || p.takeover.Phase() == proxy.Probing
}

// atIdle reports whether it has acted, after which the system may be busy again.
func (p *pausedLeader) atIdle() bool {
	phase, elapsed := p.takeover.Phase(), p.Now().Sub(p.since)
	isPaused := phase == proxy.Interrupted && p.replicas[0].process.Paused()
	switch {
	case phase == proxy.Leading || phase == proxy.Over:
		return p.takeover.Wake()
	case p.former == nil:
		p.pause()
	case p.former.Exited():
		p.enter(proxy.Over, 0)
	case isPaused && p.hasLostLocks():
		p.takeover.MarkFired()
		p.former.SetPaused(false)
		p.enter(proxy.Interrupted, elapsed+p.scaled(gracePeriod))
	case isPaused && elapsed >= p.length:
		p.former.SetPaused(false)
		p.enter(proxy.Over, 0)
	case isPaused || phase == proxy.Deposed:
		return false
	case elapsed < p.length:
		return p.wakeEverySecond()
	case phase == proxy.Interrupted:
		p.enter(proxy.Probing, 2*p.length) // long enough for an exponential back-off
	default:
		p.enter(proxy.Deposed, 0)
	}
	return true
}

// scaled shortens a period in real time.
func (p *pausedLeader) scaled(d time.Duration) time.Duration {
	if p.sandbox.world.Virtual() {
		return d
	}
	return d / 10
}

func (p *pausedLeader) enter(phase proxy.Phase, length time.Duration) {
	p.since, p.length = p.Now(), length
	p.takeover.Enter(phase)
	p.takeover.Wake()
	p.watchdog.Reset(p.timeout())
	p.disturb()
}

func (p *pausedLeader) pause() {
	first := p.replicas[0]
	p.former, p.holders = first.process, p.locks.Holders()
	p.since, p.length = p.Now(), p.scaled(maxTakeover)
	p.former.SetPaused(true)
	p.leadership.overran = false // the coming takeover is not the result of a clock jump
	p.check(p.addReplica())
}

// hasLostLocks reports whether every lock has a new holder.
func (p *pausedLeader) hasLostLocks() bool {
	now := p.locks.Holders()
	for key, holder := range p.holders {
		if now[key] == holder || now[key] == "" {
			return false
		}
	}
	return len(p.holders) > 0
}

func (p *pausedLeader) isSecond(one *lockstep.Process) bool {
	return len(p.replicas) > 1 && p.replicas[1].process == one
}

func (p *pausedLeader) wakeEverySecond() bool {
	if p.Now().Sub(p.woken) < time.Second {
		return false
	}
	p.woken = p.Now()
	return p.takeover.Wake()
}
