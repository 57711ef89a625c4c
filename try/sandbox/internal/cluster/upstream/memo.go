package upstream

import (
	"bytes"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/storage"
)

// memoBytesMax bounds the results that are kept from earlier runs.
const memoBytesMax = 128 << 20

// memo holds earlier results. Each key covers all that its result depends on, so a run gets the same
// responses whichever runs its sandbox has executed before.
type memo struct {
	results map[digest]result
	bytes   int
	runs    int
}

// result is all that a request causes.
type result struct {
	response *Response
	writes   []storage.Change
}

// memoKeys identifies a request in the current state. A zero key is not used.
type memoKeys struct {
	// exact covers the whole history, the time and the seed. A run repeats the requests of the reference
	// run up to its fault, and finds all of them under this key.
	exact digest
	// narrow is for a request that changes nothing, such as those of a controller that polls. It covers
	// only the request's subject.
	narrow digest
}

func (m *memo) begin() {
	m.runs++
	if m.results == nil || m.bytes > memoBytesMax {
		m.results, m.bytes = map[digest]result{}, 0
	}
}

func (c *Client) keysOf(q *Request) memoKeys {
	if !c.World.Virtual() || strings.Contains(q.URI, "/token") { // tokens are random
		return memoKeys{}
	}
	values := []any{q.Method, q.URI, q.User}
	for _, name := range slices.Sorted(maps.Keys(q.Header)) {
		if forwards(name) {
			values = append(values, name, q.Header[name])
		}
	}
	asked := digestOf(q.Body, values...)
	second := c.World.Now().Unix() // the server stores no finer times
	return memoKeys{
		exact:  digestOf(nil, asked, c.state.all, c.Server.Storage.Revision(), c.state.oldest, second, c.seed),
		narrow: c.narrowKey(q, asked),
	}
}

// narrowKey returns the zero key for a request that may depend on more than its subject. asked is the
// digest of the request.
func (c *Client) narrowKey(q *Request, asked digest) digest {
	s := &c.state
	if isDiscovery(q.URI) {
		return digestOf(nil, asked, s.admission)
	}
	isRead := q.Method == http.MethodGet
	mayUseAnyObject := !isRead && s.policies > 0 // as the parameter of a policy
	hasAges := strings.Contains(q.Header.Get("Accept"), "as=Table")
	mayShowTime := hasAges || (!isRead && q.mayBeDryRun())
	isStoredAsAnotherKind := q.Subject == "events.k8s.io/Event" // as a core Event
	if q.Subject == "" || isStoredAsAnotherKind || mayUseAnyObject || mayShowTime {
		return digest{}
	}
	if q.isList() { // it also reports the revision at which it was first made
		return digestOf(nil, asked, s.admission, s.changed[q.Subject], c.memo.runs)
	}
	if subject := s.subjectOf(q); subject != nil {
		// A write that sets a time has no effect now, but may have one in the next second.
		now := c.World.Now().UTC().Format(time.RFC3339)
		if !isRead && bytes.Contains(subject.entry.Value, []byte(now)) {
			return digest{}
		}
		return digestOf(nil, asked, s.admission, subject.digest)
	}
	isReview := q.Name == "/"
	if isRead || isReview || q.Method == http.MethodDelete {
		return digestOf(nil, asked, s.admission)
	}
	return digest{}
}

// isList reports whether a request has a Subject but names no object.
func (q *Request) isList() bool { return q.Subject != "" && q.Name == "" }

func (q *Request) mayBeDryRun() bool {
	return strings.Contains(q.URI, "dryRun") || bytes.Contains(q.Body, []byte("dryRun"))
}

// recall returns an earlier response and repeats its writes, or returns nil.
func (c *Client) recall(q *Request, keys memoKeys) *Response {
	known, isKnown := c.memo.results[keys.narrow]
	if !isKnown {
		known, isKnown = c.memo.results[keys.exact]
		if !isKnown {
			return nil
		}
		c.remember(memoKeys{narrow: keys.narrow}, known)
	}
	if c.audit.isDue() && c.isReproducible(q.URI) {
		c.audit.check(q, known, c.executeAlone(q)) // the server makes the writes
		return known.response
	}
	for _, one := range known.writes {
		c.Server.Storage.Write(string(one.Event.Kv.Key), one.Event.Kv.Value)
	}
	c.syncAfter(known.writes)
	return known.response
}

// mustReachServer reports whether the server reacts to a write with others, or keeps track of it.
func mustReachServer(write storage.Change) bool {
	resource := apiserver.ResourceOfKey(string(write.Event.Kv.Key))
	return resource == "apiextensions.k8s.io" || resource == "resourcequotas"
}

func (c *Client) remember(keys memoKeys, r result) {
	if slices.ContainsFunc(r.writes, mustReachServer) {
		return
	}
	// A request may be invalid because of other objects, such as a Service that has its port.
	if len(r.writes) > 0 || r.response.Code == http.StatusUnprocessableEntity {
		keys.narrow = digest{}
	}
	for _, key := range []digest{keys.exact, keys.narrow} {
		if key != (digest{}) {
			c.memo.results[key] = r
			c.memo.bytes += (1 + len(r.writes)) * len(r.response.Body)
		}
	}
}
