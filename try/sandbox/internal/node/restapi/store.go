package restapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"net/http"
	"net/url"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
)

// call is a request in the usual form. Its path is clean and escaped.
type call struct {
	method, path string
	query        url.Values
	body         any
}

type result struct {
	code       int
	value      any
	isList     bool
	count      int // of a list's items on all pages
	location   string
	isRepeated bool // a POST has stored an item whose values another has

	problem, emptyList string // as in Response
}

// failure has the two fields from which clients usually read an error.
func failure(code int, problem string) result {
	return result{code: code, value: object{"error": http.StatusText(code), "message": http.StatusText(code)}, problem: problem}
}

type store struct {
	items  map[string]object // by the path of their parent, and their last segment
	filled map[string]bool   // see HasHadItems

	// As in protocol.RestApi.
	keys        []string
	generated   object
	collections []pattern

	random func() uint64
	now    func() time.Time
}

// Save returns the items as JSON: {"/users": {"ID": ITEM}}. The oracles omit empty values, so an item
// without any other is saved as a string with its JSON. So is a string that is itself JSON.
func (s *store) Save() []byte {
	saved := map[string]object{}
	for parent, items := range s.items {
		saved[parent] = maps.Clone(items)
		for id, item := range items {
			if text, isText := item.(string); isEmpty(item) || isText && json.Valid([]byte(text)) {
				saved[parent][id] = string(encode(item))
			}
		}
	}
	return encode(saved)
}

func isEmpty(value any) bool {
	switch v := value.(type) {
	case object:
		return !slices.ContainsFunc(slices.Collect(maps.Values(v)), func(field any) bool { return !isEmpty(field) })
	case []any:
		return len(v) == 0
	}
	return value == nil
}

// Load restores the result of Save. An empty text removes all items.
func (s *store) Load(text []byte) error {
	saved, isObject := decode(text).(object)
	if !isObject && len(text) > 0 {
		return errors.New("they are not a JSON object")
	}
	clear(s.items)
	clear(s.filled)
	for parent, members := range saved {
		items, _ := members.(object)
		for id, item := range items {
			if text, isText := item.(string); isText && json.Valid([]byte(text)) {
				item = decode([]byte(text))
			}
			s.set(path.Join(parent, id), item)
		}
	}
	return nil
}

func (s *store) get(at string) any { return s.items[path.Dir(at)][path.Base(at)] }

func (s *store) set(at string, item any) {
	if s.items[path.Dir(at)] == nil {
		s.items[path.Dir(at)] = object{}
	}
	s.items[path.Dir(at)][path.Base(at)] = item
	s.filled[path.Dir(at)] = true
}

// remove also removes all items below the path.
func (s *store) remove(at string) {
	delete(s.items[path.Dir(at)], path.Base(at))
	maps.DeleteFunc(s.items, func(parent string, items object) bool {
		return len(items) == 0 || strings.HasPrefix(parent+"/", at+"/")
	})
}

// isCollection implements RestApi.collections.
func (s *store) isCollection(at string) bool {
	if len(s.collections) > 0 {
		return slices.ContainsFunc(s.collections, func(p pattern) bool { return p.path.MatchString(at) })
	}
	return strings.HasSuffix(at, "s") && !s.isCollection(path.Dir(at))
}

// keyFields returns RestApi.keys or its default.
func (s *store) keyFields() []string {
	if len(s.keys) == 0 {
		return []string{"id"}
	}
	return s.keys
}

// find returns the last segment of the item in a collection whose field has a value, or "".
func (s *store) find(collection, field, value string) string {
	for _, id := range slices.Sorted(maps.Keys(s.items[collection])) {
		if value != "" && textAt(s.items[collection][id], field) == value {
			return id
		}
	}
	return ""
}

// resolve returns the path under which an item is stored, given one with any of its keys.
func (s *store) resolve(given string) string {
	at := "/"
	for _, segment := range segmentsOf(given) {
		name, _ := url.PathUnescape(segment)
		id := url.PathEscape(name)
		for _, key := range s.keyFields() {
			if other := s.find(at, key, name); other != "" && s.items[at][id] == nil {
				id = other
			}
		}
		at = path.Join(at, id)
	}
	return at
}

func (s *store) serve(c call) result {
	isCollection, isMember := s.isCollection(c.path), s.isCollection(path.Dir(c.path))
	c.path = s.resolve(c.path)
	item := s.get(c.path)
	if hasOnlyQuery := isEmpty(c.body) && len(c.query) > 0; hasOnlyQuery {
		c.body = objectOf(c.query)
	}
	switch {
	case s.addressesField(c):
		return s.serveField(c)
	case c.method == http.MethodPut && isCollection && s.isItem(c.body):
		return failure(http.StatusNotImplemented, "the path is a list, but the body is an item; describe it in `calls` or `collections`")
	case c.method == http.MethodPut:
		return s.put(c, item, isMember)
	case item != nil:
		return s.serveItem(c, item)
	case c.method == http.MethodPost && (isCollection || !isMember):
		return s.post(c)
	case c.method == http.MethodPost:
		return failure(http.StatusNotFound, "the path is neither a list nor an existing item; describe it in `calls`, `collections` or `answers`")
	case c.method == http.MethodGet && (isCollection || !isMember && len(s.items[c.path]) > 0):
		return s.notingEmpty(c.path, s.list(c))
	case c.method == http.MethodDelete && isCollection:
		return s.deleteSelected(c)
	case isMember:
		return s.notingEmpty(path.Dir(c.path), failure(http.StatusNotFound, s.missingKey(c.path)))
	}
	return failure(http.StatusNotFound, "nothing is stored there; describe it in `answers`, `collections` or `calls`")
}

