package sandbox

import (
	"time"

	"stopgap.dev/sandbox/internal/convergence"
)

// activity follows the controller's requests and errors.
type activity struct {
	timers      convergence.ShortTimers
	retries     convergence.Retries
	hasRequests bool      // since the last start
	last        time.Time // of its output or a request, other than for a lock
}

// loggedError is the operation under which errors in the controller's output await a retry.
const loggedError = "log"

// Read implements proxy.Host.
func (r *run) Read(groupKind, namespace, name string) {
	if !r.IsLock(groupKind, namespace, name) {
		r.activity.last = r.Now()
	}
	r.activity.requested(groupKind + " " + namespace + "/" + name)
}

func (r *run) logged(line string) {
	r.log.add(line)
	r.activity.last = r.Now()
	if r.errors.Logged(line) {
		r.activity.retries.Failed(loggedError, r.Now())
	}
}

func (a *activity) restarted() { *a = activity{retries: convergence.Retries{}} }

func (a *activity) requested(description string) {
	a.hasRequests = true
	a.timers.Requested(description)
}

func (a *activity) changed(isRelevant bool) {
	if a.timers.Changed(); isRelevant {
		a.retries.Changed()
	}
}
