package main

import (
	"regexp"
	"strings"
)

// The API server names the field of a mistake; people look for its line.
var (
	typedPatch = regexp.MustCompile(`^failed to create typed patch object \([^)]*\): \.?`)
	fieldNamed = regexp.MustCompile(`(?:^|: \[?)\.?([a-z]\w*(?:[.\[][^:\s]*)?):|unknown field "([^"]+)"`)
	indexed    = regexp.MustCompile(`\[[^\]]*\]`)
)

// mistake says what the API server has against an object, with its file and the line of the field, as far as that is there.
func (m *manifest) mistake(message string) error {
	message = typedPatch.ReplaceAllString(message, "")
	line := m.line
	for _, found := range fieldNamed.FindAllStringSubmatch(message, -1) {
		if at := m.within.lineOf(strings.Split(indexed.ReplaceAllString(found[1]+found[2], ""), ".")); at > 0 {
			line = at
			break
		}
	}
	return inputError("%s:%d: %s", m.file, line, message)
}

// lineOf finds the line of a field, or of the last field on the way to it that is there; 0: none is.
func (d document) lineOf(path []string) int {
	found, lines := 0, strings.Split(d.text, "\n")
	at := 0
	for _, name := range path {
		key := regexp.MustCompile(`^[\s-]*["']?` + regexp.QuoteMeta(name) + `["']?\s*:`)
		for at < len(lines) && !key.MatchString(lines[at]) {
			at++
		}
		if at == len(lines) {
			break
		}
		found = d.line + at
		at++
	}
	return found
}