// missingKey returns a problem if a path without an item would have one with a further key, or else "".
func (s *store) missingKey(at string) string {
	name, _ := url.PathUnescape(path.Base(at))
	items := s.items[path.Dir(at)]
	for _, id := range slices.Sorted(maps.Keys(items)) {
		fields, _ := items[id].(object)
		for _, field := range slices.Sorted(maps.Keys(fields)) {
			if textAt(fields, field) == name {
				keys := strings.Join(s.keyFields(), ", ")
				return fmt.Sprintf("an item has that %s, which is no key; if it identifies the item, set `keys: [%s, %[1]s]`", field, keys)
			}
		}
	}
	return ""
}

func (s *store) notingEmpty(list string, r result) result {
	if len(s.items[list]) == 0 {
		r.emptyList = list
	}
	return r
}

// HasHadItems reports whether a list has had an item at any time since Load.
func (s *store) HasHadItems(list string) bool { return s.filled[list] }

// isItem tells the member of a list from a document such as /settings.
func (s *store) isItem(body any) bool {
	return slices.ContainsFunc(s.keyFields(), func(key string) bool { return textAt(body, key) != "" })
}

func (s *store) serveItem(c call, item any) result {
	switch c.method {
	case http.MethodGet:
		return result{code: http.StatusOK, value: item}
	case http.MethodDelete:
		s.remove(c.path)
		return result{code: http.StatusNoContent, value: item}
	case http.MethodPatch, http.MethodPost:
		changed, err := patched(encode(item), c.body)
		if err != nil {
			return failure(http.StatusUnprocessableEntity, "the body is no JSON patch or merge patch for the item")
		}
		return s.write(c.path, decode(changed), http.StatusOK)
	}
	return failure(http.StatusNotImplemented, "the method is unknown; describe it in `calls` or `answers`")
}

// addressesField reports whether a call reads or updates an object within an item, as at /connectors/a/config.
// Items that are stored at or below the path take precedence.
func (s *store) addressesField(c call) bool {
	owner, _ := s.get(path.Dir(c.path)).(object)
	_, isObject := owner[path.Base(c.path)].(object)
	hasItems := s.get(c.path) != nil || len(s.items[c.path]) > 0
	return isObject && !hasItems && slices.Contains([]string{http.MethodGet, http.MethodPut, http.MethodPatch}, c.method)
}

// serveField requires addressesField.
func (s *store) serveField(c call) result {
	owner, name := maps.Clone(s.get(path.Dir(c.path)).(object)), path.Base(c.path)
	switch c.method {
	case http.MethodGet:
		return result{code: http.StatusOK, value: owner[name]}
	case http.MethodPut:
		owner[name] = c.body
	case http.MethodPatch:
		changed, err := patched(encode(owner[name]), c.body)
		if err != nil {
			return failure(http.StatusUnprocessableEntity, "the body is no JSON patch or merge patch for the field")
		}
		owner[name] = decode(changed)
	}
	r := s.write(path.Dir(c.path), owner, http.StatusOK)
	if r.code == http.StatusOK {
		r.value = owner[name]
	}
	return r
}

// patched applies a list as in RFC 6902, and an object as in RFC 7386.
func patched(item []byte, body any) ([]byte, error) {
	if _, isList := body.([]any); !isList {
		return jsonpatch.MergePatch(item, encode(body))
	}
	operations, err := jsonpatch.DecodePatch(encode(body))
	if err != nil {
		return nil, err
	}
	return operations.Apply(item)
}

// write stores an item, unless another has one of its keys.
func (s *store) write(at string, item any, code int) result {
	for _, key := range s.keyFields() {
		if other := s.find(path.Dir(at), key, textAt(item, key)); other != "" && other != path.Base(at) && !isUnset(item, key) {
			return failure(http.StatusConflict, "")
		}
	}
	s.set(at, item)
	return result{code: code, value: item}
}

// isUnset counts the zero values that clients send for a field that the server assigns.
func isUnset(item any, field string) bool {
	value := fieldAt(item, field)
	return value == nil || value == "" || value == json.Number("0")
}

