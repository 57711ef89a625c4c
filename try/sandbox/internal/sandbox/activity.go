package sandbox

import (
	"sync"
	"time"

	"stopgap.dev/sandbox/internal/convergence"
)

// activity follows the controller's requests and errors. It has its own lock, because a webhook may
// read or log while a write holds the run's.
type activity struct {
	mu           sync.Mutex
	timers       convergence.ShortTimers
	retries      convergence.Retries
	requests     int
	firstRequest time.Time // of the current process, in real time
}

// loggedError is the operation under which errors in the controller's output await a retry.
const loggedError = "log"

// Read implements proxy.Host.
func (r *run) Read(groupKind, namespace, name string) {
	r.activity.requested(groupKind + " " + namespace + "/" + name)
}

func (r *run) logged(line string) {
	r.log.add(line)
	if r.errors.Logged(line) {
		r.activity.failed(loggedError, r.Now())
	}
}

func (a *activity) restarted() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.timers, a.firstRequest = convergence.ShortTimers{}, time.Time{}
	clear(a.retries)
}

func (a *activity) requested(description string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.requests++; a.firstRequest.IsZero() {
		a.firstRequest = time.Now()
	}
	a.timers.Requested(description)
}

func (a *activity) changed(isRelevant bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.timers.Changed(); isRelevant {
		a.retries.Changed()
	}
}

func (a *activity) failed(operation string, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.retries.Failed(operation, now)
}

func (a *activity) succeeded(operation string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.retries.Succeeded(operation)
}

func (a *activity) requestsSoFar() (count int, first time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.requests, a.firstRequest
}

func (a *activity) shortJump(nextTimer time.Duration) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.timers.Jump(nextTimer)
}

func (a *activity) retryDeadline() time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.retries.Deadline()
}
