package rbac

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"
)

// parse reads one object per line. The default apiVersion is RBAC's.
func parse(t *testing.T, text string) (objects []*unstructured.Unstructured) {
	for line := range strings.Lines(text) {
		o := map[string]any{"apiVersion": "rbac.authorization.k8s.io/v1"}
		if err := yaml.Unmarshal([]byte(line), &o); err != nil {
			t.Fatal(err)
		}
		objects = append(objects, &unstructured.Unstructured{Object: o})
	}
	return objects
}

func grant(name, rule string) string {
	return fmt.Sprintf(`{kind: Role, metadata: {namespace: shop, name: %[1]s}, rules: [{apiGroups: ["", example.dev], %[2]s}]}
{kind: RoleBinding, metadata: {namespace: shop}, roleRef: {kind: Role, name: %[1]s}, subjects: [{kind: ServiceAccount, name: %[1]s}]}
`, name, rule)
}

func TestInfer(t *testing.T) {
	const reconcile = "resources: [apps], verbs: [list, patch]"
	operator := grant("operator", reconcile)
	for name, c := range map[string]struct{ objects, want string }{
		"no RBAC":            {"", ""},
		"one account":        {operator, "shop/operator"},
		"wildcards":          {grant("a", `resources: ["*"], verbs: ["*"]`), "shop/a"},
		"two candidates":     {operator + grant("b", reconcile), ""},
		"with a reader":      {operator + grant("b", "resources: [apps], verbs: [list]"), "shop/operator"},
		"only built-in kind": {grant("b", `resources: [pods], verbs: ["*"]`), ""},
		"only one object":    {grant("b", reconcile+", resourceNames: [a]"), ""},
		"named by an App":    {grant("b", reconcile) + "{apiVersion: example.dev/v1, kind: App, spec: {pods: [{serviceAccountName: b}]}}", ""},
		"own Deployment":     {operator + "{apiVersion: apps/v1, kind: Deployment, spec: {template: {spec: {serviceAccountName: operator}}}}", "shop/operator"},
	} {
		if got := Infer(parse(t, c.objects), []schema.GroupResource{{Group: "example.dev", Resource: "apps"}}); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAggregateIsTransitive(t *testing.T) {
	changed := Aggregate(parse(t, `{kind: ClusterRole, metadata: {name: a}, aggregationRule: {clusterRoleSelectors: [{matchLabels: {to: a}}]}}
{kind: ClusterRole, metadata: {name: b, labels: {to: a}}, aggregationRule: {clusterRoleSelectors: [{matchLabels: {to: b}}]}}
{kind: ClusterRole, metadata: {name: c, labels: {to: b}}, rules: [{verbs: [get]}]}
{kind: ClusterRole, metadata: {name: d}, rules: [{verbs: [delete]}]}`))
	if len(changed) != 2 {
		t.Fatalf("changed: %v", changed)
	}
	for _, role := range changed {
		if len(role.Rules) != 1 || role.Rules[0].Verbs[0] != "get" {
			t.Errorf("%s has the rules %v", role.Name, role.Rules)
		}
	}
}
