package postgres

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"
)

func TestStatementsThatDifferInValuesHaveOneShape(t *testing.T) {
	for text, want := range map[string]Statement{
		"SELECT 1 FROM pg_roles\n WHERE rolname = 'it''s';": {Shape: "SELECT ? FROM pg_roles WHERE rolname = ?"},
		"/* a */ select a from b where c in ($1, $2) -- d":  {Shape: "select a from b where c in (?)"},
		`CREATE ROLE "alice" PASSWORD E'a\'b'`:              {Shape: "CREATE ROLE ? PASSWORD ?", IsWrite: true},
		"DO $x$ secret $x$":                                 {Shape: "DO ?", IsWrite: true},
	} {
		if got, isStatement := statementOf(text); got != want || !isStatement {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
	for _, text := range []string{"", ";", "-- ping", "begin", "COMMIT;", "SET a = 1"} {
		if _, isStatement := statementOf(text); isStatement {
			t.Errorf("%q can fail", text)
		}
	}
}

func TestInterceptReplacesOnlyTheFirstWholeStatement(t *testing.T) {
	frame := func(kind byte, body string) []byte {
		return append(binary.BigEndian.AppendUint32([]byte{kind}, uint32(4+len(body))), body...)
	}
	c := new(Traffic).NewConnection()
	c.phase, c.isLoggedIn = talking, true
	var seen []string
	intercept := func(fails bool, parts ...[]byte) []byte {
		return c.Intercept(slices.Concat(parts...), func(one Statement) bool { seen = append(seen, one.Shape); return fails })
	}
	parse, bind, sync := frame('P', "s\x00SELECT a\x00\x00\x00"), frame('B', "\x00s\x00\x00\x00"), frame('S', "")
	if got := intercept(false, parse, sync); !bytes.Equal(got, slices.Concat(parse, sync)) {
		t.Errorf("a statement that does not fail became %q", got)
	}
	if got := intercept(true, bind); !bytes.Equal(got, bind) {
		t.Errorf("a part of a statement became %q", got)
	}
	next := frame('Q', "SELECT b\x00")
	if got := intercept(true, bind, sync, next); !bytes.Equal(got, slices.Concat(frame('Q', cancellation), next)) {
		t.Errorf("a prepared statement became %q", got)
	}
	if want := []string{"SELECT a", "SELECT a"}; !slices.Equal(seen, want) {
		t.Errorf("saw %q, want %q", seen, want)
	}
}
