package upstream

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/storage"
)

// A key of the memo that omits something would give the controller a wrong response, and could hide a bug.
// So the server also gets a sample of the requests whose results are remembered. The caller still receives
// the remembered response, and no program has a turn meanwhile, so the sample does not affect a run.

// auditPeriod is the number of remembered results of which one is checked.
const auditPeriod = 64

// The ways in which a remembered result can be wrong.
var (
	errWrongStatus = errors.New("the status differs")
	errWrongWrites = errors.New("the stored changes differ")
	errWrongBody   = errors.New("the body differs")
)

// audit selects the remembered results to check, and keeps the first mismatch.
type audit struct {
	period  int
	recalls int
	err     error
}

// Err returns an error, from then on, if a remembered result has differed from the server's.
func (c *Client) Err() error { return c.audit.err }

// isDue counts the use of a remembered result, and reports whether to check it.
func (a *audit) isDue() bool {
	a.recalls++
	return a.recalls%a.period == 0
}

func (a *audit) check(q *Request, remembered, actual result) {
	a.report(q, cmp.Or(
		validateStatus(remembered, actual),
		validateWrites(remembered.writes, actual.writes),
		validateBody(q, remembered, actual),
	))
}

func (a *audit) report(q *Request, err error) {
	if err != nil && a.err == nil {
		a.err = fmt.Errorf("the remembered result of %s %s is not the API server's: %w", q.Method, q.URI, err)
	}
}

// executeAlone is execute without turns for the programs. A remembered request calls no webhook.
func (c *Client) executeAlone(q *Request) result {
	return c.execute(q, func(one *call) *Response { return c.roundTrip(one.Request) })
}

// auditVersion checks the remembered version of an object in a watch, which is the only item of a list.
func (c *Client) auditVersion(q *Request, remembered []byte) {
	list, failure := parseList(c.executeAlone(q).response)
	if failure != nil {
		c.audit.report(q, fmt.Errorf("%w: the server has %d, %s", errWrongStatus, failure.Code, apiserver.ErrorMessage(failure.Body)))
		return
	}
	c.audit.report(q, validateEqual(errWrongBody, remembered, list.first()))
}

// isReproducible reports whether the server's own response depends only on the request and the state. That
// is not so for what it maintains in the background: its internal entries, OpenAPI and metrics.
func (c *Client) isReproducible(uri string) bool {
	path, _, _ := strings.Cut(uri, "?")
	if isDiscovery(path) {
		return true
	}
	if !strings.HasPrefix(path, "/api/") && !strings.HasPrefix(path, "/apis/") {
		return false
	}
	segments := strings.Split(path, "/")
	contents, _ := c.Server.Storage.Contents()
	for key, entry := range contents {
		if slices.Contains(segments, apiserver.ResourceOfKey(key)) && apiserver.IsInternal(entry) {
			return false
		}
	}
	return true
}

func validateStatus(remembered, actual result) error {
	if remembered.response.Code == actual.response.Code {
		return nil
	}
	return fmt.Errorf("%w: it is %d, and the server has %d", errWrongStatus, remembered.response.Code, actual.response.Code)
}

func validateWrites(remembered, actual []storage.Change) error {
	text := func(writes []storage.Change) (text []byte) {
		for _, one := range writes {
			text = fmt.Appendf(text, "%s=%s\n", one.Event.Kv.Key, one.Event.Kv.Value)
		}
		return text
	}
	return validateEqual(errWrongWrites, text(remembered), text(actual))
}

// validateBody compares the parts of a body that two responses of the server itself have in common.
func validateBody(q *Request, remembered, actual result) error {
	want, got := remembered.response.Body, actual.response.Body
	isCreatedButNotStored := remembered.response.Code == http.StatusCreated && len(remembered.writes) == 0
	isDryRun := q.Method != http.MethodGet && q.mayBeDryRun()
	switch {
	case remembered.response.Code >= http.StatusBadRequest: // a message may list its causes in any order
		return nil
	case isCreatedButNotStored || isDryRun: // random values are replaced only on their way to the storage
		want, got = reviewDecision(want), reviewDecision(got)
	case q.isList(): // it may have an earlier revision, at which it had the same items
		want, got = withoutListMeta(want), withoutListMeta(got)
	}
	return validateEqual(errWrongBody, want, got)
}

// validateEqual returns kind with the text around the first difference, if there is one.
func validateEqual(kind error, remembered, actual []byte) error {
	if bytes.Equal(remembered, actual) {
		return nil
	}
	at := 0
	for at < min(len(remembered), len(actual)) && remembered[at] == actual[at] {
		at++
	}
	from := max(0, at-40)
	return fmt.Errorf("%w: it has %.100q where the server has %.100q", kind, remembered[from:], actual[from:])
}

// reviewDecision returns status.allowed of an access review in JSON or protobuf. It is false for other kinds.
func reviewDecision(body []byte) []byte {
	var review struct{ Status struct{ Allowed bool } }
	if decoded, _, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, nil); err == nil {
		text, _ := json.Marshal(decoded)
		json.Unmarshal(text, &review)
	}
	return fmt.Append(nil, "allowed: ", review.Status.Allowed)
}

// withoutListMeta returns the type and the items of a list in JSON or protobuf. For any other encoding it
// returns nil, since the revision cannot be told from the items.
func withoutListMeta(body []byte) []byte {
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) == nil {
		delete(fields, "metadata")
		text, _ := json.Marshal(fields)
		return text
	}
	// See: https://kubernetes.io/docs/reference/using-api/api-concepts/#protobuf-encoding
	const magic, metadataField = "k8s\x00", 1
	var envelope runtime.Unknown
	encoded, isProtobuf := bytes.CutPrefix(body, []byte(magic))
	if !isProtobuf || envelope.Unmarshal(encoded) != nil {
		return nil
	}
	field, _, length := protowire.ConsumeField(envelope.Raw)
	if length < 0 || field != metadataField {
		return body
	}
	return append([]byte(envelope.APIVersion+" "+envelope.Kind), envelope.Raw[length:]...)
}
