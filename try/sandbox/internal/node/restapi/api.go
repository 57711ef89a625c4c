// Package restapi imitates a JSON API that stores what it is sent. api.go translates between the forms that
// protocol.RestApi describes and the usual calls, which store.go serves.
//
// See docs/try/applications.md.
package restapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"stopgap.dev/sandbox/internal/protocol"
)

type object = map[string]any

// Request is a complete HTTP request.
type Request struct {
	Method      string
	URL         *url.URL
	ContentType string
	Body        []byte
}

// Response is the answer to a Request.
type Response struct {
	Code        int
	ContentType string
	Body        []byte
	Location    string // the path of the item that a POST has created

	IsFixed        bool   // it is one of RestApi.answers
	MayHaveChanged bool   // the result of Save
	Problem        string // why the settings are not enough for this call; empty if they are
	// IsGuess marks an answer in which APIs differ, unless RestApi.confirmed has the call. That is an error, or the
	// success of a POST whose item exists already.
	IsGuess bool
	// EmptyList is the path of a list without items, if the answer rests on that. The real API may have no list there.
	EmptyList string
}

// API is not safe for concurrent use.
type API struct {
	store
	answers   []answer // the longest pattern first
	forms     []form
	confirmed []pattern
}

type answer struct {
	pattern
	body any
}

type form struct {
	pattern
	*protocol.RestCall
}

// New returns an API without items. random and now supply the generated values. It fails for a malformed key
// of the answers.
func New(settings *protocol.RestApi, random func() uint64, now func() time.Time) (*API, error) {
	a := &API{store: store{items: map[string]object{}, filled: map[string]bool{}, keys: settings.GetKeys(), random: random, now: now}}
	a.generated, _ = decode([]byte(settings.GetGenerated())).(object)
	for _, text := range settings.GetCollections() {
		a.collections = append(a.collections, patternOf(text))
	}
	for _, text := range settings.GetConfirmed() {
		a.confirmed = append(a.confirmed, patternOf(text))
	}
	for _, call := range settings.GetCalls() {
		a.forms = append(a.forms, form{patternOf(call.GetCall()), call})
	}
	answers, _ := decode([]byte(settings.GetAnswers())).(object)
	longestFirst := func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) }
	for _, call := range slices.SortedFunc(maps.Keys(answers), longestFirst) {
		if !callSyntax.MatchString(call) {
			return nil, fmt.Errorf("answers: expected a call such as \"GET /health\", without a query, got %q", call)
		}
		a.answers = append(a.answers, answer{patternOf(call), answers[call]})
	}
	return a, nil
}

var (
	callSyntax = regexp.MustCompile(`^([A-Z]+ )?/[^ ?]*$`)
	variable   = regexp.MustCompile(`\$\w+`)
)

// pattern selects calls. An empty method stands for all.
type pattern struct {
	method string
	path   *regexp.Regexp // has a group for each wildcard
}

func patternOf(call string) pattern {
	method, path, _ := strings.Cut(call, "/")
	expression := strings.NewReplacer(`\*\*`, "(.*)", `\*`, "([^/]*)").Replace(regexp.QuoteMeta(clean(path)))
	return pattern{strings.TrimSpace(method), regexp.MustCompile("^" + expression + "$")}
}

func (p pattern) matches(method, path string) bool {
	return (p.method == "" || p.method == method) && p.path.MatchString(path)
}

func segmentsOf(path string) []string {
	return strings.FieldsFunc(path, func(c rune) bool { return c == '/' })
}

// clean removes the empty segments of a path.
func clean(path string) string { return "/" + strings.Join(segmentsOf(path), "/") }

// Serve answers any request.
func (a *API) Serve(q Request) Response {
	c := call{method: q.Method, path: clean(q.URL.EscapedPath()), query: q.URL.Query(), body: bodyOf(q)}
	if c.method == http.MethodHead {
		c.method = http.MethodGet
	}
	settings, wildcards := a.formOf(c)
	for _, fixed := range a.answers {
		if fixed.matches(c.method, c.path) || fixed.matches(q.Method, c.path) {
			response := responseWith(cmp.Or(int(settings.GetStatus()), http.StatusOK), fixed.body)
			response.IsFixed = true
			return response
		}
	}
	if fields, isObject := c.body.(object); isObject && settings.Request != nil && fields[settings.GetRequest()] != nil {
		c.body = fields[settings.GetRequest()]
	}
	isConfirmed := slices.ContainsFunc(a.confirmed, func(p pattern) bool { return p.matches(q.Method, c.path) })
	r := failure(http.StatusNotImplemented, "it lacks a value that `as` names")
	if c.translate(settings.GetAs(), wildcards) {
		r = a.serve(c)
	}
	hasSucceeded := r.code < http.StatusBadRequest
	if hasSucceeded {
		r.reshape(settings)
	}
	response := responseWith(r.code, r.value)
	response.Location, response.Problem = r.location, r.problem
	response.EmptyList = r.emptyList
	response.IsGuess = (!hasSucceeded || r.isRepeated) && !isConfirmed
	response.MayHaveChanged = hasSucceeded && c.method != http.MethodGet
	return response
}

