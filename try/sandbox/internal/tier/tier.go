// Package tier assigns tests to the tiers of tools/test. A test is quick unless it calls Full or Nightly.
package tier

import (
	"os"
	"testing"
)

// Full ends the test if only the quick tier runs, which is `go test -short`.
func Full(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("belongs to the full tier") // tests/support/go.py does not count this as a skip.
	}
}

// Nightly also ends the test if tools/test runs the full tier. Plain `go test` runs it.
func Nightly(t testing.TB) {
	t.Helper()
	Full(t)
	if os.Getenv("STOPGAP_TIER") == "full" {
		t.Skip("belongs to the nightly tier")
	}
}
