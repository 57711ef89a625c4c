package process

import (
	"bytes"
	"slices"
	"strings"
	"sync"
)

// Tail is a writer that retains at least the last 16 KiB. It is safe for concurrent use.
type Tail struct {
	mu   sync.Mutex
	text []byte

	OnLine func(string) // may be nil
	line   []byte       // the start of the current line
}

const tailBytes = 16 << 10

func (t *Tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.OnLine != nil {
		for part := range bytes.Lines(b) {
			t.line = append(t.line, part[:min(len(part), tailBytes-len(t.line))]...)
			if part[len(part)-1] == '\n' {
				t.OnLine(strings.TrimRight(string(t.line), "\r\n"))
				t.line = t.line[:0]
			}
		}
	}
	t.text = append(t.text, b...)
	if extra := len(t.text) - tailBytes; extra > tailBytes {
		t.text = bytes.Clone(t.text[extra:])
	}
	return len(b), nil
}

// LastLine returns the last line, or a placeholder if there is no output.
func (t *Tail) LastLine() string {
	if lines := t.Lines(1); len(lines) > 0 {
		return lines[0]
	}
	return "(no output)"
}

// Lines returns up to most final lines.
func (t *Tail) Lines(most int) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := strings.TrimSpace(string(t.text))
	if text == "" {
		return []string{}
	}
	lines := strings.Split(text, "\n")
	return lines[max(0, len(lines)-most):]
}

// Summary is like Lines, but first omits indented lines if there are too many. The frames of a stack
// trace would otherwise displace its message.
func (t *Tail) Summary(most int) []string {
	lines := t.Lines(tailBytes)
	if len(lines) > most {
		lines = slices.DeleteFunc(lines, func(line string) bool { return line == "" || line[0] == ' ' || line[0] == '\t' })
	}
	return lines[max(0, len(lines)-most):]
}
