package actions

import (
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/protocol"
)

func TestATargetCountsTheChangesOfItsWriterAndStep(t *testing.T) {
	// A write is NAME, after the marks "-" if it changes nothing, "@" for the user, and ">" for the next step.
	for _, test := range []struct {
		writes     string
		occurrence uint32
		want       uint32 // the number of the write, or 0
	}{
		{"a-x a-y a-z", 2, 2},
		{"-a-x b a-y", 1, 3},
		{"@a-x >a-y a-z", 1, 3},
		{"a-x -a-y", 2, 0},
		{"b -a-x", 0, 2},
	} {
		one := target{WriteTarget: &protocol.WriteTarget{Verb: "create", Name: "a-*", Occurrence: test.occurrence}}
		for i, text := range strings.Fields(test.writes) {
			w := &protocol.WriteRecord{Verb: "create", Name: strings.TrimLeft(text, "-@>"), Changed: text[0] != '-'}
			switch text[0] {
			case '@':
				w.By = protocol.WriteRecord_USER
			case '>':
				w.Step = 1
			}
			one.count(w, uint32(i+1))
		}
		if one.writes != test.want {
			t.Errorf("occurrence %d in %q: got write %d, want %d", test.occurrence, test.writes, one.writes, test.want)
		}
	}
}
