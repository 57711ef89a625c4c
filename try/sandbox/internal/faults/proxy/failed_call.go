package proxy

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/protocol"
)

// callFailure is a fault of the calls with one protocol.Call text.
type callFailure struct {
	call     string
	code     int32
	failed   map[string]bool // by the external state, in this workload step
	onEffect func()

	lastState string    // of the latest failure
	lastTime  time.Time // likewise
	repeats   int       // the failures of a command's repetitions since then
}

// Client libraries repeat a command whose connection has ended, such as go-redis three times. Those attempts
// fail too, or the controller would see no error.
const (
	maxFailedRepeats = 4
	repeatPeriod     = 2 * time.Second
)

// FailCalls makes a call fail once in each external state, because a lookup that would have found nothing does not
// expose a controller that takes an error for absence. code is an HTTP status, or 0 for other calls.
func (s *Session) FailCalls(call string, code int32, onEffect func()) {
	s.callFailures = append(s.callFailures, &callFailure{call: call, code: code, failed: map[string]bool{}, onEffect: onEffect})
}

// failureOf notes a call in the external state with this digest, and returns the fault that fails it, or nil.
func (s *Session) failureOf(call *protocol.Call, state string) *callFailure {
	if !slices.ContainsFunc(s.usage.calls, func(known *protocol.Call) bool { return known.Text == call.Text }) {
		s.usage.calls = append(s.usage.calls, call)
	}
	for _, f := range s.callFailures {
		if f.call == call.Text && !f.failed[state] && len(f.failed) < maxFailedReads {
			f.failed[state] = true
			f.lastState, f.lastTime, f.repeats = state, s.World.Now(), 0
			f.onEffect()
			s.Note("a failure of " + call.Text)
			return f
		}
	}
	return nil
}

// Reading notes a call of the controller to its application that is not mutating. It returns the response of a fault,
// or nil.
func (s *Session) Reading(x *lockstep.Exchange, to application.Target, state string) *response {
	s.host.Read(CallGroup+"/"+to.Kind, to.Namespace, to.Name+x.URL.Path)
	s.Note(x.Method+" "+to.String()+" "+x.URL.RequestURI(), x.Payload)
	path := PathPattern(x.URL.EscapedPath())
	f := s.failureOf(&protocol.Call{Text: fmt.Sprint(x.Method, " ", PathPattern(to.String()), " ", path)}, state)
	if f == nil {
		return nil
	}
	return textResponse(int(f.code), http.StatusText(int(f.code)))
}

// FailsStatement notes the controller's SQL statement, which has no values, and reports whether a fault fails it.
func (s *Session) FailsStatement(statement string, isWrite bool, state string) bool {
	return s.failureOf(&protocol.Call{Text: "SQL " + statement, IsWrite: isWrite}, state) != nil
}

// Command is a message of the controller in a protocol that the sandbox does not speak.
type Command struct {
	Label string // that of a podnet.Command
	To    string // names the receiver
	// ShowsEffect means that NoteEffect follows if the command changes something. Otherwise most commands count
	// as writes.
	ShowsEffect bool
}

func (c Command) text() string { return fmt.Sprint("send ", c.Label, " to ", PathPattern(c.To)) }

// NoteEffect makes a command count as a write, which gets its fault earlier in a campaign.
func (s *Session) NoteEffect(c Command) {
	for _, call := range s.usage.calls {
		call.IsWrite = call.IsWrite || call.Text == c.text()
	}
}

// LosesCommand notes a command in the external state with this digest, and reports whether a fault loses it.
func (s *Session) LosesCommand(c Command, state string) bool {
	if c.Label == "" {
		return false
	}
	isRead := c.ShowsEffect || strings.HasPrefix(c.Label, "GET ") || strings.HasPrefix(c.Label, "HEAD ")
	call := &protocol.Call{Text: c.text(), IsWrite: !isRead}
	state = c.To + " " + state
	for _, f := range s.callFailures {
		isRepeat := f.call == call.Text && f.lastState == state && s.World.Now().Sub(f.lastTime) < repeatPeriod
		if isRepeat && f.repeats < maxFailedRepeats {
			f.repeats++
			s.Note("a failure of " + call.Text)
			return true
		}
	}
	return s.failureOf(call, state) != nil
}

// Calls returns the value of Ended.calls.
func (s *Session) Calls() []*protocol.Call { return s.usage.calls }

// LoseCommitResponse withholds the response to the SQL commit that is being recorded.
func (s *Session) LoseCommitResponse() { s.losesCommitResponse = true }

// LosesCommitResponse reports whether LoseCommitResponse was called since its last call.
func (s *Session) LosesCommitResponse() bool {
	loses := s.losesCommitResponse
	s.losesCommitResponse = false
	return loses
}
