package builtin

import (
	"fmt"

	"stopgap.dev/sandbox/internal/cluster/controllers"
)

// roundsInLivelock is how often the built-in controllers may create and delete one object with no time
// and no other writer in between.
const roundsInLivelock = 5

// livelocks notices that built-in controllers undo each other's work, as when the garbage collector deletes
// each claim whose template names an owner that is gone. Their actions take no time, so such a loop would
// keep the clock and all later actions waiting forever. Clear it when anything else happens.
type livelocks map[objectName]deletions

type objectName struct{ group, kind, namespace, name string }

type deletions struct {
	count int
	actor string // of the last one
}

func targetOf(act *controllers.Act) objectName {
	return objectName{act.Resource.Group, act.Kind, act.Namespace, act.Name}
}

// performed records an action that has had an effect.
func (l livelocks) performed(act *controllers.Act) {
	if target := targetOf(act); act.Verb == "delete" {
		l[target] = deletions{l[target].count + 1, act.Actor}
	}
}

// obstacle returns why an action would only continue a livelock, or "".
func (l livelocks) obstacle(act *controllers.Act) string {
	if past := l[targetOf(act)]; act.Verb == "create" && past.count >= roundsInLivelock {
		return fmt.Sprintf("the %s has deleted it %d times in a row", past.actor, past.count)
	}
	return ""
}
