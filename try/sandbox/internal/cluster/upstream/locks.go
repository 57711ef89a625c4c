package upstream

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/observe/election"
)

// DoLock is like Do for a request to a leader election lock, which must have Subject and Name. Most
// requests of an idle controller read or renew its lock. Once the server has accepted one of each,
// they are served from the storage. Watches and other clients see the renewals as usual.
func (c *Client) DoLock(q *Request) *Response {
	c.state.update()
	key := q.Method + " " + q.URI + " " + q.User + " " + string(c.state.admission[:])
	if stored := c.state.subjectOf(q); stored != nil && c.renewed[key] {
		if response := c.serveLock(q, stored); response != nil {
			return response
		}
	}
	calls := c.webhookCalls
	response := c.Do(q)
	if response.Code == http.StatusOK {
		isReadOrUpdate := q.Method == http.MethodGet || q.Method == http.MethodPut
		c.renewed[key] = isReadOrUpdate && c.webhookCalls == calls
	}
	return response
}

// serveLock returns nil unless the request is a read, or a renewal that has no conflict.
func (c *Client) serveLock(q *Request, stored *Object) *Response {
	decoder := scheme.Codecs.UniversalDeserializer()
	lock, kind, err := decoder.Decode(stored.entry.Value, nil, nil)
	if err != nil {
		return nil
	}
	revision := stored.entry.ModRevision
	if q.Method == http.MethodPut {
		before := lock.(metav1.Object)
		if lock, _, err = decoder.Decode(q.Body, kind, nil); err != nil {
			return nil
		}
		after, ok := lock.(metav1.Object)
		isCurrent := ok && after.GetResourceVersion() == strconv.FormatInt(revision, 10) && after.GetUID() == before.GetUID()
		if !isCurrent || before.GetDeletionTimestamp() != nil {
			return nil
		}
		lock.GetObjectKind().SetGroupVersionKind(*kind)
		after.SetResourceVersion("")
		after.SetCreationTimestamp(before.GetCreationTimestamp())
		after.SetManagedFields(before.GetManagedFields())
		value, err := json.Marshal(lock)
		value = append(value, '\n')
		if err != nil || !isRenewal(stored.entry.Value, value) {
			return nil
		}
		if !bytes.Equal(value, stored.entry.Value) {
			revision = c.Server.Storage.Write(string(stored.entry.Key), value)
		}
	}
	lock.(metav1.Object).SetResourceVersion(strconv.FormatInt(revision, 10))
	body, _ := json.Marshal(lock)
	return &Response{Code: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}
}

func isRenewal(before, after []byte) bool {
	holder := holderIn(before)
	return holder != "" && holder == holderIn(after)
}

// holderIn returns "" unless text is a lock that is held.
func holderIn(text []byte) string {
	var o unstructured.Unstructured
	o.UnmarshalJSON(text)
	lock, _ := election.Parse(&o)
	return lock.Holder
}
