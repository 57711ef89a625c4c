package manual

import (
	"slices"

	"stopgap.dev/sandbox/internal/protocol"
)

// queue holds the requests that wait for the client's response, oldest first.
type queue struct {
	lastID  uint64
	waiting []*heldRequest
}

type heldRequest struct {
	request  *protocol.HttpMessage
	response *protocol.HttpMessage // nil while it waits
}

// add gives a request an ID that no other has had, and holds it.
func (q *queue) add(request *protocol.HttpMessage) *heldRequest {
	q.lastID++
	request.Id = q.lastID
	one := &heldRequest{request: request}
	q.waiting = append(q.waiting, one)
	return one
}

// take removes a request. It returns nil if none has that ID.
func (q *queue) take(id uint64) *heldRequest {
	i := slices.IndexFunc(q.waiting, func(one *heldRequest) bool { return one.request.Id == id })
	if i < 0 {
		return nil
	}
	one := q.waiting[i]
	q.waiting = slices.Delete(q.waiting, i, i+1)
	return one
}

func (q *queue) respond(response *protocol.HttpMessage) error {
	one := q.take(response.Id)
	if one == nil {
		return protocol.InputErrorf("request %d is not held", response.Id)
	}
	one.response = response
	return nil
}

func (q *queue) requests() (all []*protocol.HttpMessage) {
	for _, one := range q.waiting {
		all = append(all, one.request)
	}
	return all
}
