package rbac

import (
	"strings"
	"testing"
)

func TestARequestedAccountMustHaveABinding(t *testing.T) {
	objects := parse(t, grant("operator", "resources: [pods], verbs: [get]"))
	choose := func(requested string) Account {
		t.Helper()
		a, err := Choose(requested, objects, nil)
		if err != nil {
			t.Fatalf("Choose(%q): %v", requested, err)
		}
		return a
	}
	a := choose("shop/operator")
	if got, want := a.User(), "system:serviceaccount:shop:operator"; got != want {
		t.Errorf("user of the requested account: got %q, want %q", got, want)
	}
	if got, want := a.Namespace(), "shop"; got != want {
		t.Errorf("namespace of the requested account: got %q, want %q", got, want)
	}
	if a := choose("none"); a != (Account{}) || a.User() != "" {
		t.Errorf(`account "none": got %+v with user %q, want both empty`, a, a.User())
	}
	a = choose("")
	if got := a.User(); got != "" {
		t.Errorf("user without a request: got %q, want none", got)
	}
	if want := "one of shop/operator"; !strings.HasSuffix(a.Warning, want) {
		t.Errorf("warning without a request: got %q, want the suffix %q", a.Warning, want)
	}
	_, err := Choose("shop/other", objects, nil)
	if want := "(found: shop/operator)"; err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("account without a binding: got %v, want an error that ends in %q", err, want)
	}
}
