package leadership

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/observe/election"
)

// holders knows when each lock was last written. A holder's identity does not show whether it is alive:
// a process may outlive its election loop.
type holders struct {
	began time.Time // stands for the last write of a lock before the start
	last  map[election.Key]lockWrite
}

type lockWrite struct {
	at        time.Time
	isRenewal bool
}

func newHolders(now time.Time) holders {
	return holders{began: now, last: map[election.Key]lockWrite{}}
}

// record notes a write to a lock, which is nil if it was deleted.
func (h holders) record(lock *unstructured.Unstructured, event election.Event, now time.Time) {
	if lock != nil {
		h.last[election.KeyOf(lock)] = lockWrite{at: now, isRenewal: event == election.Renewal}
	}
}

// Liveness returns the values of Converged.renewed_locks and Converged.abandoned_locks. A lock that has
// just been acquired or released is in neither.
func (l *Leadership) Liveness() (renewed, abandoned []string) {
	now := l.config.Clock.Now()
	for key, lock := range l.config.Locks.All() {
		last, isWritten := l.holders.last[key]
		if !isWritten {
			last.at = l.holders.began
		}
		_, kind, _ := strings.Cut(key.GroupKind, "/")
		title := kind + " " + key.Namespace + "/" + key.Name
		if now.Sub(last.at) > lock.Takeover() {
			abandoned = append(abandoned, title)
		} else if last.isRenewal && lock.Holder != "" {
			renewed = append(renewed, title)
		}
	}
	slices.Sort(renewed)
	slices.Sort(abandoned)
	return renewed, abandoned
}