// put keeps the keys and the generated fields of the old item, which may be nil.
func (s *store) put(c call, old any, isMember bool) result {
	fields, isObject := c.body.(object)
	if old != nil {
		oldFields, _ := old.(object)
		for name, value := range oldFields {
			isAssigned := slices.Contains(s.keyFields(), name) || s.generated[name] != nil
			if isObject && isAssigned && isUnset(fields, name) {
				fields[name] = value
			}
		}
		return s.write(c.path, c.body, http.StatusOK)
	}
	if s.isDeleted(path.Base(c.path)) {
		return failure(http.StatusNotFound, "")
	}
	if isObject && isMember {
		s.generate(fields)
		if len(s.keys) > 0 && isUnset(fields, s.keys[0]) {
			fields[s.keys[0]], _ = url.PathUnescape(path.Base(c.path))
		}
	}
	return s.write(c.path, c.body, http.StatusCreated)
}

// post creates one item, or all or none of a list.
func (s *store) post(c call) result {
	items, isList := c.body.([]any)
	if !isList {
		return s.create(c.path, c.body)
	}
	var created []string
	isRepeated := slices.ContainsFunc(items, func(item any) bool { return s.hasValuesOf(c.path, item) })
	for _, item := range items {
		r := s.create(c.path, item)
		if r.code != http.StatusCreated {
			for _, at := range created {
				s.remove(at)
			}
			return r
		}
		created = append(created, r.location)
	}
	return result{code: http.StatusCreated, value: items, isList: true, count: len(items), isRepeated: isRepeated}
}

// hasValuesOf reports whether an item of a collection has each value that a POST sends.
func (s *store) hasValuesOf(collection string, posted any) bool {
	fields, _ := posted.(object)
	return slices.ContainsFunc(slices.Collect(maps.Values(s.items[collection])), func(item any) bool {
		stored, _ := item.(object)
		for name, value := range fields {
			isAssigned := slices.Contains(s.keyFields(), name) || s.generated[name] != nil
			if !(isAssigned && isUnset(fields, name)) && !reflect.DeepEqual(stored[name], value) {
				return false
			}
		}
		return true
	})
}

func (s *store) create(collection string, item any) result {
	fields, isObject := item.(object)
	if !isObject {
		return failure(http.StatusNotImplemented, "the body is no JSON object or form; describe it in `calls` or `answers`")
	}
	isRepeated := s.hasValuesOf(collection, fields)
	s.generate(fields)
	key := s.keyFields()[0]
	id := fieldAt(fields, key)
	if isUnset(fields, key) {
		kind := "$uuid"
		if id == json.Number("0") {
			kind = "$number"
		}
		id = s.valueOf(kind)
		fields[key] = id
	}
	at := path.Join(collection, url.PathEscape(fmt.Sprint(id)))
	if s.get(at) != nil {
		return failure(http.StatusConflict, "")
	}
	r := s.write(at, fields, http.StatusCreated)
	if r.code == http.StatusCreated {
		r.location, r.isRepeated = at, isRepeated
	}
	return r
}

func (s *store) generate(fields object) {
	for _, name := range slices.Sorted(maps.Keys(s.generated)) {
		if isUnset(fields, name) {
			fields[name] = expand(s.generated[name], s.valueOf)
		}
	}
}

// valueOf returns the value of a text in RestApi.generated. Numbers are random too, so that the oracles learn
// that they are generated. With seven digits, none looks like a Unix time.
func (s *store) valueOf(text string) any {
	switch text {
	case "$uuid":
		digits := fmt.Sprintf("%016x%016x", s.random(), s.random())
		return withChecksum(fmt.Sprintf("%s-%s-4%s-a%s-%s", digits[:8], digits[8:12], digits[13:16], digits[17:20], digits[28:]))
	case "$number":
		return json.Number(fmt.Sprint(1_000_000 + s.random()%9_000_000))
	case "$time":
		return s.now().UTC().Format(time.RFC3339)
	}
	return text
}

// withChecksum appends the last eight digits of a UUID.
func withChecksum(start string) string {
	return fmt.Sprintf("%s%08x", start, crc32.ChecksumIEEE([]byte(start)))
}

var generatedNumber = regexp.MustCompile(`^[1-9]\d{6}$`)

// isGenerated recognizes an ID from valueOf by its form. A saved list of such IDs would make equal states differ.
func (s *store) isGenerated(id string) bool {
	if generatedNumber.MatchString(id) {
		return slices.ContainsFunc(s.keyFields(), func(key string) bool { return s.generated[key] == "$number" })
	}
	return len(id) > 8 && id == withChecksum(id[:len(id)-8])
}

// isDeleted reports whether an ID is a generated one that no item has. It searches all collections, because
// a path such as /teams/a/members/ID refers to another.
func (s *store) isDeleted(id string) bool {
	if !s.isGenerated(id) {
		return false
	}
	fields := slices.Concat(s.keyFields(), slices.Collect(maps.Keys(s.generated)))
	for collection := range s.items {
		if slices.ContainsFunc(fields, func(field string) bool { return s.find(collection, field, id) != "" }) {
			return false
		}
	}
	return true
}
