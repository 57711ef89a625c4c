package convergence

import "time"

// loggedError is the operation under which errors in the controller's output await a retry.
const loggedError = "log"

// Activity follows the requests and errors of the controller since it has started.
type Activity struct {
	Timers  ShortTimers
	Retries Retries
	Last    time.Time // of its output or a request, other than for a lock

	lastNews time.Time // of an error, or of a request that it had not made since the last change
}

// Requested records a request, which Timers.Requested describes.
func (a *Activity) Requested(now time.Time, description string) {
	if isNew := a.Timers.Requested(description); isNew {
		a.lastNews = now
	}
}

// RepeatsPolls reports whether the controller's latest activity has only repeated earlier requests or
// printed harmless lines.
func (a *Activity) RepeatsPolls() bool { return a.Last.After(a.lastNews) }

// NewActivity returns the activity of a process that has just started.
func NewActivity() Activity { return Activity{Retries: Retries{}} }

// Logged records a line of the controller's output.
func (a *Activity) Logged(now time.Time, isError bool) {
	a.Last = now
	if isError {
		a.lastNews = now
		a.Retries.Failed(loggedError, now)
	}
}

// Outcome is the result of a write.
type Outcome struct {
	NeedsRetry bool
	IsRelevant bool
}

// Wrote records a write of the controller. Its retry must have the same operation.
func (a *Activity) Wrote(now time.Time, operation string, outcome Outcome) {
	a.Last = now
	if outcome.NeedsRetry {
		a.lastNews = now
		a.Retries.Failed(operation, now)
		return
	}
	a.Retries.Succeeded(operation)
	if outcome.IsRelevant {
		a.Retries.Succeeded(loggedError)
	}
}

// Changed records a change, by any writer, that the controller may react to.
func (a *Activity) Changed(isRelevant bool) {
	a.Timers.Changed()
	if isRelevant {
		a.Retries.Changed()
	}
}
