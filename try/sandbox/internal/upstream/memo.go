package upstream

import (
	"bytes"
	"maps"
	"net/http"
	"slices"
	"strings"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/storage"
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

func (c *Client) keysOf(q *Request) (keys memoKeys) {
	s, values := &c.state, []any{q.Method, q.URI, q.User}
	for _, name := range slices.Sorted(maps.Keys(q.Header)) {
		if forwards(name) {
			values = append(values, name, q.Header[name])
		}
	}
	asked := digestOf(q.Body, values...)
	if !c.World.Virtual() || strings.Contains(q.URI, "/token") { // tokens are random
		return keys
	}
	// The server stores times in whole seconds.
	keys.exact = digestOf(nil, asked, s.all, c.Server.Storage.Revision(), s.oldest, c.World.Now().Unix(), c.seed)
	switch {
	case isDiscovery(q.URI):
		keys.narrow = digestOf(nil, asked, s.admission)
	case q.Subject == "" || q.Method != http.MethodGet && (s.policies > 0 || strings.Contains(q.URI, "dryRun") || bytes.Contains(q.Body, []byte("dryRun"))):
	case q.Name == "": // a list also reports the revision at which it was first made
		keys.narrow = digestOf(nil, asked, s.admission, s.changed[q.Subject], c.memo.runs)
	case s.subjectOf(q) != nil:
		keys.narrow = digestOf(nil, asked, s.admission, s.subjectOf(q).digest)
	case q.Method == http.MethodGet || q.Name == "/" || q.Method == http.MethodDelete:
		keys.narrow = digestOf(nil, asked, s.admission)
	}
	return keys
}

// recall returns an earlier response and repeats its writes, or returns nil.
func (c *Client) recall(keys memoKeys) *Response {
	if known, ok := c.memo.results[keys.narrow]; ok {
		return known.response
	}
	known, ok := c.memo.results[keys.exact]
	if !ok {
		return nil
	}
	for _, one := range known.writes {
		c.Server.Storage.Write(string(one.Event.Kv.Key), one.Event.Kv.Value)
	}
	c.syncAfter(known.writes)
	c.remember(memoKeys{narrow: keys.narrow}, known.response, known.writes)
	return known.response
}

func (c *Client) remember(keys memoKeys, response *Response, writes []storage.Change) {
	// The server must see the writes to which it reacts with others, or that it keeps track of.
	if slices.ContainsFunc(writes, func(one storage.Change) bool {
		resource := apiserver.ResourceOfKey(string(one.Event.Kv.Key))
		return resource == "apiextensions.k8s.io" || resource == "resourcequotas"
	}) {
		return
	}
	// A request may be invalid because of other objects, such as a Service that has its port.
	if len(writes) > 0 || response.Code == http.StatusUnprocessableEntity {
		keys.narrow = digest{}
	}
	for _, key := range []digest{keys.exact, keys.narrow} {
		if key != (digest{}) {
			c.memo.results[key] = result{response, writes}
			c.memo.bytes += (1 + len(writes)) * len(response.Body)
		}
	}
}
