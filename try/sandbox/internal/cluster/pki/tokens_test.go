package pki

import (
	"strings"
	"testing"
	"time"
)

func authorityAndToken(t *testing.T, secret, account string) (*Authority, string) {
	t.Helper()
	a, err := Derive(secret)
	if err != nil {
		t.Fatal(err)
	}
	return a, a.PodToken(Binding{Namespace: "shop", Account: Reference{Name: account}}, "", time.Unix(1, 0))
}

func TestATokenSignedAgainHasOtherBytesAndTheSameUser(t *testing.T) {
	a, token := authorityAndToken(t, "a", "runner")
	found, fresh := a.SignAgain([]byte("X" + token + "X")) // in protobuf, any byte may border on it
	if found != token || fresh == token || len(fresh) != len(token) {
		t.Errorf("got %q and %q, want %q and another token of that length", found, fresh, token)
	}
	if got, want := a.UserOf(fresh), "system:serviceaccount:shop:runner"; got != want {
		t.Errorf("got the user %q, want %q", got, want)
	}
}

func TestAForgedTokenHasNoUserAndIsNotSignedAgain(t *testing.T) {
	a, token := authorityAndToken(t, "a", "runner")
	_, foreign := authorityAndToken(t, "b", "runner")
	_, other := authorityAndToken(t, "a", "owner")
	edited := other[:strings.LastIndex(other, ".")] + token[strings.LastIndex(token, "."):]
	for _, forged := range []string{"", ".", a.Token(), foreign, edited} {
		if _, fresh := a.SignAgain([]byte(forged)); fresh != "" || a.UserOf(forged) != "" {
			t.Errorf("%q has the user %q and the new form %q, want neither", forged, a.UserOf(forged), fresh)
		}
	}
}
