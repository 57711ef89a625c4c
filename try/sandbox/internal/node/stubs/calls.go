package stubs

import (
	"fmt"
	"maps"
	"net/http"
	"slices"

	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/protocol"
)

// calls holds the problems of the controller's calls to its application in one run.
type calls struct {
	failed     map[string]bool // sentences
	unanswered map[call]string // with the reason
	emptyLists map[call]string // see restapi.Response.EmptyList
	guesses    []*protocol.Guess

	hasFixedWrite bool // a mutating call has had one of RestApi.answers
}

type call struct{ method, path string }

func (c call) String() string { return c.method + " " + proxy.PathPattern(c.path) }

// noteStatus leaves out the statuses by which a client learns whether an item exists.
func (c calls) noteStatus(x *lockstep.Exchange, code int) {
	isAbsent := code == http.StatusNotFound && (!proxy.IsMutating(x) || x.Method == http.MethodDelete)
	isPresent := code == http.StatusConflict && x.Method == http.MethodPost
	if code >= http.StatusBadRequest && !isAbsent && !isPresent {
		c.failed[fmt.Sprintf("%v got the status %d", call{x.Method, x.URL.Path}, code)] = true
	}
}

// noteGuess adds an answer to Observations.guesses.
func (r *Run) noteGuess(x *lockstep.Exchange, code int) {
	guess := &protocol.Guess{Call: validUTF8(call{x.Method, x.URL.Path}.String()), Step: r.config.State.StepsDone, Writes: r.config.Journal.Count()}
	if code >= http.StatusBadRequest {
		guess.Code = int32(code)
	}
	isAlike := func(other *protocol.Guess) bool { return other.Call == guess.Call && other.Code == guess.Code }
	if !slices.ContainsFunc(r.calls.guesses, isAlike) {
		r.calls.guesses = append(r.calls.guesses, guess)
	}
}

// Context is what Describe needs to know about the rest of a run.
type Context struct {
	IsReference bool // it is a whole run without faults
	// MayUseUnixSocket is false if something else explains why PostgreSQL has had no client.
	MayUseUnixSocket bool
}

// Describe sets the fields of all that concern the application.
func (r *Run) Describe(all *protocol.Observations, run Context) {
	s, d := r.stubs, r.stubs.dependency
	all.AppStubHasNoFiles = s.app != nil && r.AppHasNoFiles()
	if d.traffic.NeedsTLS() {
		r.calls.failed["the controller requires TLS, which this PostgreSQL server does not offer; give the controller sslmode=disable"] = true
	}
	if d.setting == postgresTitle && run.MayUseUnixSocket && !d.traffic.HasHadClient() {
		r.calls.failed["nothing has connected to PostgreSQL, which has no Unix socket for the controller; "+
			"most clients use TCP with `env: [PGHOST=localhost]`"] = true
	}
	for one, list := range r.calls.emptyLists {
		if !s.rest.api.HasHadItems(list) {
			r.calls.failed[fmt.Sprintf("%v found nothing: `rest-api` takes %s for a list, and it never had an item; see `answers` and `collections`",
				one, proxy.PathPattern(list))] = true
		}
	}
	all.FailedCalls = sortedTexts(r.calls.failed)
	unanswered := map[string]bool{}
	for one, reason := range r.calls.unanswered {
		unanswered[fmt.Sprint(one, ": ", reason)] = true
	}
	all.UnansweredCalls = sortedTexts(unanswered)
	all.Guesses = r.calls.guesses

	note := func(applies bool, text string) {
		if applies {
			all.ApplicationNotes = append(all.ApplicationNotes, text)
		}
	}
	note(s.rest != nil, "imitated by `rest-api`, which stores what it is sent; the real API may behave otherwise")
	note(d.setting == postgresTitle, "real PostgreSQL; not compared: times, sequence numbers, extensions' tables, large objects, some catalog fields")
	isSQL := d.traffic.HasHadClient() || d.setting == postgresTitle
	note(d.command != "" && isSQL, "`at-most-once` sees no SQL")
	note(d.command != "" && !isSQL, "`at-most-once` sees no call to the dependency")
	note(d.command != "" && !s.watchesCommits, "no crash is placed between two calls to the dependency")
	note(r.calls.hasFixedWrite, "a write with a fixed answer stores nothing, so only `at-most-once` finds its repetition")
	note(d.command != "" && d.dumpCommand == "", "the state of the dependency is not compared, because there is no `dependency-dump`")
	note(d.traffic.Unknown > d.initialPasswords, "a role's password is not compared, because only its salted hash was seen")
	isShipped := s.rest != nil || d.setting == postgresTitle
	note(isShipped && run.IsReference && !r.hasChanged, "its state never changes in the reference run, so no side effect is tested")
}

func sortedTexts(set map[string]bool) (texts []string) {
	for _, text := range slices.Sorted(maps.Keys(set)) {
		texts = append(texts, validUTF8(text))
	}
	return texts
}
