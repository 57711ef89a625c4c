package manifest

import (
	"regexp"
	"strings"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/decode"
)

// Patterns that extract field paths from API server errors.
var (
	typedPatch = regexp.MustCompile(`^failed to create typed patch object \([^)]*\): \.?`)
	fieldNamed = regexp.MustCompile(`(?:^|: \[?)\.?([a-z]\w*(?:[.\[][^:\s]*)?):|unknown field "([^"]+)"`)
	indexed    = regexp.MustCompile(`\[[^\]]*\]`)
)

// secretKind matches the text of a Secret, also if that cannot be decoded.
var secretKind = regexp.MustCompile(`\bkind["']?\s*:\s*["']?Secret\b`)

// FieldError returns an input error for the API server's message about m. It points to the line of
// the offending field if possible, and otherwise to the start of the object.
func (m *Manifest) FieldError(message string) error {
	message = typedPatch.ReplaceAllString(message, "")
	line := m.line
	for _, found := range fieldNamed.FindAllStringSubmatch(message, -1) {
		if at := lineOf(m.within, strings.Split(indexed.ReplaceAllString(found[1]+found[2], ""), ".")); at > 0 {
			line = at
			break
		}
	}
	if m.Object.GetKind() == "Secret" {
		message = apiserver.RejectedSecret
	}
	return protocol.InputErrorf("%s:%d: %s", m.file, line, message)
}

// lineOf returns the line of the deepest field on path that exists, or 0.
func lineOf(d decode.Document, path []string) int {
	found, lines := 0, strings.Split(d.Text, "\n")
	at := 0
	for _, name := range path {
		key := regexp.MustCompile(`^[\s-]*["']?` + regexp.QuoteMeta(name) + `["']?\s*:`)
		for at < len(lines) && !key.MatchString(lines[at]) {
			at++
		}
		if at == len(lines) {
			break
		}
		found = d.Line + at
		at++
	}
	return found
}
