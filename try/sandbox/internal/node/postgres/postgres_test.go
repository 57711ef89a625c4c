package postgres

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func message(kind, body string) []byte {
	return append(binary.BigEndian.AppendUint32([]byte(kind), uint32(4+len(body))), body...)
}

func logIn(traffic *Traffic) *Connection {
	c := traffic.NewConnection()
	c.Request(message("", "\x00\x03\x00\x00user\x00a\x00\x00"))
	c.Response(message("Z", "I"))
	return c
}

func TestACommitIsKnownByItsWholeTransaction(t *testing.T) {
	c := logIn(&Traffic{})
	commit := func(statement string) (last Outcome) {
		c.Request(message("Q", statement))
		c.Response(append(message("C", "INSERT 0 1\x00"), message("Z", "T")...))
		c.Request(message("Q", "COMMIT"))
		for _, b := range append(message("C", "COMMIT\x00"), message("Z", "I")...) {
			last = c.Response([]byte{b})
		}
		return last
	}
	first, same, other := commit("a"), commit("a"), commit("b")
	if !first.MayHaveCommitted || first.Command != "COMMIT" {
		t.Errorf("outcome: got %+v, want a COMMIT that may have committed", first)
	}
	if first.Transaction != same.Transaction || first.Transaction == other.Transaction {
		t.Errorf("transactions: got %v, %v and %v, want only the first two equal",
			first.Transaction, same.Transaction, other.Transaction)
	}
}

func TestTheHistoryTellsConnectionsApart(t *testing.T) {
	historyOf := func(isOneConnection bool) string {
		traffic := &Traffic{}
		first, second := logIn(traffic), logIn(traffic)
		if isOneConnection {
			second = first
		}
		first.Request(message("Q", "SET ROLE a"))
		second.Request(message("Q", "CREATE TABLE t ()"))
		return fmt.Sprintf("%x", traffic.History())
	}
	if one, same, two := historyOf(true), historyOf(true), historyOf(false); one != same || one == two {
		t.Errorf("histories: got %s, %s and %s, want only the first two equal", one, same, two)
	}
}

func TestTheOrderOfStartupParametersDoesNotMatter(t *testing.T) {
	historyOf := func(parameters string) string {
		traffic := &Traffic{}
		c := traffic.NewConnection()
		c.Request(message("", "\x00\x03\x00\x00"+strings.ReplaceAll(parameters, " ", "\x00")+"\x00\x00"))
		c.Response(message("Z", "I"))
		c.Request(message("Q", "CREATE TABLE t ()"))
		return fmt.Sprintf("%x", traffic.History())
	}
	one, same, other := historyOf("user a database b"), historyOf("database b user a"), historyOf("user b database a")
	if one != same || one == other {
		t.Errorf("histories: got %s, %s and %s, want only the first two equal", one, same, other)
	}
}

func TestAnUncommittedCommandDoesNotNameTheCommitBeforeIt(t *testing.T) {
	response := slices.Concat(message("C", "COMMIT\x00"), message("C", "BEGIN\x00"), message("Z", "T"))
	if got := logIn(&Traffic{}).Response(response).Command; got != "COMMIT" {
		t.Errorf("command: got %s, want COMMIT", got)
	}
}

func TestTLSIsNeededOnlyUntilAClientGoesOnWithoutIt(t *testing.T) {
	traffic := &Traffic{}
	c := traffic.NewConnection()
	c.Request(message("", "\x04\xd2\x16\x2f"))
	c.Response([]byte("N"))
	before := traffic.NeedsTLS()
	logIn(traffic)
	if after := traffic.NeedsTLS(); !before || after {
		t.Errorf("NeedsTLS before and after a login: got %t and %t, want true and false", before, after)
	}
}

func TestAVerifierBecomesTheDigestOfThePasswordThatWasSent(t *testing.T) {
	// PostgreSQL 15 has stored this for the password "pw".
	const stored = "SCRAM-SHA-256$4096:enFtwZh95APzXzJ5PSk2oQ==$" +
		"HtVptHMHrwb1E2/2ocuYjUGkIynmONacycXCBrNRAJs=:QoRBRXorF/WFPV7u9/YqrD7AvtN+CKg/YF+zkK/6aXQ="
	const digest = "password-digest:30c952fab122"
	for request, want := range map[string]string{
		string(message("Q", "ALTER USER a PASSWORD 'pw'")):                 digest,
		string(message("Q", "SELECT add_user('a', $$pw$$)")):               digest,
		string(message("B", "\x00\x00\x00\x00\x00\x01\x00\x00\x00\x02pw")): digest,
		string(message("Q", "ALTER USER a PASSWORD 'other'")):              "set",
	} {
		traffic := &Traffic{}
		logIn(traffic).Request([]byte(request))
		if got := string(traffic.WithoutSalts([]byte(stored))); got != want {
			t.Errorf("verifier after %q: got %s, want %s", request, got, want)
		}
		if got, want := traffic.Unknown > 0, want == "set"; got != want {
			t.Errorf("a password is unknown after %q: got %t, want %t", request, got, want)
		}
	}
}

func TestAnMD5HashBecomesTheSameDigest(t *testing.T) {
	const stored, want = "MD5$61$07ba8a9247a0f91e025d8036a28c3b56", "password-digest:30c952fab122"
	traffic := &Traffic{}
	logIn(traffic).Request(message("Q", "ALTER USER a PASSWORD 'pw'"))
	if got := string(traffic.WithoutSalts([]byte(stored))); got != want {
		t.Errorf("hash without its salt: got %s, want %s", got, want)
	}
}
