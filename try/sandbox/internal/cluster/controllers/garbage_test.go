package controllers

import (
	"fmt"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// owned returns a ConfigMap with the given owner references.
func owned(name, namespace, owners string) string {
	return fmt.Sprintf(`
apiVersion: v1
kind: ConfigMap
metadata: {name: %s, namespace: %s, ownerReferences: [%s]}
---
`, name, namespace, owners)
}

func TestCollectsObjectsWithoutOwners(t *testing.T) {
	// The Secret gets the UID uid-1.
	const root = `
apiVersion: v1
kind: Secret
metadata: {name: root, namespace: a}
---
`
	for _, test := range []struct{ name, owners, namespace, kind string }{
		{name: "without owners"},
		{name: "its owner lives", owners: "{apiVersion: v1, kind: Secret, name: root, uid: uid-1}"},
		{
			name: "one of two owners lives",
			owners: "{apiVersion: v1, kind: Secret, name: root, uid: uid-1}, " +
				"{apiVersion: v1, kind: Secret, name: gone, uid: x}",
		},
		{
			name:   "its owner's kind is not served",
			owners: "{apiVersion: old.example.com/v1, kind: Old, name: gone, uid: x}",
		},
		{
			name:   "without namespace, owned by one with",
			owners: "{apiVersion: example.com/v1, kind: Thing, name: gone, uid: x}",
			kind:   "Namespace",
		},
		{name: "gone: of another uid", owners: "{apiVersion: v1, kind: Secret, name: root, uid: x}"},
		{
			name:      "gone: in another namespace",
			owners:    "{apiVersion: v1, kind: Secret, name: root, uid: uid-1}",
			namespace: "b",
		},
		{
			name:   "gone: a custom owner that was deleted",
			owners: "{apiVersion: example.com/v2, kind: Thing, name: gone, uid: x}",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			namespace, gone := "a", test.name[:5] == "gone:"
			if test.namespace != "" {
				namespace = test.namespace
			}
			manifest := root + owned("child", namespace, test.owners)
			if test.kind != "" {
				manifest = fmt.Sprintf(`
apiVersion: v1
kind: %s
metadata: {name: child, ownerReferences: [%s]}`, test.kind, test.owners)
			}
			s := newStore(t, manifest)
			s.options.Kinds = map[schema.GroupKind]Kind{
				{Group: "example.com", Kind: "Thing"}: {Resource: "things", Namespaced: true},
			}
			s.settle()
			left := slices.ContainsFunc(s.keys(""), func(key string) bool {
				return key == "ConfigMap/"+namespace+"/child" || key == "Namespace/child"
			})
			if want := !gone; left != want {
				t.Errorf("the dependent remains: got %v, want %v", left, want)
			}
		})
	}
}

func TestDeletionSpreadsAsItsPolicySays(t *testing.T) {
	const family = `
apiVersion: v1
kind: Secret
metadata: {name: root, namespace: a}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: child
  namespace: a
  ownerReferences:
  - {apiVersion: v1, kind: Secret, name: root, uid: uid-1, blockOwnerDeletion: true}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: grandchild
  namespace: a
  ownerReferences:
  - {apiVersion: v1, kind: ConfigMap, name: child, uid: uid-3, blockOwnerDeletion: true}`
	for _, test := range []struct {
		policy string
		left   int
		last   string
	}{
		{policy: "Background", left: 0, last: "garbage collector: delete ConfigMap/a/grandchild"},
		{policy: "Foreground", left: 0, last: "garbage collector: patch Secret/a/root"},
		{policy: "Orphan", left: 2, last: "garbage collector: patch Secret/a/root"},
	} {
		t.Run(test.policy, func(t *testing.T) {
			s := newStore(t, family)
			s.settle()
			s.remove("Secret/a/root", test.policy)
			s.settle()
			s.expectCount("remaining dependents", "ConfigMap/a/", test.left)
			s.expectCount("remaining owners", "Secret/", 0)
			if last := s.acts[len(s.acts)-1]; last != test.last {
				t.Errorf("last request: got %q, want %q", last, test.last)
			}
		})
	}
}

// An owner that the store does not list still keeps its dependents, if its UID matches.
func TestKeepsObjectsWithHiddenOwners(t *testing.T) {
	owner := &unstructured.Unstructured{Object: fields{
		"apiVersion": "v1",
		"kind":       "Secret",
		"metadata":   fields{"name": "root", "namespace": "a", "uid": "hidden"},
	}}
	for uid, want := range map[string]int{"hidden": 1, "other": 0} {
		s := newStore(t, owned("child", "a", "{apiVersion: v1, kind: Secret, name: root, uid: "+uid+"}"))
		s.options.Hidden = func() []*unstructured.Unstructured { return []*unstructured.Unstructured{owner} }
		s.settle()
		if got := len(s.keys("ConfigMap/")); got != want {
			t.Errorf("owner UID %q: %d dependents remain, want %d", uid, got, want)
		}
	}
}
