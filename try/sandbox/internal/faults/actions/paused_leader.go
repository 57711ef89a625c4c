package actions

import (
	"stopgap.dev/sandbox/internal/faults/leadership"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/lockstep"
)

// pausedLeader pauses the leader before its first change, until a second process has taken its lock. See
// docs/internals/try.md#the-proxy.
type pausedLeader struct {
	replicaFault
	pause *leadership.Pause
}

func (a *pausedLeader) inject(*proxy.Write) {
	takeover := a.Session.BeginTakeover(func(p *lockstep.Process) bool { return a.pause.IsSecond(a.Kubelet.ReplicaOf(p)) }, a.fire)
	a.pause = a.Leadership.NewPause(takeover, func() {
		a.ResetTimeout()
		a.Disturb()
	})
}

func (a *pausedLeader) act() bool { return a.pause.Act() }

func (a *pausedLeader) beforeJump() bool { return a.pause.IsInProgress() }
