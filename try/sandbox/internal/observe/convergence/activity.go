package convergence

import "time"

// loggedError is the operation under which errors in the controller's output await a retry.
const loggedError = "log"

// Activity follows the requests and errors of the controller since it has started.
type Activity struct {
	Timers  ShortTimers
	Retries Retries
	Last    time.Time // of its output or a request, other than for a lock
}

// NewActivity returns the activity of a process that has just started.
func NewActivity() Activity { return Activity{Retries: Retries{}} }

// Logged records a line of the controller's output.
func (a *Activity) Logged(now time.Time, isError bool) {
	a.Last = now
	if isError {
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
