package main

import (
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// calls tells what the controller has asked lately, apart from its watches.
type calls struct {
	underway atomic.Int64

	mu     sync.Mutex
	news   time.Time       // when it last asked something that it had not asked since the world changed
	before time.Time       // all is not quiet before this
	known  map[string]bool // what was read since
	first  bool            // whether it has asked anything at all
	again  bool            // whether it has read the same twice although nothing had changed
}

// patience is how long a process may take until its first request. Many do other things first, and some are scripts that sleep.
const patience = 5 * time.Second

func newCalls() *calls {
	now := time.Now()
	return &calls{news: now, before: now.Add(patience), known: map[string]bool{}}
}

// begin notes a request; what it returns notes its end. A loop that reads the same again and again, to see whether something
// has changed, is no news: otherwise it would never be quiet, and the cluster would never change it.
func (c *calls) begin(r *http.Request) (end func()) {
	c.underway.Add(1)
	c.greeted()
	what := r.Method + " " + r.URL.String()
	c.mu.Lock()
	defer c.mu.Unlock()
	isNews := r.Method != http.MethodGet || !c.known[what]
	c.again = c.again || !isNews
	c.known[what] = true
	if isNews {
		c.news = time.Now()
	}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if isNews {
			c.news = time.Now()
		}
		c.underway.Add(-1)
	}
}

// polls tells whether the controller looks by itself whether something has changed.
func (c *calls) polls() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.again
}

// changed: the world is another one, so that reading it again is news.
func (c *calls) changed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.news, c.known = time.Now(), map[string]bool{}
}

func (c *calls) greeted() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.first {
		c.first, c.before = true, time.Time{}
	}
}

// wait keeps all from being quiet for a while.
func (c *calls) wait(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if until := time.Now().Add(d); until.After(c.before) {
		c.before = until
	}
}

// resume ends the wait: what was waited for has come, and only what it brings is still to be seen.
func (c *calls) resume(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.before = time.Now().Add(d)
}

// since returns for how long there was no news, and whether it may be quiet already.
func (c *calls) since() (calm time.Duration, may bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	return now.Sub(c.news), now.After(c.before) && c.underway.Load() == 0
}
