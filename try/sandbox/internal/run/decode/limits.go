package decode

import (
	"bytes"
	"encoding/json"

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

// expandedSize returns the bytes that a document would have without aliases. It expands none, and
// stops counting soon after documentBytesMax.
func expandedSize(text []byte) int {
	var root yaml.Node
	mayHaveAlias := bytes.ContainsRune(text, '&') && bytes.ContainsRune(text, '*')
	if len(text) > documentBytesMax || !mayHaveAlias || yaml.Unmarshal(text, &root) != nil {
		return len(text)
	}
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
	return max(len(text), sizeOf(&root))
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
