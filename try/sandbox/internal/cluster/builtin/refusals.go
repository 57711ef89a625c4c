package builtin

import (
	"maps"
	"slices"
	"time"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/protocol"
)

// refusals holds the actions whose last attempt has failed, by controllers.Act.Key. Each waits for its own retry,
// while the built-in controllers go on with all other work.
type refusals map[string]refusal

type refusal struct {
	write    *protocol.BlockedWrite
	failures int       // in a row
	retryAt  time.Time // zero if only a change of something else leads to a retry
	// awaitsWebhook is set if the API server could not call a webhook.
	awaitsWebhook bool
}

func (r refusal) isDue(now time.Time) bool { return !r.retryAt.IsZero() && !now.Before(r.retryAt) }

// backOff records a failure, after which the action's actor tries again by itself.
func (all refusals) backOff(act *controllers.Act, failure refusal, now time.Time) {
	failure.failures = all[act.Key()].failures + 1
	failure.retryAt = now.Add(act.RetryDelay(failure.failures))
	all[act.Key()] = failure
}

// suspend records a failure that a mere retry would only repeat.
func (all refusals) suspend(act *controllers.Act, failure refusal) {
	failure.failures = all[act.Key()].failures + 1
	all[act.Key()] = failure
}

// retryBy brings forward the retries that are later than a time, also those of the suspended actions.
func (all refusals) retryBy(at time.Time) {
	for key, one := range all {
		if one.retryAt.IsZero() || one.retryAt.After(at) {
			one.retryAt = at
			all[key] = one
		}
	}
}

// endBackOffs makes each action due that is not suspended, and reports whether there is one.
func (all refusals) endBackOffs(now time.Time) (hasAny bool) {
	for key, one := range all {
		if !one.retryAt.IsZero() {
			one.retryAt, hasAny = now, true
			all[key] = one
		}
	}
	return hasAny
}

// postponed returns the value of controllers.Options.Postponed.
func (all refusals) postponed(now time.Time) map[string]bool {
	keys := make(map[string]bool, len(all))
	for key, one := range all {
		if !one.isDue(now) {
			keys[key] = true
		}
	}
	return keys
}

// nextRetry returns the earliest retry after now, or the zero time.
func (all refusals) nextRetry(now time.Time) (next time.Time) {
	for _, one := range all {
		if one.retryAt.After(now) && (next.IsZero() || one.retryAt.Before(next)) {
			next = one.retryAt
		}
	}
	return next
}

// writes describes the actions, sorted by their objects.
func (all refusals) writes() (writes []*protocol.BlockedWrite) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		writes = append(writes, all[key].write)
	}
	return writes
}
