package proxy

import (
	"fmt"
	"net/http"
	"slices"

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
}

// FailCalls makes a call fail once in each external state, because a lookup that would have found nothing does not
// expose a controller that takes an error for absence. code is an HTTP status, or 0 for SQL.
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
