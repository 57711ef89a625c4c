package decode

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v3"
)

// docs/try/reference.md states these limits.
const (
	fileBytesMax     = 64 << 20
	documentBytesMax = 16 << 20
	depthMax         = 200

	largeFile     = "the file is larger than the limit of 64 MiB, with its aliases expanded"
	largeDocument = "the document is larger than the limit of 16 MiB, with its aliases expanded"
	deepDocument  = "the document is nested deeper than the limit of 200 levels"
)

// IsLimit reports whether the input is too large or too deep. The message then quotes none of it.
func (e *Error) IsLimit() bool {
	return e.Message == largeFile || e.Message == largeDocument || e.Message == deepDocument
}

// MayBeShown reports whether the message is known to quote none of the input.
func (e *Error) MayBeShown() bool { return e.IsLimit() || strings.HasSuffix(e.Message, separatorRule) }

// secondObjectIn returns the line at which a mapping has a key again that each object has once, or 0. kubectl would
// keep only the later value.
func secondObjectIn(document *yaml.Node) int {
	if len(document.Content) == 0 || document.Content[0].Kind != yaml.MappingNode {
		return 0
	}
	seen := map[string]bool{}
	for pair := range slices.Chunk(document.Content[0].Content, 2) {
		key := pair[0].Value
		if seen[key] && slices.Contains([]string{"apiVersion", "kind", "metadata"}, key) {
			return pair[0].Line
		}
		seen[key] = true
	}
	return 0
}

// survey returns the bytes that a part of a file would have without aliases, and whether anything
// follows its first YAML document. kubectl splits a file at lines of ---, and decodes only the first
// document of each part. For YAML, a document also ends at "...", after its braces, at a smaller
// indentation, and at a --- that follows another line end than LF. It also returns secondObjectIn.
func survey(part []byte) (size int, hasRest bool, secondObject int) {
	decoder := yaml.NewDecoder(bytes.NewReader(part))
	var root yaml.Node
	if len(part) > documentBytesMax || decoder.Decode(&root) != nil {
		return len(part), false, 0
	}
	size = max(len(part), expandedSize(&root))
	for {
		var next yaml.Node
		if err := decoder.Decode(&next); err != nil || next.Content[0].ShortTag() != "!!null" {
			return size, !errors.Is(err, io.EOF), secondObjectIn(&root)
		}
	}
}

// expandedSize expands no alias, and stops counting soon after documentBytesMax.
func expandedSize(root *yaml.Node) int {
	anchors := map[*yaml.Node]int{}
	var sizeOf func(*yaml.Node) int
	sizeOf = func(node *yaml.Node) int {
		if node.Alias != nil {
			return anchors[node.Alias] // 0 inside its own anchor, which the decoder rejects
		}
		size := len(node.Value) + 1
		for _, child := range node.Content {
			size = min(size+sizeOf(child), documentBytesMax+1)
		}
		if node.Anchor != "" {
			anchors[node] = size
		}
		return size
	}
	return sizeOf(root)
}

// isTooDeep reports whether a valid value has more than depthMax levels of objects and lists.
func isTooDeep(value json.RawMessage) bool {
	if bytes.Count(value, []byte("{"))+bytes.Count(value, []byte("[")) <= depthMax {
		return false // counting tokens is slow
	}
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber()
	for depth := 0; depth <= depthMax; {
		switch token, err := decoder.Token(); {
		case err != nil:
			return false
		case token == json.Delim('{') || token == json.Delim('['):
			depth++
		case token == json.Delim('}') || token == json.Delim(']'):
			depth--
		}
	}
	return true
}
