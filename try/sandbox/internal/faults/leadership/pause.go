package leadership

import (
	"time"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/node/replicas"
	"stopgap.dev/sandbox/internal/observe/election"
)

const (
	// maxTakeover bounds the pause. It exceeds OpenShift's recommended lease duration of 137 s.
	maxTakeover = 5 * time.Minute
	// realTimeSpeedUp divides the periods of the fault in real time.
	realTimeSpeedUp = 10
)

// Takeover holds the writes of both processes; see proxy.Takeover.
type Takeover interface {
	Phase() proxy.Phase
	Enter(proxy.Phase)
	Wake() bool
	MarkFired()
}

// Pause times the phases of a paused-leader fault; see proxy.Phase.
//
// Leader election does not fence: a correct leader keeps working until its renew deadline, which is
// shorter than the lease, and may then shut down gracefully. So a resumed leader gets the duration
// of its pause plus a Pod's grace period before its writes count against it.
type Pause struct {
	leadership *Leadership
	takeover   Takeover
	onPhase    func()

	former  replicas.Process        // nil before the pause
	holders map[election.Key]string // at the pause
	since   time.Time               // the start of the current period
	length  time.Duration           // of that period
	woken   time.Time
}

// NewPause returns a fault that pauses the first replica. It calls onPhase whenever it has ended a period.
func (l *Leadership) NewPause(takeover Takeover, onPhase func()) *Pause {
	return &Pause{leadership: l, takeover: takeover, onPhase: onPhase}
}

// IsInProgress reports whether the fault prevents convergence and long jumps.
func (p *Pause) IsInProgress() bool {
	phase := p.takeover.Phase()
	return phase == proxy.Interrupted || phase == proxy.Probing
}

// Act advances the fault in an idle system, and reports whether that may be busy again.
func (p *Pause) Act() bool {
	phase := p.takeover.Phase()
	elapsed := p.now().Sub(p.since)
	switch {
	case phase == proxy.Leading || phase == proxy.Over:
		return p.takeover.Wake()
	case p.former == nil:
		p.pause()
	case p.former.Exited():
		p.enter(proxy.Over, 0)
	case phase == proxy.Interrupted && p.first().Paused():
		return p.awaitTakeover(elapsed)
	case phase == proxy.Deposed:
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

// IsSecond reports whether a process is the one that takes over.
func (p *Pause) IsSecond(one replicas.Process) bool {
	all := p.leadership.config.Replicas.All()
	return len(all) > 1 && all[1].Process == one
}

func (p *Pause) now() time.Time { return p.leadership.config.Clock.Now() }

func (p *Pause) first() replicas.Process { return p.leadership.config.Replicas.All()[0].Process }

// scaled shortens a period in real time.
func (p *Pause) scaled(d time.Duration) time.Duration {
	if p.leadership.config.Clock.Virtual() {
		return d
	}
	return d / realTimeSpeedUp
}

func (p *Pause) pause() {
	l := p.leadership
	p.former = p.first()
	p.holders = l.config.Locks.Holders()
	p.since, p.length = p.now(), p.scaled(maxTakeover)
	p.former.SetPaused(true)
	l.term.hasOverrun = false // the coming takeover is not the result of a clock jump
	if err := l.config.Replicas.Add(); err != nil {
		l.config.Fail(err)
	}
}

// awaitTakeover resumes the former leader once it has lost its locks or the pause has lasted too long,
// and reports whether it has.
func (p *Pause) awaitTakeover(elapsed time.Duration) bool {
	switch {
	case p.hasLostLocks():
		p.takeover.MarkFired()
		p.former.SetPaused(false)
		p.enter(proxy.Interrupted, elapsed+p.scaled(replicas.GracePeriod))
	case elapsed >= p.length:
		p.former.SetPaused(false)
		p.enter(proxy.Over, 0)
	default:
		return false
	}
	return true
}

// hasLostLocks reports whether every lock has a new holder.
func (p *Pause) hasLostLocks() bool {
	current := p.leadership.config.Locks.Holders()
	for key, holder := range p.holders {
		if current[key] == holder || current[key] == "" {
			return false
		}
	}
	return len(p.holders) > 0
}

func (p *Pause) enter(phase proxy.Phase, length time.Duration) {
	p.since, p.length = p.now(), length
	p.takeover.Enter(phase)
	p.takeover.Wake()
	p.onPhase()
}

func (p *Pause) wakeEverySecond() bool {
	if p.now().Sub(p.woken) < time.Second {
		return false
	}
	p.woken = p.now()
	return p.takeover.Wake()
}
