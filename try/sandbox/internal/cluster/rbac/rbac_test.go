package rbac

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"
)

// parse reads YAML documents. The default apiVersion is RBAC's.
func parse(t *testing.T, text string) (objects []*unstructured.Unstructured) {
	for document := range strings.SplitSeq(text, "\n---\n") {
		if document == "" {
			continue
		}
		o := map[string]any{"apiVersion": "rbac.authorization.k8s.io/v1"}
		if err := yaml.Unmarshal([]byte(document), &o); err != nil {
			t.Fatal(err)
		}
		objects = append(objects, &unstructured.Unstructured{Object: o})
	}
	return objects
}

func grant(name, rule string) string {
	return fmt.Sprintf(`
kind: Role
metadata: {namespace: shop, name: %[1]s}
rules: [{apiGroups: ["", example.dev], %[2]s}]
---
kind: RoleBinding
metadata: {namespace: shop}
roleRef: {kind: Role, name: %[1]s}
subjects: [{kind: ServiceAccount, name: %[1]s}]
---
`, name, rule)
}

func TestInfer(t *testing.T) {
	const reconcile = "resources: [apps], verbs: [list, patch]"
	const app = `
apiVersion: example.dev/v1
kind: App
spec: {pods: [{serviceAccountName: b}]}`
	const deployment = `
apiVersion: apps/v1
kind: Deployment
spec: {template: {spec: {serviceAccountName: operator}}}`
	operator := grant("operator", reconcile)
	custom := []schema.GroupResource{{Group: "example.dev", Resource: "apps"}}
	for name, c := range map[string]struct{ objects, want string }{
		"no RBAC":            {"", ""},
		"one account":        {operator, "shop/operator"},
		"wildcards":          {grant("a", `resources: ["*"], verbs: ["*"]`), "shop/a"},
		"two candidates":     {operator + grant("b", reconcile), ""},
		"with a reader":      {operator + grant("b", "resources: [apps], verbs: [list]"), "shop/operator"},
		"only built-in kind": {grant("b", `resources: [pods], verbs: ["*"]`), ""},
		"only one object":    {grant("b", reconcile+", resourceNames: [a]"), ""},
		"named by an App":    {grant("b", reconcile) + app, ""},
		"own Deployment":     {operator + deployment, "shop/operator"},
	} {
		if got := Infer(parse(t, c.objects), custom); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAggregateIsTransitive(t *testing.T) {
	changed := Aggregate(parse(t, `
kind: ClusterRole
metadata: {name: a}
aggregationRule: {clusterRoleSelectors: [{matchLabels: {to: a}}]}
---
kind: ClusterRole
metadata: {name: b, labels: {to: a}}
aggregationRule: {clusterRoleSelectors: [{matchLabels: {to: b}}]}
---
kind: ClusterRole
metadata: {name: c, labels: {to: b}}
rules: [{verbs: [get]}]
---
kind: ClusterRole
metadata: {name: d}
rules: [{verbs: [delete]}]`))
	if len(changed) != 2 {
		t.Fatalf("changed roles: got %v, want 2", changed)
	}
	for _, role := range changed {
		if len(role.Rules) != 1 || role.Rules[0].Verbs[0] != "get" {
			t.Errorf("rules of %s: got %v, want one with the verb get", role.Name, role.Rules)
		}
	}
}
