// Package health collects the facts of protocol.Observations. It judges none of them: try/oracles
// decides whether they show that a controller did not do its work.
package health

import (
	"cmp"
	"hash/crc32"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/protocol"
)

// Errors records the errors of one run. It is safe for concurrent use.
type Errors struct {
	mu        sync.Mutex
	now       time.Duration // since the run started
	hasWorked bool          // the controller has made a relevant change

	panics      map[string]string                // by patternOf the line
	logged      map[string]*protocol.LoggedError // the same
	lastError   *protocol.ErrorLine
	failedWatch string

	// By group and resource, because a controller may fall back to another version.
	needed, listed map[string]*protocol.UnservedApi
	refused        map[string]*protocol.RefusedRequest // by verb and resource

	blocked, blockedAtDeletion []*protocol.BlockedWrite
}

// NewErrors returns the recorder for a run.
func NewErrors() *Errors {
	return &Errors{
		panics:  map[string]string{},
		logged:  map[string]*protocol.LoggedError{},
		needed:  map[string]*protocol.UnservedApi{},
		listed:  map[string]*protocol.UnservedApi{},
		refused: map[string]*protocol.RefusedRequest{},
	}
}

// Restarted forgets the errors of the controller, but not those of the built-in controllers.
func (e *Errors) Restarted() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.hasWorked, e.lastError, e.failedWatch = false, nil, ""
	clear(e.panics)
	clear(e.logged)
	clear(e.needed)
	clear(e.listed)
	clear(e.refused)
}

// Advance records a clock jump.
func (e *Errors) Advance(d time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.now += d
}

// Responded records the API server's own response to a request such as "update configmaps".
func (e *Errors) Responded(request string, code int, body []byte) {
	e.mu.Lock()
	defer e.mu.Unlock()
	isInvalid := code == http.StatusUnprocessableEntity
	isDeniedByRBAC := code == http.StatusForbidden && rbacMessage.Match(body)
	switch {
	case code < http.StatusBadRequest:
		delete(e.refused, request)
	case isInvalid || isDeniedByRBAC:
		if e.refused[request] == nil {
			message := apiserver.ErrorMessageAbout(strings.HasSuffix(request, " secrets"), code, body)
			e.refused[request] = &protocol.RefusedRequest{Request: request, Message: message, FirstNs: e.now.Nanoseconds()}
		}
		e.refused[request].LastNs = e.now.Nanoseconds()
	}
}

// Logged records one line of the controller's output, and reports whether it is an error other
// than a conflict.
func (e *Errors) Logged(line string) bool {
	if strings.Contains(line, "\x1b") {
		line = colour.ReplaceAllString(line, "")
	}
	if !mayBeAlarming(line) {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.panics) == 0 && recoveredPanic.MatchString(line) { // an earlier line would have its stack
		e.panics[patternOf(line)] = clip(line)
	}
	switch {
	case panicLine.MatchString(line):
		e.panics[patternOf(line)] = clip(line)
	case failedWatchMessage.MatchString(line):
		e.failedWatch = clip(cmp.Or(causeIn(line), line))
	case isError(line):
		e.lastError = parseErrorLine(line)
		pattern := patternOf(line)
		if e.logged[pattern] == nil {
			e.logged[pattern] = &protocol.LoggedError{First: e.lastError, Number: uint32(len(e.logged)), Pattern: crc32.ChecksumIEEE([]byte(pattern))}
		}
		e.logged[pattern].Streaks = e.withOccurrence(e.logged[pattern].Streaks)
	default:
		return false
	}
	return !conflictMessage.MatchString(line)
}

// Access is a list, watch or write request.
type Access struct {
	Resource schema.GroupVersionResource
	Served   bool
	Needed   bool // false for a list other than an informer's
}

// Accessed records whether a resource that the controller asked for is served.
func (e *Errors) Accessed(a Access) {
	e.mu.Lock()
	defer e.mu.Unlock()
	key := a.Resource.GroupResource().String()
	if a.Served {
		delete(e.needed, key)
		delete(e.listed, key)
		return
	}
	api := &protocol.UnservedApi{Resource: a.Resource.Resource, GroupVersion: a.Resource.GroupVersion().String()}
	if a.Needed {
		e.needed[key] = api
		return
	}
	if e.listed[key] == nil {
		e.listed[key] = api
	}
	e.listed[key].PlainLists = e.withOccurrence(e.listed[key].PlainLists)
}

