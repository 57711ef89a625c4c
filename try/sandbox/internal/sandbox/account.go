package sandbox

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"stopgap.dev/sandbox/internal/apiserver"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/rbac"
)

// account is the controller's identity.
type account struct {
	name    string // NAMESPACE/NAME of a ServiceAccount; empty for an administrator
	warning string // set if the inputs have RBAC that is not applied
}

// chooseAccount sets the controller's identity from Campaign.service_account and the objects.
func (s *sandbox) chooseAccount(requested string) error {
	if err := s.aggregateRoles(); err != nil {
		return err
	}
	bound := slices.Sorted(maps.Keys(rbac.Grants(s.snapshots.Objects())))
	s.account = account{}
	switch {
	case requested == "none":
	case requested == "":
		if s.account.name = rbac.Infer(s.snapshots.Objects(), s.customResources()); s.account.name == "" && len(bound) > 0 {
			s.account.warning = "RBAC is not tested, because the controller's account is unclear; set service-account in stopgap.yaml to none or one of " + strings.Join(bound, ", ")
		}
	case slices.Contains(bound, requested):
		s.account.name = requested
	default:
		return protocol.InputErrorf("the ServiceAccount %s has no role binding in the inputs; set service-account in stopgap.yaml to none or the NAMESPACE/NAME of one that has (found: %s)",
			requested, cmp.Or(strings.Join(bound, ", "), "none"))
	}
	namespace, name, _ := strings.Cut(s.account.name, "/")
	if s.proxy.User = ""; name != "" {
		s.proxy.User = "system:serviceaccount:" + namespace + ":" + name
	}
	return s.writeCredentials(cmp.Or(s.pods.namespace, namespace, s.namespace))
}

// customResources returns the resources of the input CRDs.
func (s *sandbox) customResources() (all []schema.GroupResource) {
	for _, o := range s.snapshots.Hidden() {
		if o.GetKind() == "CustomResourceDefinition" {
			all = append(all, schema.ParseGroupResource(o.GetName()))
		}
	}
	return all
}

// aggregateRoles fills in the rules of aggregated ClusterRoles, such as "edit".
func (s *sandbox) aggregateRoles() error {
	if _, err := s.snapshots.Refresh(); err != nil {
		return err
	}
	for _, role := range rbac.Aggregate(append(s.snapshots.Hidden(), s.snapshots.Objects()...)) {
		body, err := json.Marshal(role)
		if err != nil {
			return err
		}
		code, response, err := s.upstream.Admin(http.MethodPut, "/apis/rbac.authorization.k8s.io/v1/clusterroles/"+role.Name, "application/json", body)
		if err != nil {
			return err
		}
		if code != http.StatusOK {
			return fmt.Errorf("aggregating ClusterRole %s: %s", role.Name, apiserver.ErrorMessage(response))
		}
	}
	_, err := s.snapshots.Refresh()
	return err
}
