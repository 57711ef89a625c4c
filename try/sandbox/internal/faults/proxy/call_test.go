package proxy

import "testing"

func TestPathPatternsOmitIdentifiers(t *testing.T) {
	for path, want := range map[string]string{
		"/api/v1beta1/folders":                              "/api/v1beta1/folders",
		"/users/42/nodes/db-0":                              "/users/*/nodes/db-*",
		"/folders/0b1e6c2a-face-4c1d-9f0e-5a7b3c9d1e2f/acl": "/folders/*/acl",
	} {
		if got := PathPattern(path); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}