// Wrote records a write by anyone, and whether it made a relevant change.
func (e *Errors) Wrote(w *protocol.WriteRecord, isRelevant bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	isOwn := w.By == protocol.WriteRecord_CONTROLLER
	isDeletion := w.By == protocol.WriteRecord_USER && w.Verb == "delete"
	hasSucceeded := w.Code != 0 && w.Code < http.StatusBadRequest
	if isOwn && hasSucceeded && w.Kind == "CustomResourceDefinition" {
		e.failedWatch = ""
	}
	if isDeletion && len(e.blocked) > 0 {
		e.blockedAtDeletion = e.blocked
	}
	if !isRelevant {
		return
	}
	e.hasWorked = e.hasWorked || isOwn
	if isDeletion {
		e.endStreaks(protocol.Streak_DELETION)
	} else {
		e.endStreaks(protocol.Streak_CHANGE)
	}
}

// Repeated records a periodic change.
func (e *Errors) Repeated() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, logged := range e.logged {
		if logged.First.Topic == protocol.ErrorLine_CONFLICT {
			e.endStreak(logged.Streaks, protocol.Streak_CHANGE)
		}
	}
}

// SetBlockedWrites records the writes that the built-in controllers cannot make.
func (e *Errors) SetBlockedWrites(writes []*protocol.BlockedWrite) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.blocked = writes
}

// BlockedWrites returns the last argument of SetBlockedWrites.
func (e *Errors) BlockedWrites() []*protocol.BlockedWrite {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.blocked
}

// Observations returns a copy of the recorded facts. The message's other fields are unset.
func (e *Errors) Observations() *protocol.Observations {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, logged := range e.logged {
		e.measureQuiet(openStreak(logged.Streaks))
	}
	return proto.CloneOf(&protocol.Observations{
		Panics:                  sortedByKey(e.panics),
		LoggedErrors:            sortedByKey(e.logged),
		LastError:               e.lastError,
		FailedWatch:             e.failedWatch,
		UnservedApis:            slices.Concat(sortedByKey(e.needed), sortedByKey(e.listed)),
		RefusedRequests:         sortedByKey(e.refused),
		BlockedWrites:           e.blocked,
		BlockedWritesAtDeletion: e.blockedAtDeletion,
	})
}

// openStreak returns the streak that no change has ended, or nil.
func openStreak(streaks []*protocol.Streak) *protocol.Streak {
	if last := len(streaks) - 1; last >= 0 && streaks[last].End == protocol.Streak_RUN_ENDED {
		return streaks[last]
	}
	return nil
}

// withOccurrence adds an occurrence at the current time.
func (e *Errors) withOccurrence(streaks []*protocol.Streak) []*protocol.Streak {
	streak := openStreak(streaks)
	if streak == nil {
		streak = &protocol.Streak{ControllerHasWorked: e.hasWorked}
		streaks = append(streaks, streak)
	}
	streak.Count++
	if now := e.now.Nanoseconds(); !slices.Contains(streak.TimesNs, now) {
		streak.TimesNs = append(streak.TimesNs, now)
	}
	return streaks
}

func (e *Errors) endStreak(streaks []*protocol.Streak, end protocol.Streak_End) {
	if streak := openStreak(streaks); streak != nil {
		streak.End, streak.ControllerHasWorked = end, e.hasWorked
		e.measureQuiet(streak)
	}
}

// measureQuiet sets the QuietNs of a streak, unless that is nil.
func (e *Errors) measureQuiet(streak *protocol.Streak) {
	if streak != nil {
		streak.QuietNs = e.now.Nanoseconds() - slices.Max(streak.TimesNs)
	}
}

func (e *Errors) endStreaks(end protocol.Streak_End) {
	for _, logged := range e.logged {
		e.endStreak(logged.Streaks, end)
	}
	for _, api := range e.listed {
		e.endStreak(api.PlainLists, end)
	}
}

func sortedByKey[V any](all map[string]V) (values []V) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		values = append(values, all[key])
	}
	return values
}