// formOf merges the matching entries of RestApi.calls. The wildcards, from index 1, are of the one that gives `as`.
func (a *API) formOf(c call) (merged *protocol.RestCall, wildcards []string) {
	merged = &protocol.RestCall{}
	for _, one := range slices.Backward(a.forms) {
		if !one.matches(c.method, c.path) {
			continue
		}
		proto.Merge(merged, one.RestCall)
		if one.As != nil {
			wildcards = one.path.FindStringSubmatch(c.path)
		}
	}
	return merged, wildcards
}

// translate applies RestCall.as, and reports whether each of its variables has a value.
func (c *call) translate(as string, wildcards []string) (isComplete bool) {
	method, target, hasPath := strings.Cut(as, " ")
	c.method = cmp.Or(method, c.method)
	isComplete = true
	if !hasPath {
		return isComplete
	}
	target = variable.ReplaceAllStringFunc(target, func(name string) string {
		if number, err := strconv.Atoi(name[1:]); err == nil && number < len(wildcards) {
			return wildcards[number]
		}
		value := cmp.Or(c.query.Get(name[1:]), textAt(c.body, name[1:]))
		isComplete = isComplete && value != ""
		return url.PathEscape(value)
	})
	path, query, hasQuery := strings.Cut(target, "?")
	c.path = clean(path)
	if hasQuery {
		c.query, _ = url.ParseQuery(query)
	}
	return isComplete
}

// reshape gives a successful result the status and the body of the settings.
func (r *result) reshape(settings *protocol.RestCall) {
	template := settings.GetResponse()
	if r.isList {
		template = settings.GetList()
	}
	if template != "" {
		r.value = expand(decode([]byte(template)), r.valueOf)
		if r.code == http.StatusNoContent {
			r.code = http.StatusOK
		}
	}
	r.code = cmp.Or(int(settings.GetStatus()), r.code)
}

// valueOf returns the value of a text in a template.
func (r *result) valueOf(text string) any {
	if path, isField := strings.CutPrefix(text, "$value."); isField {
		return fieldAt(r.value, path)
	}
	switch text {
	case "$value":
		return r.value
	case "$count":
		return r.count
	}
	return text
}

// expand returns a copy of a template in which each string is replaced, in a fixed order.
func expand(template any, valueOf func(string) any) any {
	switch t := template.(type) {
	case string:
		return valueOf(t)
	case []any:
		items := []any{}
		for _, item := range t {
			items = append(items, expand(item, valueOf))
		}
		return items
	case object:
		fields := object{}
		for _, name := range slices.Sorted(maps.Keys(t)) {
			fields[name] = expand(t[name], valueOf)
		}
		return fields
	}
	return template
}

func responseWith(code int, value any) Response {
	r := Response{Code: code, ContentType: "application/json"}
	if text, isText := value.(string); isText {
		r.ContentType, r.Body = "text/plain", []byte(text)
	} else if value != nil {
		r.Body = encode(value)
	}
	if code == http.StatusNoContent {
		r.Body = nil
	}
	return r
}

// bodyOf returns JSON or a form as its value, no body as an empty object, and anything else as a string.
func bodyOf(q Request) any {
	if value := decode(q.Body); value != nil {
		return value
	}
	if len(q.Body) == 0 || json.Valid(q.Body) {
		return object{}
	}
	values, err := url.ParseQuery(string(q.Body))
	if err != nil || !strings.HasPrefix(q.ContentType, "application/x-www-form-urlencoded") {
		return string(q.Body)
	}
	return objectOf(values)
}

func objectOf(values url.Values) object {
	fields := object{}
	for name, all := range values {
		fields[name] = strings.Join(all, ",")
	}
	return fields
}

// decode returns nil unless text is JSON. Numbers keep their digits.
func decode(text []byte) (value any) {
	if json.Valid(text) {
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		decoder.Decode(&value)
	}
	return value
}

// encode cannot fail for the values of this package.
func encode(value any) []byte {
	text, _ := json.Marshal(value)
	return text
}

// fieldAt follows a path such as "metadata.name". It returns nil if there is no such field.
func fieldAt(value any, path string) any {
	for name := range strings.SplitSeq(path, ".") {
		fields, _ := value.(object)
		value = fields[name]
	}
	return value
}

// textAt returns the text of a field that is a scalar, or else "".
func textAt(value any, path string) string {
	switch field := fieldAt(value, path).(type) {
	case string, json.Number, bool:
		return fmt.Sprint(field)
	}
	return ""
}
