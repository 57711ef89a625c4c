package upstream

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
)

// Watch yields the events of a watch, in JSON. The server's own watches deliver them at some later
// real time, so a Watch follows the storage's history instead. It gets each version of an object from
// the server, with a list at that revision, which applies the same conversion, defaults and selectors.
type Watch struct {
	Resource        schema.GroupVersionResource
	GroupKind       string
	Namespace, Name string // empty for all
	Query           url.Values
	Accept          string

	client *Client
	next   int // the index of the next change in the history
}

// List is a list in JSON. Each item has its kind and apiVersion.
type List struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        metav1.ListMeta
	Items           []json.RawMessage
}

// List returns the objects that w selects at a revision, or the server's error.
func (c *Client) List(w *Watch, revision int64) (*List, *Response) {
	return parseList(c.Do(w.listRequest(w.Namespace, w.Name, revision)))
}

func (w *Watch) mediaType() string {
	if strings.Contains(w.Accept, "as=PartialObjectMetadata") {
		return "application/json;g=meta.k8s.io;v=v1;as=PartialObjectMetadataList"
	}
	return "application/json"
}

// listRequest applies the watch's selectors at a revision. The namespace and name may be empty.
func (w *Watch) listRequest(namespace, name string, revision int64) *Request {
	query := url.Values{"resourceVersion": {fmt.Sprint(revision)}, "resourceVersionMatch": {"Exact"}}
	var fields []string
	if given := w.Query.Get("fieldSelector"); given != "" {
		fields = append(fields, given)
	}
	if name != "" {
		fields = append(fields, "metadata.name="+name)
	}
	query.Set("fieldSelector", strings.Join(fields, ","))
	query.Set("labelSelector", w.Query.Get("labelSelector"))
	uri := apiserver.PathOf(w.Resource, namespace, "", "") + "?" + query.Encode()
	return &Request{Method: http.MethodGet, URI: uri, Header: http.Header{"Accept": {w.mediaType()}}}
}

// parseList returns the list in a response, or the response if it is an error.
func parseList(response *Response) (*List, *Response) {
	list := &List{}
	if response.Code != http.StatusOK || json.Unmarshal(response.Body, list) != nil {
		return nil, response
	}
	list.Kind = strings.TrimSuffix(list.Kind, "List")
	for i, item := range list.Items {
		if bytes.HasPrefix(item, []byte(`{"metadata":`)) { // the items of built-in kinds have no type
			list.Items[i] = fmt.Appendf(nil, `{"kind":%q,"apiVersion":%q,%s`, list.Kind, list.APIVersion, item[1:])
		}
	}
	return list, nil
}

// Follow makes w yield the changes after a revision. It returns false if those are not known.
func (c *Client) Follow(w *Watch, revision int64) bool {
	changes, oldest := c.History()
	w.client = c
	w.next = len(changes)
	for w.next > 0 && changes[w.next-1].Revision > revision {
		w.next--
	}
	// A client may watch an object from its own resourceVersion.
	o := c.state.find(w.GroupKind, w.Namespace, w.Name)
	isOwnVersion := o != nil && o.entry.ModRevision == revision
	return revision >= oldest || isOwnVersion
}

// Pending reports whether a change may yield an event.
func (w *Watch) Pending() bool {
	changes, _ := w.client.History()
	for w.next < len(changes) && !w.covers(changes[w.next].Subject()) {
		w.next++
	}
	return w.next < len(changes)
}

// covers reports whether an object is in the watch's scope, whatever its selectors are.
func (w *Watch) covers(o *Object) bool {
	isInNamespace := w.Namespace == "" || w.Namespace == o.Namespace
	hasName := w.Name == "" || w.Name == o.Name
	return o.GroupKind == w.GroupKind && isInNamespace && hasName
}

// Event returns a line of a watch's response.
func Event(kind string, object []byte) []byte {
	return fmt.Appendf(nil, `{"type":%q,"object":%s}`+"\n", kind, bytes.TrimSpace(object))
}

// Next consumes the pending change, and returns its event, or nil if the selectors exclude it. After an
// error, the watch must end.
func (w *Watch) Next() (event []byte, revision int64, isError bool) {
	changes, _ := w.client.History()
	change := changes[w.next]
	w.next++
	event, isError = w.eventOf(change)
	return event, change.Revision, isError
}

func (w *Watch) eventOf(change Change) (event []byte, isError bool) {
	hasSelector := w.Query.Get("labelSelector")+w.Query.Get("fieldSelector") != ""
	after, failure := w.versionOf(change.After, change.Revision)
	var before []byte
	if failure == nil && (after == nil || hasSelector) {
		before, failure = w.versionOf(change.Before, change.Revision-1)
	}
	wasVisible := before != nil || (!hasSelector && change.Before != nil)
	switch {
	case failure != nil:
		return Event("ERROR", failure.Body), true
	case after != nil && wasVisible:
		return Event("MODIFIED", after), false
	case after != nil:
		return Event("ADDED", after), false
	case before != nil:
		version := func(revision int64) []byte {
			return []byte(`"resourceVersion":"` + strconv.FormatInt(revision, 10) + `"`)
		}
		return Event("DELETED", bytes.Replace(before, version(change.Before.entry.ModRevision), version(change.Revision), 1)), false
	}
	return nil, false
}

// versionOf returns an object, which is current at the revision, as the watch shows it. It returns
// nil if o is nil or not selected.
func (w *Watch) versionOf(o *Object, revision int64) ([]byte, *Response) {
	if o == nil {
		return nil, nil
	}
	c := w.client
	selectors := maps.Clone(w.Query)
	maps.DeleteFunc(selectors, func(name string, _ []string) bool { return !strings.HasSuffix(name, "Selector") })
	key := digestOf(nil, o.digest, w.Resource, w.mediaType(), selectors.Encode(), c.state.definitions)
	if known, isKnown := c.memo.results[key]; isKnown {
		if c.audit.isDue() {
			c.auditVersion(w.listRequest(o.Namespace, o.Name, revision), known.response.Body)
		}
		return known.response.Body, nil
	}
	calls := c.webhookCalls
	list, failure := parseList(c.Do(w.listRequest(o.Namespace, o.Name, revision)))
	if failure != nil {
		return nil, failure
	}
	if c.webhookCalls == calls {
		c.remember(memoKeys{narrow: key}, result{response: &Response{Body: list.first()}})
	}
	return list.first(), nil
}

// first returns nil for an empty list.
func (l *List) first() []byte {
	if len(l.Items) == 0 {
		return nil
	}
	return l.Items[0]
}
