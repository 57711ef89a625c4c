package decode

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"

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

// survey returns the bytes that a part of a file would have without aliases, and whether anything
// follows its first YAML document. kubectl splits a file at lines of ---, and decodes only the first
// document of each part. For YAML, a document also ends at "...", after its braces, at a smaller
// indentation, and at a --- that follows another line end than LF.
func survey(part []byte) (size int, hasRest bool) {
	decoder := yaml.NewDecoder(bytes.NewReader(part))
	var root yaml.Node
	if len(part) > documentBytesMax || decoder.Decode(&root) != nil {
		return len(part), false
	}
	size = max(len(part), expandedSize(&root))
	for {
		var next yaml.Node
		if err := decoder.Decode(&next); err != nil || next.Content[0].ShortTag() != "!!null" {
			return size, !errors.Is(err, io.EOF)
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
