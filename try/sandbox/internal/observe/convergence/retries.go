package convergence

import "time"

// longestBackOff exceeds the 1000 s cap of client-go's default rate limiter for work queues.
const longestBackOff = 1010 * time.Second

// Retries postpones convergence until a controller that is backing off has tried again, once after
// each new failure and once after each relevant change. Its keys describe failed operations.
type Retries map[string]failure

type failure struct {
	at        time.Time
	isAwaited bool
}

// Failed records a failed attempt.
func (r Retries) Failed(operation string, now time.Time) {
	before, isKnown := r[operation]
	isSameAttempt := before.isAwaited && now.Sub(before.at) < time.Second
	r[operation] = failure{at: now, isAwaited: !isKnown || isSameAttempt}
}

// Succeeded records that the operation needs no retry.
func (r Retries) Succeeded(operation string) { delete(r, operation) }

// Changed records a change after which failed operations may succeed.
func (r Retries) Changed() {
	for operation, f := range r {
		r[operation] = failure{at: f.at, isAwaited: true}
	}
}

// Deadline returns the time by which all awaited retries are due, or the zero time.
func (r Retries) Deadline() (deadline time.Time) {
	for _, f := range r {
		if f.isAwaited {
			deadline = later(deadline, f.at.Add(longestBackOff))
		}
	}
	return deadline
}
