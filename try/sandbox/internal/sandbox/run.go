package sandbox

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/election"
	"stopgap.dev/sandbox/internal/health"
	"stopgap.dev/sandbox/internal/idle"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/proxy"
)

// run is one execution of the controller from a snapshot. It implements proxy.Host.
type run struct {
	sandbox  *sandbox
	request  *protocol.RunRequest
	fault    *protocol.Fault
	hook     hook // may be nil
	began    time.Time
	requests *idle.Requests
	session  *proxy.Session
	errors   *health.Errors
	activity activity
	log      runLog

	// The run is over when ctx is done. Its cause is an ending or a failure.
	ctx      context.Context
	stop     context.CancelCauseFunc
	watchdog *watchdog // enforces RunRequest.timeout_ms

	sync.Mutex                    // serializes the writes of all writers, and guards the rest
	state      *protocol.Snapshot // the part of the state that is not in etcd
	name       string             // ID of the snapshot after the last change
	traffic    string             // of the dependency, after the last dump at an idle point
	journal    journal
	tracker    *convergence.Tracker
	stage      stage
	steps      steps
	replicas   []*replica
	startup    startup
	restarts   uint32
	killAt     time.Time // the end of the grace period; zero before SIGTERM
	locks      *election.Locks
	leadership leadership
	builtIn    builtIn
	readiness  *health.Readiness
	unmet      map[int][]string // expectations, by step
	fired      bool             // for the faults that the proxy does not inject
	stopwatch  stopwatch

	hasAppFiles bool // at any time in the run
}

// hook is a fault that needs control at idle points. Its methods are called without the run's lock.
type hook interface {
	// atIdle reports whether it has acted, after which the system may be busy again.
	atIdle() bool
	// pending reports whether the fault is in progress, which prevents convergence and long jumps.
	pending() bool
}

// ending is the cause of a run that ends without a failure of the sandbox.
type ending protocol.Ended_Reason

func (e ending) Error() string { return protocol.Ended_Reason(e).String() }

// check ends the run if err is not nil, and reports whether it is nil.
func (r *run) check(err error) bool {
	if err != nil {
		r.stop(err)
	}
	return err == nil
}

func (r *run) injects(kind protocol.Fault_Kind) bool { return r.fault.GetKind() == kind }

// Now implements proxy.Host.
func (r *run) Now() time.Time { return r.sandbox.clock.Now() }

// run executes a request and sends its responses, unless it returns an error.
func (s *sandbox) run(q *protocol.RunRequest) error {
	for isCautious := false; ; isCautious = true {
		r, err := s.begin(q)
		if err != nil {
			return err
		}
		r.Lock()
		r.leadership.isCautious = isCautious
		r.Unlock()
		r.loop()
		r.end()
		if err := s.server.Err(); err != nil {
			return err
		}
		cause := context.Cause(r.ctx)
		if reason, ok := cause.(ending); ok {
			s.dependency.isProfiled = true
			r.reportEnd(protocol.Ended_Reason(reason))
			return nil
		} else if !errors.Is(cause, errLeaseOverrun) {
			return cause
		}
	}
}

// begin restores the snapshot, injects any startup fault, and starts the controller.
func (s *sandbox) begin(q *protocol.RunRequest) (*run, error) {
	r := &run{
		sandbox: s, request: q, fault: q.Fault, name: q.Snapshot, requests: idle.NewRequests(),
		errors: health.NewErrors(s.allowErrors), readiness: health.NewReadiness(s.allowUnready), unmet: map[int][]string{},
		activity: activity{retries: convergence.Retries{}}, stopwatch: stopwatch{began: time.Now()},
	}
	r.ctx, r.stop = context.WithCancelCause(context.Background())
	staleVersion, err := r.restore()
	if err != nil {
		return nil, err
	}
	r.stopwatch.restore = time.Since(r.stopwatch.began)
	r.session = s.proxy.NewSession(proxy.Config{
		Host: r, Kinds: s.kinds, Requests: r.requests, Fault: r.fault, StaleVersion: staleVersion, MaxHold: s.horizon / 4,
		Exempt:      s.installsCertificate,
		BeforeEvent: r.beforeEvent,
	})
	if s.isolated && (r.injects(protocol.Fault_SECOND_PROCESS) || r.injects(protocol.Fault_PAUSED_LEADER) || s.interceptDependency) {
		if err := s.openNetwork(); err != nil {
			return nil, err
		}
	}
	if r.injects(protocol.Fault_PAUSED_LEADER) {
		r.hook = newPausedLeader(r)
	}
	r.watchdog = newWatchdog(r.timeout(), func() { r.stop(ending(protocol.Ended_TIMEOUT)) })
	s.proxy.SetSession(r.session)
	r.Lock()
	r.injectBeforeStart()
	r.beginStage()
	err = r.addReplica()
	r.Unlock()
	if err != nil {
		r.end()
		return nil, err
	}
	return r, nil
}

