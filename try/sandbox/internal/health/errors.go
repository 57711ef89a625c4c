// Package health collects evidence that a controller did not do its work, in which case equal end
// states would prove nothing. See "Inconclusive results" in docs/try/debugging.md.
package health

import (
	"fmt"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/protocol"
)

const (
	repeats = 3 // occurrences that make an error repeated
	// A working controller may meet an ordinary error in every reconcile. Only a retry loop meets it
	// this often without any change in the cluster.
	ordinaryRepeats = 5
	// A probe for an optional API recurs with every resync. In a retry loop with exponential
	// back-off, ordinaryRepeats of them fall within this time.
	retryWindow    = 3 * time.Second
	lastingRefusal = 59 * time.Second // just below a common retry period
	lineBytesMax   = 600
)

var (
	panicLine    = regexp.MustCompile(`^(panic|fatal error): |Observed a panic|http: panic serving|^thread '.*panicked at|^Exception in thread `)
	errorLine    = regexp.MustCompile(`^E\d{4} |^fail: |(^|[\s\[])(ERR|ERRO|ERROR|SEVERE|CRITICAL)[\s\[\]:]|(?i:(level|levelname|severity)"?[=:] ?"?(error|critical))|"level":50\b|^[\w.]*(Error|Exception): `)
	lowerLevel   = regexp.MustCompile(`^[IW]\d{4} |(^|[\s\[])(DEBUG|INF|INFO|WARN|WARNING)[\s\[\]:]|(?i:(level|levelname|severity)"?[=:] ?"?(debug|info|warn))`)
	ordinaryLine = regexp.MustCompile(`(?i)has been modified|conflict|already ?exists|not ?found`)
	conflictLine = regexp.MustCompile(`(?i)has been modified|conflict`)
	unservedLine = regexp.MustCompile(`no matches for kind|could not find the requested resource`)
	deniedByRBAC = regexp.MustCompile(`cannot \w+ resource`)
	errorField   = regexp.MustCompile(`\b(?:err|error)"?[=:] ?("(?:[^"\\]|\\.)*")`) // as logr, klog, zap and slog write it
	colour       = regexp.MustCompile("\x1b\\[[0-9;]*m")
	varying      = regexp.MustCompile(`[\w-]*\d[\w-]*`) // times and IDs
)

// Errors tracks the errors of one run. It is safe for concurrent use.
type Errors struct {
	mu        sync.Mutex
	lasting   map[string]string   // reasons that hold until their operation succeeds
	refusals  map[string]*refusal // by verb and resource
	rejected  map[string]int      // consecutive rejections, by object
	passing   map[string]*recurrence
	unserved  string        // the last logged error, if it is about an unserved API
	now       time.Duration // since the run started
	hasWorked bool          // the controller has changed the cluster
}

// recurrence is an error whose end is not observable, such as a log line.
type recurrence struct {
	reason    string
	ordinary  bool
	total     int
	probe     bool            // it may be a check for an optional API
	recent    []time.Duration // the distinct times of its occurrences since the last relevant change
	isRetried bool            // see retryWindow
}

func (e *Errors) isStuck(r *recurrence) bool {
	switch {
	case r.probe && e.hasWorked:
		return r.isRetried && len(r.recent) > 0
	case r.ordinary:
		return len(r.recent) >= ordinaryRepeats
	}
	return r.total >= repeats && len(r.recent) > 0
}

// refusal is a request that RBAC or validation has rejected ever since some time.
type refusal struct {
	first, last time.Duration
	message     string
}

// NewErrors returns the tracker for a run.
func NewErrors() *Errors {
	return &Errors{lasting: map[string]string{}, refusals: map[string]*refusal{}, rejected: map[string]int{}, passing: map[string]*recurrence{}}
}

func (e *Errors) keep(key, reason string) { e.lasting[key] = reason }

// Responded records the API server's own response to a request such as "update configmaps".
func (e *Errors) Responded(request string, code int, body []byte) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if code < http.StatusBadRequest {
		delete(e.refusals, request)
	} else if code == http.StatusUnprocessableEntity || code == http.StatusForbidden && deniedByRBAC.Match(body) {
		if e.refusals[request] == nil {
			e.refusals[request] = &refusal{first: e.now, message: apiserver.ErrorMessage(body)}
		}
		e.refusals[request].last = e.now
	}
}

func (e *Errors) count(key string, seen recurrence) {
	if e.passing[key] == nil {
		e.passing[key] = &seen
	}
	r := e.passing[key]
	if r.total++; !slices.Contains(r.recent, e.now) {
		r.recent = append(r.recent, e.now)
	}
	if first := len(r.recent) - ordinaryRepeats; first >= 0 && e.now-r.recent[first] < retryWindow {
		r.isRetried = true
	}
}

// Logged examines one line of the controller's output, and reports whether it is an error other
// than a conflict.
func (e *Errors) Logged(line string) bool {
	line = colour.ReplaceAllString(line, "")
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case panicLine.MatchString(line):
		e.keep("panic "+varying.ReplaceAllString(line, ""), "the controller panicked: "+line)
	case strings.Contains(line, "if kind is a CRD, it should be installed"): // a watch of controller-runtime
		e.keep("watch", unservedReason(line))
	case isError(line):
		if e.unserved = ""; unservedLine.MatchString(line) {
			e.unserved = line
		}
		e.count(varying.ReplaceAllString(line, ""), recurrence{
			reason: "the controller keeps logging an error: " + causeFirst(line), ordinary: e.unserved != "" || ordinaryLine.MatchString(line), probe: e.unserved != "",
		})
	default:
		return false
	}
	return !conflictLine.MatchString(line)
}

