//go:build manager

package managertest

import (
	"net/http"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

func startLeader(t *testing.T) *manager {
	setUp(t)
	return newManager(t).start().awaitLog("controllers started")
}

func TestShutdownFinishesThePassAndReleasesTheLease(t *testing.T) {
	m := startLeader(t)
	isHolding, release := m.hold(func(q *http.Request) bool { return q.URL.Path == jobs(t) })
	schema := must(create(resource(t, "PtahSchema", "a")))
	await(t, "the Job's create", isHolding)
	m.signal(syscall.SIGTERM)
	expect(t, "/readyz", m.awaitLog("waiting for running passes").endpoint("/readyz"), "^503")
	expect(t, "leader", leader(), "_")
	release()
	m.expectExit(0, "OperationStarted")
	awaitJob(t, schema)
	expect(t, "leader", leader(), "^$")
}

func TestShutdownAbortsAStuckPassAndKeepsTheLease(t *testing.T) {
	m := startLeader(t)
	standby, holder := newManager(t).start().awaitLog("waiting for Lease"), leader()
	isHolding, _ := m.hold(func(q *http.Request) bool { return q.URL.Path == jobs(t) })
	must(create(resource(t, "PtahSchema", "a")))
	await(t, "the Job's create", isHolding)
	m.signal(syscall.SIGTERM)
	m.expectExit(0, "cancelled")
	expect(t, "leader", leader(), holder.(string)) // renewed for longer than its duration
	standby.signal(syscall.SIGTERM)
	standby.expectExit(0, "")
}

func TestPartitionedLeaderExitsBeforeTheTakeover(t *testing.T) {
	old := startLeader(t)
	standby := newManager(t).start().awaitLog("waiting for Lease")
	awaitJob(t, must(create(resource(t, "PtahMigration", "a")))) // uses the standby's webhooks
	expect(t, "/readyz", standby.endpoint("/readyz"), "^200")
	expect(t, "metrics", standby.endpoint("/metrics"), "\nptah_leader 0")
	old.hold(func(*http.Request) bool { return true })
	standby.awaitLog("controllers started")
	expect(t, "the old leader has exited", old.hasExited.Load(), "true")
	old.expectExit(1, "leader election lost")
	expect(t, "metrics", standby.endpoint("/metrics"), "\nptah_leader 1")
	awaitJob(t, must(create(resource(t, "PtahMigration", "b"))))
}

func TestPausedLeaderDoesNotWriteAfterATakeover(t *testing.T) {
	m := startLeader(t)
	m.signal(syscall.SIGSTOP)
	var hasRead atomic.Bool
	schema := must(create(resource(t, "PtahSchema", "a")))
	_, release := m.hold(func(q *http.Request) bool {
		hasRead.CompareAndSwap(false, q.URL.Path == schema.path())
		return q.URL.Path == leaderLease
	})
	must(patch(leaderLease, `spec: {holderIdentity: successor}`))
	time.Sleep(10 * time.Second)
	m.signal(syscall.SIGCONT)
	await(t, "a pass", func() bool { return hasRead.Load() || m.hasExited.Load() })
	time.Sleep(500 * time.Millisecond)
	release()
	m.expectExit(1, "leader election lost")
	expect(t, "status", get(schema.path())["status"], "^<nil>$")
	expect(t, "leader", leader(), "successor")
}
