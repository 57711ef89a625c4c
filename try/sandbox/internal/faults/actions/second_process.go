package actions

import "stopgap.dev/sandbox/internal/faults/proxy"

// secondProcess starts a second replica of the controller, once the first replica is the leader.
type secondProcess struct{ replicaFault }

func (a *secondProcess) inject(*proxy.Write) {}

func (a *secondProcess) act() bool {
	isDue := len(a.Replicas.All()) == 1 && !a.Replicas.IsTerminating() && a.Leadership.IsElected()
	if isDue {
		a.fired = a.Check(a.Replicas.Add())
	}
	return isDue
}
