package health

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestABuiltInKindWithTheNameOfASampleIsInTheView(t *testing.T) {
	objects := []*unstructured.Unstructured{
		{Object: map[string]any{"apiVersion": "db.example.com/v1", "kind": "Role"}},
		{Object: map[string]any{"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role"}},
		{Object: map[string]any{"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding"}},
	}
	views := ViewsOf(objects, nil, isCustom)
	if len(views) != 2 || views[1].Kind != "Role" {
		t.Errorf("views: got %v, want both Roles", views)
	}
}
