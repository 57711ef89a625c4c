package rbac

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/protocol"
)

// Account is the controller's identity. The zero value is an administrator.
type Account struct {
	Name    string // NAMESPACE/NAME of a ServiceAccount
	Warning string // set if the inputs have RBAC that is not applied
}

// Choose returns the account for a value of Campaign.service_account. custom holds the resources of the
// input CRDs. An account without a role binding among objects is an input error.
func Choose(requested string, objects []*unstructured.Unstructured, custom []schema.GroupResource) (Account, error) {
	bound := slices.Sorted(maps.Keys(Grants(objects)))
	found := strings.Join(bound, ", ")
	switch {
	case requested == "none":
		return Account{}, nil
	case requested == "":
		account := Account{Name: Infer(objects, custom)}
		if account.Name == "" && len(bound) > 0 {
			account.Warning = "RBAC is not tested, because the controller's account is unclear; " +
				"set service-account in stopgap.yaml to none or one of " + found
		}
		return account, nil
	case slices.Contains(bound, requested):
		return Account{Name: requested}, nil
	}
	return Account{}, protocol.InputErrorf("the ServiceAccount %s has no role binding in the inputs; "+
		"set service-account in stopgap.yaml to none or the NAMESPACE/NAME of one that has (found: %s)", requested, cmp.Or(found, "none"))
}

// Namespace returns "" for an administrator.
func (a Account) Namespace() string {
	namespace, _, _ := strings.Cut(a.Name, "/")
	return namespace
}

// User returns the user to impersonate, or "" for an administrator.
func (a Account) User() string {
	namespace, name, _ := strings.Cut(a.Name, "/")
	if name == "" {
		return ""
	}
	return "system:serviceaccount:" + namespace + ":" + name
}
