package builtin

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/testing/fake"
)

// retryTimes lets the built-in controllers work for a while, and returns the time of each request.
func (f *fixture) retryTimes(end time.Duration) (times []time.Duration) {
	for f.clock.Elapsed <= end {
		for f.Step() {
			times = append(times, f.clock.Elapsed)
		}
		if f.Deadline().IsZero() {
			break
		}
		f.clock.Elapsed += f.Deadline().Sub(f.clock.Now())
	}
	return times
}

// retainingFixture has two expired Jobs, of which admission keeps the first.
func retainingFixture(t *testing.T, code int, message string) *fixture {
	const ttl = "ttlSecondsAfterFinished: 0"
	f := newFixture(t, "ttl-after-finished", finishedJob("a", ttl), finishedJob("b", ttl))
	f.retained, f.code, f.message = "a", code, message
	f.config.PodPeriod = PodPeriod(time.Hour)
	return f
}

func (f *fixture) expectOnlyJobA(t *testing.T) {
	t.Helper()
	if left := f.store.Objects(); len(left) != 1 || left[0].GetName() != "a" {
		t.Errorf("objects after the requests %q: got %v, want only the Job a", f.requests, left)
	}
}

func TestARefusalHoldsUpNoOtherObjectInARunOrDuringSetUp(t *testing.T) {
	for code, message := range map[int]string{400: "denied", 403: "forbidden", 409: "conflict", 422: "invalid", 500: "failed calling webhook a"} {
		f := retainingFixture(t, code, message)
		f.Drain()
		f.expectOnlyJobA(t)
		if len(f.blocked) != 1 || f.blocked[0].Name != "a" || f.blocked[0].Message != message {
			t.Errorf("blocked writes after the status %d: got %v, want that of the Job a", code, f.blocked)
		}
		f = retainingFixture(t, code, message)
		fake.Check(t, f.cluster.Converge(func() error { return nil }))
		f.expectOnlyJobA(t)
	}
}

func TestARejectedActionIsRetriedWithABackOffAndRecordedOnce(t *testing.T) {
	f := newFixture(t, "replicaset", replicaSet())
	f.store.Objects()[0].Object["status"] = map[string]any{
		"replicas": 0, "fullyLabeledReplicas": 0, "readyReplicas": 0, "availableReplicas": 0, "observedGeneration": 0,
	}
	f.code, f.message = http.StatusForbidden, "over quota"
	const ms = time.Millisecond
	if got, want := f.retryTimes(100*ms), []time.Duration{0, 5 * ms, 15 * ms, 35 * ms, 75 * ms}; !slices.Equal(got, want) {
		t.Errorf("times of the requests: got %v, want %v", got, want)
	}
	if late := f.retryTimes(2 * time.Hour); late[len(late)-1]-late[len(late)-2] != 1000*time.Second {
		t.Errorf("times of the later requests: got %v, want 1000 s between the last ones", late)
	}
	if want := []string{"create Pod"}; !slices.Equal(f.events, want) {
		t.Errorf("recorded writes: got %q, want %q", f.events, want)
	}
	if len(f.blocked) != 1 || f.blocked[0].Kind != "Pod" || !slices.Equal(f.blocked[0].OwnerUids, []string{"set"}) {
		t.Errorf(`blocked writes: got %v, want one with the kind "Pod" and the owner "set"`, f.blocked)
	}
}

func TestAWebhookThatIsDownLeavesNoRecord(t *testing.T) {
	f := retainingFixture(t, http.StatusInternalServerError, "failed calling webhook a")
	f.retryTimes(time.Second)
	if want := []string{"delete Job"}; !slices.Equal(f.events, want) {
		t.Errorf("recorded writes: got %q, want only that of the Job b", f.events)
	}
}

func TestALongBackOffEndsSoonAfterAChange(t *testing.T) {
	f := retainingFixture(t, http.StatusForbidden, "retained")
	f.retryTimes(time.Hour)
	f.Drain()
	f.retained = ""
	f.Unblock()
	changedAt := f.clock.Elapsed
	if got, want := f.retryTimes(3*time.Hour), []time.Duration{changedAt + 10*time.Second}; !slices.Equal(got, want) {
		t.Errorf("times of the requests: got %v, want %v", got, want)
	}
	if f.blocked != nil {
		t.Errorf("blocked writes: got %v, want none", f.blocked)
	}
}

func TestEachConvergencePointFollowsOneMoreAttempt(t *testing.T) {
	f := retainingFixture(t, http.StatusForbidden, "retained")
	f.Drain()
	for range 2 {
		before := len(f.requests)
		for f.RetryBeforeConvergence() {
			f.Drain()
		}
		if got := len(f.requests) - before; got != 1 {
			t.Errorf("requests before a convergence point: got %d, want 1", got)
		}
	}
}

func TestARequestThatIsNoLongerNeededIsNotBlocked(t *testing.T) {
	f := retainingFixture(t, http.StatusForbidden, "retained")
	f.Drain()
	f.store.Delete("Job/a")
	f.Drain()
	if f.blocked != nil || !f.Deadline().IsZero() || f.RetryBeforeConvergence() {
		t.Errorf("after the Job is gone: got the blocked writes %v and the deadline %v, want nothing to retry", f.blocked, f.Deadline())
	}
}

func TestAControllerInABusyLoopNeedNotWaitForABackOff(t *testing.T) {
	f := retainingFixture(t, http.StatusForbidden, "retained")
	f.Drain()
	if f.StepWithoutWaiting() {
		t.Error("StepWithoutWaiting while the deletion is refused: got true, want false")
	}
	f.retained = ""
	if !f.StepWithoutWaiting() || len(f.store.Objects()) > 0 {
		t.Errorf("objects after StepWithoutWaiting: got %v, want none", f.store.Objects())
	}
}