// timeout returns the real time allowed for reaching a convergence point.
func (r *run) timeout() time.Duration {
	timeout := time.Duration(r.request.TimeoutMs) * time.Millisecond
	if !r.sandbox.clock.Virtual() {
		timeout += startupHorizons * r.sandbox.horizon
	}
	return timeout
}

// restore resets the cluster, the external state and the clock. For a STALE_STATE fault, it puts
// the older snapshot into the storage's history and returns its resourceVersion.
func (r *run) restore() (staleVersion uint64, err error) {
	s := r.sandbox
	if r.state, err = s.snapshots.Load(r.name); err != nil {
		return 0, err
	}
	s.stopApplication()
	s.clock.Set(time.UnixMilli(r.state.TimeMs))
	restore := s.snapshots.Restore
	if r.injects(protocol.Fault_STALE_STATE) {
		older, err := s.snapshots.Load(r.fault.Snapshot)
		if err == nil {
			err = restore(older)
		}
		if err != nil {
			return 0, err
		}
		staleVersion, restore = older.Version, s.snapshots.Advance
	}
	if err := restore(r.state); err != nil {
		return 0, err
	}
	objects := s.snapshots.ByKey()
	if err := s.loadExternal(r.state); err != nil {
		return 0, err
	}
	s.clock.Set(time.UnixMilli(r.state.TimeMs)) // the stub may have taken time to start
	clear(s.cluster.failed)
	r.began = r.Now()
	r.tracker = convergence.NewTracker(s.horizon, r.began)
	r.journal = journal{objects: objects, repeats: map[string]int{}, attempts: convergence.NewTracker(s.horizon, r.began)}
	var locks []*unstructured.Unstructured
	for _, key := range r.state.Locks {
		locks = append(locks, r.journal.objects[key])
	}
	hostname, _ := os.Hostname()
	r.locks = election.NewLocks(hostname, locks)
	return staleVersion, nil
}

func (r *run) injectBeforeStart() {
	switch r.fault.GetKind() {
	case protocol.Fault_NO_CLUSTER_FAULTS:
		r.state.ClusterFaults, r.fired = slices.Clone(r.sandbox.cluster.faults), true
	case protocol.Fault_EARLY_STEP:
		r.applyEarlySteps()
	case protocol.Fault_DOWNTIME:
		if r.name == r.sandbox.start { // this reference run reveals values derived from resourceVersions
			r.sandbox.server.Storage.Skip(1111)
		}
		r.passDowntime(time.Duration(r.fault.Seconds) * time.Second)
		r.fired = true
	}
}

// end kills the controller, ends its proxy session, and waits for any write in progress.
func (r *run) end() {
	r.watchdog.Stop()
	r.killReplicas()
	r.Lock()
	defer r.Unlock()
	r.recordExternal()
	r.stop(nil)
}

func (r *run) reportEnd(reason protocol.Ended_Reason) {
	r.Lock()
	defer r.Unlock()
	first := r.replicas[0].process
	code, lines := first.ExitCode(), first.Output.Lines(20)
	if reason == protocol.Ended_FINISHED && r.isStuck(lines) {
		reason = protocol.Ended_TIMEOUT
	}
	r.flush()
	r.sandbox.out.Send(&protocol.Ended{
		Reason: reason, Code: int32(code), Snapshot: r.name, Ms: r.Now().Sub(r.began).Milliseconds(),
		Output: lines, Hint: r.hintAt(reason, code, lines), Health: r.healthAt(reason),
		Watched: r.session.Watched(), StaleReadable: r.session.StaleReadable(), ReadDirectly: r.session.ReadDirectly(),
		FaultFired: r.fired || r.session.Fired(), Restarts: r.restarts, Timing: r.stopwatch.timing(),
		Log: r.log.save(r.sandbox.dir),
	})
}
