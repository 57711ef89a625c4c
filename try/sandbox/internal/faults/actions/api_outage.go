package actions

import (
	"time"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/protocol"
)

// apiOutage ends the controller's watches, and refuses all of its requests for Fault.seconds: first by closing the
// connection, then with 503. A short period of 403 follows. The trigger's write, if there is one, is lost.
type apiOutage struct {
	clusterFault
	began time.Time
	phase proxy.ServerPhase
}

const (
	periodWithoutRoles = 30 * time.Second
	// jumpDuringOutage lets a controller that gives up after a number of attempts make those attempts.
	jumpDuringOutage = 10 * time.Second
)

func (a *apiOutage) inject(w *proxy.Write) {
	if w != nil && w.By == protocol.WriteRecord_CONTROLLER {
		w.Error = proxy.Timeout()
	}
	a.hit()
	a.began = a.World.Now()
	a.Replicas.ExcuseExits(a.began.Add(a.duration() + periodWithoutRoles))
	a.act()
}

func (a *apiOutage) duePhase() proxy.ServerPhase {
	switch elapsed := a.World.Now().Sub(a.began); {
	case elapsed < a.duration()/2:
		return proxy.Down
	case elapsed < a.duration():
		return proxy.Unavailable
	case elapsed < a.duration()+periodWithoutRoles:
		return proxy.WithoutRoles
	}
	return proxy.Serving
}

func (a *apiOutage) act() bool {
	if a.phase == a.duePhase() {
		return false
	}
	a.phase = a.duePhase()
	a.Session.SetPhase(a.phase)
	if a.phase == proxy.Serving {
		a.awaitBackOffs(a.began)
		if a.Session.HasRequests() {
			a.Replicas.Read() // a process that has given up has started all the same
		}
	}
	return true
}

func (a *apiOutage) deadline() time.Time {
	if a.phase == proxy.Serving {
		return a.recoveredAt
	}
	elapsed := a.World.Now().Sub(a.began)
	return a.began.Add(elapsed.Truncate(jumpDuringOutage) + jumpDuringOutage)
}
