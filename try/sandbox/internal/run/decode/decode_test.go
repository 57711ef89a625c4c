package decode

import (
	"fmt"
	"strings"
	"testing"
)

func TestNoDocumentIsDroppedInSilence(t *testing.T) {
	for _, text := range []string{
		"a: 1\r---\rsecret: 2\r",
		"---\ra: 1\r---\rsecret: 2\r",
		"# A comment.\r---\r---\rsecret: 2\r",
		"a: 1\u0085---\u0085secret: 2\n",
		"a: 1\n...\nsecret: 2\n",
		"{a: 1}\n{secret: 2}\n",
		"  a: 1\nsecret: 2\n",
		"a: 1\n--- {secret: 2}\n",
	} {
		values, err := Values(Stream(strings.NewReader(text)))
		if err == nil || !strings.HasSuffix(err.Message, separatorRule) || strings.Contains(err.Message, "secret") {
			t.Errorf("%q: got %s and the error %v", text, values, err)
		}
	}
}

func TestAllThatKubectlReadsWholeIsAccepted(t *testing.T) {
	const one, two = `[{"a":1,"b":2}]`, `[{"a":1} {"b":2}]`
	for text, want := range map[string]string{
		"a: 1\rb: 2\r":                     one,
		"a: 1\rb: 2\r---\r# The end.\r":    one,
		"{a: 1, b: 2} # A comment.\n...\n": one,
		"---\na: 1\n...\n---\nb: 2\n---\n": two,
		"{\"a\":1}\r{\"b\":2}":             two,
	} {
		values, err := Values(Stream(strings.NewReader(text)))
		if got := fmt.Sprintf("%s", values); got != want {
			t.Errorf("%q: got %s and the error %v, want %s", text, got, err, want)
		}
	}
}
