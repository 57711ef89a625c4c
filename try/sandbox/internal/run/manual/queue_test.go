package manual

import (
	"testing"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/testing/fake"
)

func TestAHeldRequestGetsOneResponseAndItsIDIsNotReused(t *testing.T) {
	var q queue
	first, second := q.add(&protocol.HttpMessage{}), q.add(&protocol.HttpMessage{})
	response := &protocol.HttpMessage{Id: second.request.Id}
	fake.Check(t, q.respond(response))
	third := q.add(&protocol.HttpMessage{})
	fake.CheckInputError(t, q.respond(response), "request 2 is not held")
	if held := q.requests(); len(held) != 2 || held[0] != first.request || held[1] != third.request {
		t.Errorf("held requests: got %v, want %v and %v", held, first.request, third.request)
	}
	if first.response != nil {
		t.Errorf("response to the first request: got %v, want none", first.response)
	}
	if second.response != response {
		t.Errorf("response to the second request: got %v, want %v", second.response, response)
	}
}
