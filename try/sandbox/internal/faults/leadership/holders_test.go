package leadership

import (
	"fmt"
	"testing"
	"time"
)

func TestALockIsAbandonedOnceNobodyHasWrittenItForATakeover(t *testing.T) {
	const renewed, abandoned, neither = "[Lease /leader] []", "[] [Lease /leader]", "[] []"
	f := newFixture(false)
	expect := func(when, want string) {
		t.Helper()
		if got := fmt.Sprint(f.Liveness()); got != want {
			t.Errorf("renewed and abandoned locks %s: got %s, want %s", when, got, want)
		}
	}
	expect("after the election", neither)
	f.clock.Elapsed += time.Hour
	f.write("first")
	f.clock.Elapsed += 90 * time.Second
	expect("while a candidate may be waiting", renewed)
	f.clock.Elapsed += time.Second
	expect("although the holder's process runs", abandoned)
	f.write("second")
	f.write("second")
	expect("after a takeover", renewed)
	f.write("")
	expect("just after a release", neither)
	f.clock.Elapsed += time.Hour
	expect("long after a release", abandoned)

	f.Leadership = New(f.config)
	expect("at the start of the next run", neither)
	f.clock.Elapsed += time.Hour
	expect("if that run never acquires it", abandoned)
}
