package idle

import "sync/atomic"

// Requests counts the controller's API requests in flight. A request can wait for a real timer in
// the API server, in which case no thread is running. It is safe for concurrent use.
type Requests struct {
	inFlight atomic.Int64
	started  atomic.Bool
}

// NewRequests returns a counter for a process that is about to start.
func NewRequests() *Requests { return &Requests{} }

// Begin records the start of a request and returns a function that records its end.
func (c *Requests) Begin() (end func()) {
	c.inFlight.Add(1)
	c.MarkStarted()
	return func() { c.inFlight.Add(-1) }
}

// AddInFlight adjusts the number of requests in flight, to exclude one that is deliberately held.
func (c *Requests) AddInFlight(delta int64) { c.inFlight.Add(delta) }

// MarkStarted records that a request has arrived.
func (c *Requests) MarkStarted() { c.started.Store(true) }

// Started reports whether any request has arrived.
func (c *Requests) Started() bool { return c.started.Load() }

func (c *Requests) pending() bool { return c != nil && c.inFlight.Load() > 0 }
