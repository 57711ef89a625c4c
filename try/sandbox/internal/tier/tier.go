// Package tier assigns tests to the tiers of tools/test. A test is quick unless it calls Full.
package tier

import "testing"

// Full ends the test if only the quick tier runs, which is `go test -short`.
func Full(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("belongs to the full tier") // tests/support/go.py does not count this as a skip.
	}
}
