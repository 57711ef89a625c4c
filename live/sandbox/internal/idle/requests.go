package idle

import (
	"net/http"
	"sync"
	"sync/atomic"
)

// Requests counts the controller's API requests in flight. A request can wait for a real timer in
// the API server, in which case no thread is running. It is safe for concurrent use.
type Requests struct {
	inFlight atomic.Int64
	started  atomic.Bool

	mu      sync.Mutex
	reads   map[string]bool // URLs read since the last state change
	polling bool
}

// NewRequests returns a counter for a process that is about to start.
func NewRequests() *Requests { return &Requests{reads: map[string]bool{}} }

// Begin records the start of a request and returns a function that records its end.
func (c *Requests) Begin(r *http.Request) (end func()) {
	c.inFlight.Add(1)
	c.MarkStarted()
	if r.Method == http.MethodGet {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.polling = c.polling || c.reads[r.URL.String()]
		c.reads[r.URL.String()] = true
	}
	return func() { c.inFlight.Add(-1) }
}

// AddInFlight adjusts the number of requests in flight, to exclude one that is deliberately held.
func (c *Requests) AddInFlight(delta int64) { c.inFlight.Add(delta) }

// IsPolling reports whether the controller has repeated a read without a state change.
func (c *Requests) IsPolling() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.polling
}

// StateChanged records a write.
func (c *Requests) StateChanged() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.reads)
}

// MarkStarted records that a request has arrived.
func (c *Requests) MarkStarted() { c.started.Store(true) }

// Started reports whether any request has arrived.
func (c *Requests) Started() bool { return c.started.Load() }

func (c *Requests) pending() bool { return c != nil && c.inFlight.Load() > 0 }
