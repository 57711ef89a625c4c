package proxy

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

func TestUnlockedLists(t *testing.T) {
	const stored = `{"metadata": {"finalizers": ["a"], "labels": {"a": "b"}},
		"spec": {"taints": [{"key": "a"}], "containers": [{"name": "main", "args": ["a"]}]}}`
	const merge, strategic, operations = types.MergePatchType, types.StrategicMergePatchType, types.JSONPatchType
	for _, test := range []struct {
		kind        string
		form        types.PatchType
		patch, want string
	}{
		{"Node", merge, `{"metadata": {"finalizers": ["b"]}, "spec": {"taints": []}}`, "metadata.finalizers spec.taints"},
		{"Node", merge + "; charset=utf-8", `{"metadata": {"finalizers": null, "labels": null}}`, "metadata.finalizers"},
		{"Node", merge, `{"metadata": {"resourceVersion": "7", "finalizers": ["b"]}}`, ""},
		{"Node", merge, `{"metadata": {"resourceVersion": null, "finalizers": ["b"]}}`, "metadata.finalizers"},
		{"Node", merge, `{"spec": {"podCIDRs": null, "unschedulable": true}}`, ""},
		{"Node", strategic, `{"metadata": {"$setElementOrder/finalizers": ["a", "b"], "finalizers": ["b"]}}`, ""},
		{"Node", strategic, `{"metadata": {"finalizers": ["b"]}, "spec": {"taints": [{"key": "b"}]}}`, "spec.taints"},
		{"Node", strategic, `{"metadata": {"finalizers": null, "labels": {"c": "d"}}}`, "metadata.finalizers"},
		{"Pod", strategic, `{"spec": {"containers": [{"name": "main", "image": "b", "env": [{"name": "A"}]}]}}`, ""},
		{"Pod", strategic, `{"spec": {"containers": [{"name": "main", "args": null}]}}`, "spec.containers[].args"},
		{"Pod", strategic, `{"spec": {"containers": [{"name": "b"}, {"$patch": "replace"}]}}`, "spec.containers"},
		{"Node", operations, `[{"op": "add", "path": "/metadata/finalizers/-", "value": "b"}]`, ""},
		{"Node", operations, `[{"op": "remove", "path": "/spec/taints/0"}]`, ""},
		{"Node", operations, `[{"op": "remove", "path": "/spec/taints"}]`, "spec.taints"},
		{"Node", operations, `[{"op": "replace", "path": "/spec", "value": {"taints": []}}]`, "spec.taints"},
		{"Pod", operations, `[{"op": "add", "path": "/spec/containers/0/args", "value": []}]`, "spec.containers[].args"},
		{"Node", operations, `[{"op": "test", "path": "/spec/taints", "value": []}, {"op": "remove", "path": "/spec/taints"}]`, ""},
		{"Node", operations, `[{"op": "remove", "path": "/spec/taints"}, {"op": "test", "path": "/metadata/resourceVersion", "value": "7"}]`, ""},
		{"Node", types.ApplyPatchType, `{"spec": {"taints": []}}`, ""},
		{"Node", merge, `[`, ""},
	} {
		lists := unlockedLists(string(test.form), []byte(test.patch), corev1.SchemeGroupVersion.WithKind(test.kind), []byte(stored))
		if got := strings.Join(lists, " "); got != test.want {
			t.Errorf("%s %s: got %q, want %q", test.form, test.patch, got, test.want)
		}
	}
}
