package postgres

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Statement is SQL that a fault may cancel.
type Statement struct {
	Shape   string // the beginning of its text, with "?" for each value
	IsWrite bool
}

var (
	// A dollar-quoted body may hold a password, so all that follows its start counts as one value.
	value = regexp.MustCompile(`(?s)--[^\n]*|/\*.*?\*/|[eE]'(?:[^'\\]|\\.|'')*'|'(?:[^']|'')*'|\$[a-zA-Z_]*\$.*|\$?\w*\d\w*`)
	// A client quotes the identifiers that it takes from its input, but some also quote all others.
	lastIdentifier = regexp.MustCompile(`(?i)\b(ROLE|USER|DATABASE|SCHEMA|TO|OWNER|EXISTS) "(?:[^"]|"")*"`)
	valueList      = regexp.MustCompile(`\?(, ?\?)+`)

	reads = []string{"SELECT", "SHOW", "WITH", "VALUES", "TABLE", "EXPLAIN", "FETCH"}
	// An error in their place would leave a session in a state that no real failure of them leaves.
	controls = []string{"", "BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "SAVEPOINT", "RELEASE", "SET", "RESET", "DEALLOCATE", "DISCARD"}
)

// statementOf returns false for text that only controls the session.
func statementOf(text string) (Statement, bool) {
	shape := value.ReplaceAllStringFunc(strings.ToValidUTF8(text, "?"), func(part string) string {
		if strings.HasPrefix(part, "--") || strings.HasPrefix(part, "/*") {
			return " "
		}
		return "?"
	})
	shape = strings.Trim(strings.Join(strings.Fields(shape), " "), "; ")
	shape = valueList.ReplaceAllString(lastIdentifier.ReplaceAllString(shape, "$1 ?"), "?")
	verb, _, _ := strings.Cut(strings.ToUpper(strings.TrimLeft(shape, "( ")), " ")
	one := Statement{Shape: fmt.Sprintf("%.100s", shape), IsWrite: !slices.Contains(reads, verb)}
	return one, !slices.Contains(controls, verb)
}

// cancellation makes the server itself report the error, and so also abort an open transaction.
const cancellation = "DO $$BEGIN RAISE 'canceling statement due to statement timeout' USING ERRCODE = '57014'; END$$\x00"

// Intercept precedes Request, and returns the bytes to pass on. If data begins with a whole statement, and fails
// returns true for it, a query that fails takes its place.
func (c *Connection) Intercept(data []byte, fails func(Statement) bool) []byte {
	if c.phase != talking || !c.isLoggedIn || len(c.requests) > 0 {
		return data
	}
	const query, parse, bind, sync, headerBytes = 'Q', 'P', 'B', 'S', 5
	var first *Statement
	length, end := 0, 0 // of the messages so far, and of those up to the first that the server answers as ready
	eachMessage(data, func(kind byte, body []byte) {
		length += headerBytes + len(body)
		fields := append(bytes.SplitN(body, []byte{0}, 3), nil)
		text := ""
		switch kind {
		case query:
			text = string(fields[0])
		case parse:
			text = string(fields[1])
			c.prepared[string(fields[0])] = text
		case bind:
			text = c.prepared[string(fields[1])]
		}
		if one, isStatement := statementOf(text); isStatement && first == nil && end == 0 {
			first = &one
		}
		if end == 0 && (kind == query || kind == sync) {
			end = length
		}
	})
	if first == nil || end == 0 || !fails(*first) {
		return data
	}
	header := binary.BigEndian.AppendUint32([]byte{query}, uint32(headerBytes-1+len(cancellation)))
	return slices.Concat(header, []byte(cancellation), data[end:])
}
