package proxy

import "stopgap.dev/sandbox/internal/host/lockstep"

// Phase is the progress of a paused-leader fault.
type Phase int

const (
	// Leading lasts until the first process attempts its first change as the leader.
	Leading Phase = iota
	// Interrupted covers the pause and a grace period after it. The first process's writes fail, so
	// that work in progress ends. The new leader's writes are held, so that work remains.
	Interrupted
	// Probing offers the remaining work to the former leader alone, and marks its writes as deposed.
	Probing
	// Deposed lets the new leader proceed. The former leader's writes are still marked.
	Deposed
	// Over means that the first process has exited or holds a lock.
	Over
)

// Takeover controls the writes of two processes during a paused-leader fault. Writes to locks
// always proceed.
type Takeover struct {
	takesOver     func(*lockstep.Process) bool
	onEffect      func()
	session       *Session
	phase         Phase
	firstElected  bool
	secondElected bool
	unguarded     map[string]bool // what the second process wrote without being the leader
	waiting       int
	wakes         int
}

// BeginTakeover must precede the first write. takesOver reports whether a process is the second one.
func (s *Session) BeginTakeover(takesOver func(*lockstep.Process) bool, onEffect func()) *Takeover {
	s.takeover = &Takeover{takesOver: takesOver, onEffect: onEffect, session: s, unguarded: map[string]bool{}}
	return s.takeover
}

// Phase returns the current phase. Only the changes to Interrupted and Over happen by themselves.
func (t *Takeover) Phase() Phase { return t.phase }

// Enter changes the phase. It takes effect for held writes at the next Wake.
func (t *Takeover) Enter(phase Phase) { t.phase = phase }

// MarkFired records that the paused leader has lost its locks.
func (t *Takeover) MarkFired() { t.onEffect() }

// Wake fails the first process's held writes, which limits the rate of its retries, and performs
// the second one's if the phase permits. It reports whether any write was held.
func (t *Takeover) Wake() bool {
	waiting := t.waiting
	t.waiting = 0
	t.wakes++
	return waiting > 0
}

// wait holds a write until the next Wake. It returns false if the client has gone before that.
func (t *Takeover) wait(a *Write) bool {
	wakes := t.wakes
	t.waiting++
	t.session.World.Wait(lockstep.Execution, func() bool { return t.wakes > wakes || a.exchange.Conn.Ended() })
	return t.wakes > wakes
}

func (t *Takeover) isSecond(a *Write) bool { return t.takesOver(a.exchange.Conn.Owner) }

func (t *Takeover) isFirstDeposed() bool { return t.phase == Probing || t.phase == Deposed }

// admit reports whether to perform a write. It may first hold it.
func (t *Takeover) admit(a *Write) bool {
	if a.IsLock || a.Group == "coordination.k8s.io" {
		return true
	}
	what := a.GroupKind() + "/" + a.Subresource + " " + a.Namespace + "/" + a.Name
	if t.isSecond(a) {
		if !t.secondElected {
			t.unguarded[what] = true
		}
		for t.secondElected && (t.phase == Interrupted || t.phase == Probing) {
			if !t.wait(a) {
				return false
			}
		}
		return true
	}
	if t.phase == Leading && t.firstElected && a.wouldChange() {
		t.phase = Interrupted
		a.Faulted = true
		t.session.host.Record(a.WriteRecord)
	}
	if t.phase == Interrupted {
		t.wait(a)
		return false
	}
	a.Deposed = t.isFirstDeposed() && !t.unguarded[what]
	return true
}

// observe follows the election through a write that was performed.
func (t *Takeover) observe(a *Write) {
	switch {
	case !a.Election || !a.Changed:
	case t.isSecond(a):
		t.secondElected = true
	case t.isFirstDeposed():
		t.phase = Over
		a.Deposed = false
	default:
		t.firstElected = true
	}
}
