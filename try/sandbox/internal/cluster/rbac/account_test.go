package rbac

import (
	"strings"
	"testing"
)

func TestARequestedAccountMustHaveABinding(t *testing.T) {
	objects := parse(t, grant("operator", "resources: [pods], verbs: [get]"))
	if a, err := Choose("shop/operator", objects, nil); err != nil || a.User() != "system:serviceaccount:shop:operator" || a.Namespace() != "shop" {
		t.Error(a, err)
	}
	if a, err := Choose("none", objects, nil); err != nil || a != (Account{}) || a.User() != "" {
		t.Error(a, err)
	}
	if a, err := Choose("", objects, nil); err != nil || a.User() != "" || !strings.HasSuffix(a.Warning, "one of shop/operator") {
		t.Error(a, err)
	}
	if _, err := Choose("shop/other", objects, nil); err == nil || !strings.HasSuffix(err.Error(), "(found: shop/operator)") {
		t.Error(err)
	}
}
