package idle

import (
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// Requests tracks the controller's API requests, except watches. It is safe for concurrent use.
type Requests struct {
	inFlight atomic.Int64

	mu           sync.Mutex
	lastActivity time.Time       // the last state change, write or new read
	notBefore    time.Time       // the controller is not idle before this time
	known        map[string]bool // requests seen since the last state change
	started      bool            // whether any request has arrived
	polling      bool            // whether a read was repeated without a state change
}

// StartupGrace is how long a process may take to send its first request before it counts as idle.
const StartupGrace = 5 * time.Second

// NewRequests returns a tracker for a process that is about to start.
func NewRequests() *Requests {
	now := time.Now()
	return &Requests{lastActivity: now, notBefore: now.Add(StartupGrace), known: map[string]bool{}}
}

// Begin records the start of a request and returns a function that records its end. Repeated reads
// do not count as activity; otherwise a polling controller would never be idle.
func (c *Requests) Begin(r *http.Request) (end func()) {
	c.inFlight.Add(1)
	c.MarkStarted()
	what := r.Method + " " + r.URL.String()
	c.mu.Lock()
	defer c.mu.Unlock()
	isActivity := r.Method != http.MethodGet || !c.known[what]
	c.polling = c.polling || !isActivity
	c.known[what] = true
	if isActivity {
		c.lastActivity = time.Now()
	}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if isActivity {
			c.lastActivity = time.Now()
		}
		c.inFlight.Add(-1)
	}
}

// AddInFlight adjusts the number of requests in flight, to exclude one that is deliberately held.
func (c *Requests) AddInFlight(delta int64) { c.inFlight.Add(delta) }

// IsPolling reports whether the controller has repeated a read without a state change.
func (c *Requests) IsPolling() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.polling
}

// StateChanged records a write, after which every read counts as activity again.
func (c *Requests) StateChanged() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastActivity, c.known = time.Now(), map[string]bool{}
}

// MarkStarted ends the startup grace period.
func (c *Requests) MarkStarted() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.started {
		c.started, c.notBefore = true, time.Time{}
	}
}

// Postpone prevents the controller from counting as idle for at least d.
func (c *Requests) Postpone(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if until := time.Now().Add(d); until.After(c.notBefore) {
		c.notBefore = until
	}
}

// Resume replaces any earlier postponement by one of length d.
func (c *Requests) Resume(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.notBefore = time.Now().Add(d)
}

// since returns the time since the last activity, and whether nothing is in flight or postponed.
func (c *Requests) since() (inactive time.Duration, mayBeIdle bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	return now.Sub(c.lastActivity), now.After(c.notBefore) && c.inFlight.Load() == 0
}
