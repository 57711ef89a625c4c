// Package rbac finds the controller's ServiceAccount among the initial objects, and aggregates
// ClusterRoles. Authorization itself is done by kube-apiserver.
package rbac

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// decode converts the stored RBAC objects of some kinds. A Role fits the type of a ClusterRole.
func decode[T any](objects []*unstructured.Unstructured, kinds ...string) (all []*T) {
	for _, o := range objects {
		if o.GroupVersionKind().Group == rbacv1.GroupName && slices.Contains(kinds, o.GetKind()) {
			if typed := new(T); runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, typed) == nil {
				all = append(all, typed)
			}
		}
	}
	return all
}

// Grants returns the rules that objects bind to each ServiceAccount, by NAMESPACE/NAME. An account
// is listed even if its roles are not among objects.
func Grants(objects []*unstructured.Unstructured) map[string][]rbacv1.PolicyRule {
	roles := map[[2]string][]rbacv1.PolicyRule{}
	for _, role := range decode[rbacv1.ClusterRole](objects, "Role", "ClusterRole") {
		roles[[2]string{role.Namespace, role.Name}] = role.Rules
	}
	grants := map[string][]rbacv1.PolicyRule{}
	for _, binding := range decode[rbacv1.RoleBinding](objects, "RoleBinding", "ClusterRoleBinding") {
		role := [2]string{binding.Namespace, binding.RoleRef.Name}
		if binding.RoleRef.Kind == "ClusterRole" {
			role[0] = ""
		}
		for _, subject := range binding.Subjects {
			if subject.Kind == rbacv1.ServiceAccountKind {
				account := cmp.Or(subject.Namespace, binding.Namespace) + "/" + subject.Name
				grants[account] = append(grants[account], roles[role]...)
			}
		}
	}
	return grants
}

// Infer returns the only account that may list and modify one of the custom resources, or "" if
// there is not exactly one. An account that a custom object names belongs to the operand's Pods.
func Infer(objects []*unstructured.Unstructured, custom []schema.GroupResource) string {
	var candidates []string
	for account, rules := range Grants(objects) {
		_, name, _ := strings.Cut(account, "/")
		isOperand := slices.ContainsFunc(objects, func(o *unstructured.Unstructured) bool {
			isCustom := slices.ContainsFunc(custom, func(r schema.GroupResource) bool { return r.Group == o.GroupVersionKind().Group })
			return isCustom && namesAccount(o.Object["spec"], name, false)
		})
		if !isOperand && slices.ContainsFunc(custom, func(r schema.GroupResource) bool { return mayReconcile(rules, r) }) {
			candidates = append(candidates, account)
		}
	}
	if len(candidates) != 1 {
		return ""
	}
	return candidates[0]
}

func mayReconcile(rules []rbacv1.PolicyRule, r schema.GroupResource) bool {
	reads, writes := false, false
	for _, rule := range rules {
		if includes(rule.APIGroups, r.Group) && len(rule.ResourceNames) == 0 {
			if includes(rule.Resources, r.Resource) && includes(rule.Verbs, "list", "watch") {
				reads = true
			}
			if includes(rule.Resources, r.Resource, r.Resource+"/status", "*/status") && includes(rule.Verbs, "update", "patch") {
				writes = true
			}
		}
	}
	return reads && writes
}

func includes(granted []string, anyOf ...string) bool {
	return slices.ContainsFunc(granted, func(g string) bool { return g == "*" || slices.Contains(anyOf, g) })
}

// namesAccount reports whether name occurs under a field such as serviceAccountName.
func namesAccount(value any, name string, inField bool) bool {
	switch value := value.(type) {
	case string:
		return inField && value == name
	case []any:
		return slices.ContainsFunc(value, func(item any) bool { return namesAccount(item, name, inField) })
	case map[string]any:
		for field, item := range value {
			if namesAccount(item, name, inField || strings.Contains(strings.ToLower(field), "serviceaccount")) {
				return true
			}
		}
	}
	return false
}

// Aggregate returns the ClusterRoles that lack rules which their aggregationRule selects, with those
// rules added. In a cluster, kube-controller-manager's clusterrole-aggregation controller does this.
func Aggregate(objects []*unstructured.Unstructured) (changed []*rbacv1.ClusterRole) {
	roles := decode[rbacv1.ClusterRole](objects, "ClusterRole")
	for again := true; again; { // aggregated roles select each other: admin includes edit
		again = false
		for _, role := range roles {
			if role.AggregationRule != nil && addSelectedRules(role, roles) {
				again = true
				if !slices.Contains(changed, role) {
					changed = append(changed, role)
				}
			}
		}
	}
	return changed
}

func addSelectedRules(role *rbacv1.ClusterRole, roles []*rbacv1.ClusterRole) bool {
	before := len(role.Rules)
	for _, term := range role.AggregationRule.ClusterRoleSelectors {
		selector, err := metav1.LabelSelectorAsSelector(&term)
		for _, other := range roles {
			if err != nil || !selector.Matches(labels.Set(other.Labels)) {
				continue
			}
			for _, rule := range other.Rules {
				if !slices.ContainsFunc(role.Rules, func(r rbacv1.PolicyRule) bool { return reflect.DeepEqual(r, rule) }) {
					role.Rules = append(role.Rules, rule)
				}
			}
		}
	}
	return len(role.Rules) > before
}