// isError reports whether the first log level in a line is an error. Later ones are in the message.
func isError(line string) bool {
	at := errorLine.FindStringIndex(line)
	return at != nil && !lowerLevel.MatchString(line[:at[1]])
}

// causeFirst puts the error of a structured log line before the line, where it usually comes last.
func causeFirst(line string) string {
	if field := errorField.FindStringSubmatch(line); field != nil {
		if cause, err := strconv.Unquote(field[1]); err == nil && cause != "" {
			return cause + "; the line is: " + line
		}
	}
	return line
}

func unservedReason(what string) string {
	return "the controller needs an API that is not served (add it with --crds): " + what
}

// Access is a list, watch or write request.
type Access struct {
	Resource schema.GroupVersionResource
	Served   bool
	Needed   bool // false if the request may be a probe for an optional API
}

// Accessed records whether a resource that the controller asked for is served.
func (e *Errors) Accessed(a Access) {
	e.mu.Lock()
	defer e.mu.Unlock()
	key := a.Resource.GroupResource().String() // falling back to another version is fine
	reason := unservedReason(a.Resource.Resource + " of " + a.Resource.GroupVersion().String())
	switch {
	case a.Served:
		delete(e.lasting, key)
		delete(e.passing, key)
	case a.Needed:
		e.keep(key, reason)
	default:
		e.count(key, recurrence{reason: reason, ordinary: true, probe: true})
	}
}

// Wrote records a write by anyone, and whether it made a relevant change.
func (e *Errors) Wrote(w *protocol.WriteRecord, changed bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	isOwn := w.By == protocol.WriteRecord_CONTROLLER
	if changed {
		e.hasWorked = e.hasWorked || isOwn
		for key, r := range e.passing {
			if w.By == protocol.WriteRecord_USER && w.Verb == "delete" && e.isStuck(r) {
				e.keep(key, r.reason) // deleting the object ends the error without resolving it
			}
			r.recent = nil
		}
	}
	if blocked := e.lasting["cluster"]; blocked != "" && w.By == protocol.WriteRecord_USER && w.Verb == "delete" {
		e.keep("cluster, before a deletion", blocked)
	}
	if isOwn {
		e.countRejection(w)
	}
}

func (e *Errors) countRejection(w *protocol.WriteRecord) {
	name := w.Name
	if w.GenerateName != "" && w.Verb == "create" {
		name = w.GenerateName + "*"
	}
	object := w.Kind + " " + path.Join(w.Namespace, name, w.Subresource)
	creates := w.Verb == "create" && w.Subresource == ""
	switch {
	case w.Code == 0, w.Code == http.StatusConflict, w.Code == http.StatusTooManyRequests, w.Code == http.StatusNotFound && !creates:
	case w.Code < http.StatusBadRequest:
		delete(e.rejected, object)
		delete(e.lasting, object)
		if w.Kind == "CustomResourceDefinition" { // the controller installs its own
			delete(e.lasting, "watch")
		}
	default:
		if e.rejected[object]++; e.rejected[object] >= repeats || creates && w.Kind == "Pod" {
			e.keep(object, fmt.Sprintf("the controller cannot %s %s: %s", w.Verb, object, w.Message))
		}
	}
}

// SetClusterError records why the built-in controllers cannot proceed, or "" if they can.
func (e *Errors) SetClusterError(reason string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if delete(e.lasting, "cluster"); reason != "" {
		e.keep("cluster", reason)
	}
}

// Failed records that the controller exited or timed out, so its last error was not a mere probe.
func (e *Errors) Failed() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.unserved != "" {
		e.keep("watch", unservedReason(e.unserved))
	}
}

// Advance records a clock jump.
func (e *Errors) Advance(d time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.now += d
}

// Repeated records a periodic change. It explains a conflict, but resolves no other error.
func (e *Errors) Repeated() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, r := range e.passing {
		if r.ordinary && conflictLine.MatchString(r.reason) {
			r.recent = nil
		}
	}
}

// Problems returns the unresolved errors, sorted.
func (e *Errors) Problems() (all []*protocol.Problem) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, reason := range e.lasting {
		all = append(all, &protocol.Problem{Text: oneLine(reason)})
	}
	for _, r := range e.passing {
		if e.isStuck(r) {
			all = append(all, &protocol.Problem{Text: oneLine(r.reason)})
		}
	}
	for request, r := range e.refusals {
		if r.last-r.first >= lastingRefusal {
			all = append(all, &protocol.Problem{Kind: protocol.Problem_REJECTION, Subject: request, Text: oneLine(r.message)})
		}
	}
	return sorted(all)
}

func sorted(all []*protocol.Problem) []*protocol.Problem {
	compare := func(a, b *protocol.Problem) int { return strings.Compare(a.Text+a.Subject, b.Text+b.Subject) }
	slices.SortFunc(all, compare)
	return slices.CompactFunc(all, func(a, b *protocol.Problem) bool { return compare(a, b) == 0 })
}

func oneLine(text string) string {
	if text = strings.NewReplacer("\n", " ", "\t", " ").Replace(text); len(text) > lineBytesMax {
		return strings.ToValidUTF8(text[:lineBytesMax], "") + "..."
	}
	return strings.ToValidUTF8(text, "")
}
