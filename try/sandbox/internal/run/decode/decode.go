// Package decode reads YAML and JSON with the decoder of kubectl, and adds line numbers and limits.
package decode

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"
)

// Document is the text between two separators.
type Document struct {
	Line   int // the first one, counted from 1
	Text   string
	Values []json.RawMessage // none if it is empty, and several if it is a stream of JSON
	Err    *Error            // why it has no values
}

// Error is a problem at a line of the input.
type Error struct {
	Line    int
	Message string
}

// In returns the message as FILE:LINE: MESSAGE.
func (e *Error) In(file string) string { return fmt.Sprintf("%s:%d: %s", file, e.Line, e.Message) }

// File is like Stream. Its error is that of opening the file.
func File(path string) ([]Document, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return Stream(file), nil
}

const separatorRule = "put --- alone on a line between documents, and end lines with LF or CRLF"

// AsUTF8 converts a text that is in UTF-8, or in UTF-16 with a byte order mark.
func AsUTF8(input io.Reader) io.Reader {
	return transform.NewReader(input, unicode.BOMOverride(unicode.UTF8.NewDecoder()))
}

// Stream returns the documents of a text; see AsUTF8. If the text cannot be split, or exceeds a limit,
// the last document has that error.
func Stream(input io.Reader) (all []Document) {
	text, err := io.ReadAll(AsUTF8(io.LimitReader(input, fileBytesMax+1)))
	if err != nil {
		return []Document{{Line: 1, Err: &Error{1, err.Error()}}}
	}
	if len(text) > fileBytesMax {
		return []Document{{Line: 1, Err: &Error{1, largeFile}}}
	}
	reader := utilyaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(text)))
	for line, total := 1, 0; ; {
		part, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return all
		} else if err != nil { // its message quotes the line, which may be the whole file
			return append(all, Document{Line: line, Err: &Error{line, "invalid YAML: text follows a separator; " + separatorRule}})
		}
		d := Document{Line: line, Text: string(part)}
		size, hasRest, secondObject := survey(part)
		switch total += size; {
		case size > documentBytesMax:
			d.Err = &Error{line, largeDocument}
			return append(all, d)
		case total > fileBytesMax:
			d.Err = &Error{line, largeFile}
			return append(all, d)
		}
		d.Values, d.Err = valuesIn(part, line)
		if isStream := len(d.Values) > 1; hasRest && !isStream && d.Err == nil {
			d.Values, d.Err = nil, &Error{line, "kubectl would ignore the text after the document that starts here; " + separatorRule}
		} else if secondObject > 0 && d.Err == nil {
			d.Values, d.Err = nil, &Error{line + secondObject - 1, "another object starts here, and would replace the one before it; " + separatorRule}
		}
		all = append(all, d)
		line += bytes.Count(part, []byte("\n")) + 1 // the reader has dropped the separator
	}
}

// Values returns those of all documents, or the first error.
func Values(documents []Document) (all []json.RawMessage, err *Error) {
	for _, d := range documents {
		if d.Err != nil {
			return nil, d.Err
		}
		all = append(all, d.Values...)
	}
	return all, nil
}

func valuesIn(text []byte, line int) (all []json.RawMessage, _ *Error) {
	const sniffedBytes = 4096 // as in kubectl
	decoder := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), sniffedBytes)
	for {
		var value json.RawMessage
		switch err := decoder.Decode(&value); {
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil && strings.Contains(err.Error(), "exceeded max depth"), isTooDeep(value):
			return nil, &Error{line, deepDocument}
		case err != nil:
			return nil, syntaxError(err, text, line)
		case len(value) > 0 && string(value) != "null":
			all = append(all, value)
		}
	}
}

var lineInError = regexp.MustCompile(`line (\d+): `)

// syntaxError locates an error of the decoder in a text that starts at line.
func syntaxError(err error, text []byte, line int) *Error {
	if _, inYAML := yaml.YAMLToJSON(text); inYAML != nil {
		err = inYAML // for a text in braces, the decoder reports why it is no JSON
	}
	message := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "error converting YAML to JSON: "), "yaml: ")
	if at := lineInError.FindStringSubmatch(message); at != nil {
		within, _ := strconv.Atoi(at[1])
		line, message = line+within-1, strings.Replace(message, at[0], "", 1)
	}
	return &Error{line, "invalid YAML: " + message}
}
