package sandbox

import (
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/election"
	"stopgap.dev/sandbox/internal/health"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/proxy"
)

// run is one execution of the controller from a snapshot. It implements proxy.Host.
type run struct {
	sandbox    *sandbox
	request    *protocol.RunRequest
	fault      *protocol.Fault
	paused     *pausedLeader // nil unless that is the fault
	isCautious bool          // no jump may overrun a lease
	began      time.Time
	session    *proxy.Session
	errors     *health.Errors
	activity   activity
	log        runLog

	// The run is over when ctx is done. Its cause is an ending or a failure.
	ctx      context.Context
	stop     context.CancelCauseFunc
	watchdog *watchdog // enforces RunRequest.timeout_ms

	state      *protocol.Snapshot // the part of the state that is not in etcd
	name       string             // ID of the snapshot after the last change
	dumps      dumps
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

	recorder     *recorder    // nil unless a client replaces the workload
	interference *userRequest // is due at the next convergence point

	hasAppFiles bool     // at any time in the run
	unreachable []string // see Health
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

// Now returns the virtual time.
func (r *run) Now() time.Time { return r.sandbox.world.Now() }

// run executes a request and sends its responses, unless it returns an error.
func (s *sandbox) run(q *protocol.RunRequest) error {
	for isCautious := q.RecordAt != ""; ; isCautious = true {
		r, err := s.begin(q, isCautious)
		if err != nil {
			return err
		}
		r.loop()
		r.end()
		if err := s.server.Err(); err != nil {
			return err
		}
		cause := context.Cause(r.ctx)
		if reason, ok := cause.(ending); ok {
			r.reportEnd(protocol.Ended_Reason(reason))
			return nil
		} else if cause != errLeaseOverrun {
			return r.withLog(cause)
		}
	}
}

// begin restores the snapshot, injects any startup fault, and starts the controller.
func (s *sandbox) begin(q *protocol.RunRequest, isCautious bool) (*run, error) {
	r := &run{
		sandbox: s, request: q, fault: q.Fault, name: q.Snapshot, isCautious: isCautious, fired: q.Fault.GetKind() == protocol.Fault_RACE,
		errors: health.NewErrors(), readiness: health.NewReadiness(), unmet: map[int][]string{},
		activity: activity{retries: convergence.Retries{}},
	}
	r.ctx, r.stop = context.WithCancelCause(context.Background())
	if s.isolated && (r.injects(protocol.Fault_SECOND_PROCESS) || r.injects(protocol.Fault_PAUSED_LEADER) || s.interceptDependency) {
		if err := s.openNetwork(); err != nil {
			return nil, err
		}
	}
	staleVersion, err := r.restore()
	if err != nil {
		s.endWorld()
		return nil, err
	}
	r.session = s.proxy.NewSession(proxy.Config{Host: r, Fault: r.fault, StaleVersion: staleVersion, MaxHold: s.horizon / 4, Exempt: s.installsCertificate})
	if r.injects(protocol.Fault_PAUSED_LEADER) {
		r.paused = &pausedLeader{run: r, takeover: r.session.Takeover}
		r.session.Takeover.IsSecond = r.paused.isSecond
	}
	expire := func() {
		r.stop(ending(protocol.Ended_TIMEOUT))
		s.world.Abort()
	}
	r.watchdog = newWatchdog(r.timeout(), expire)
	unregister := context.AfterFunc(s.interrupted, expire)
	context.AfterFunc(r.ctx, func() { unregister() })
	s.proxy.Session = r.session
	r.injectBeforeStart()
	r.beginStage()
	if err := r.addReplica(); err != nil {
		r.end()
		return nil, err
	}
	return r, nil
}

// beginWorld starts the programs and the generated values of a run from state. Their random numbers
// differ from those of the runs that led there, so a regenerated password does not look retained.
func (s *sandbox) beginWorld(state *protocol.Snapshot, seed uint64, order uint32) error {
	s.upstream.Begin(seed)
	s.entropy = rand.New(rand.NewChaCha8(sha256.Sum256(fmt.Appendln(nil, seed, state.Version, state.TimeMs, state.External, len(state.Execs)))))
	var orderSeed uint64
	if order != 0 {
		orderSeed = seed<<32 | uint64(order)
	}
	return s.world.Reset(time.UnixMilli(state.TimeMs), orderSeed)
}

// endWorld kills all programs, including the stubs.
func (s *sandbox) endWorld() {
	s.proxy.Session = nil
	s.world.Close()
	s.upstream.CloseWebhooks()
	s.stopRelays()
	if s.router != nil {
		s.router.Reset()
	}
}

// timeout returns the real time allowed for reaching a convergence point.
func (r *run) timeout() time.Duration {
	timeout := time.Duration(r.request.TimeoutMs) * time.Millisecond
	if !r.sandbox.world.Virtual() {
		timeout += startupHorizons * r.sandbox.horizon
	}
	return timeout
}

// restore resets the cluster, the external state and the clock. For a STALE_STATE fault, it puts
// the older snapshot into the storage's history and returns its resourceVersion.
func (r *run) restore() (staleVersion int64, err error) {
	s := r.sandbox
	if r.state, err = s.snapshots.Load(r.name); err != nil {
		return 0, err
	}
	s.endWorld()
	s.world.Set(time.UnixMilli(r.state.TimeMs))
	restore := s.snapshots.Restore
	if r.injects(protocol.Fault_STALE_STATE) {
		older, err := s.snapshots.Load(r.fault.Snapshot)
		if err == nil {
			err = restore(older)
		}
		if err != nil {
			return 0, err
		}
		staleVersion, restore = int64(older.Version), s.snapshots.Advance
	}
	if err := restore(r.state); err != nil {
		return 0, err
	}
	objects := s.snapshots.ByKey()
	if err := s.beginWorld(r.state, r.request.Seed, r.fault.GetOrder()); err != nil {
		return 0, err
	}
	if err := s.loadExternal(r.state); err != nil {
		return 0, err
	}
	s.world.Set(time.UnixMilli(r.state.TimeMs + 1000*int64(r.fault.GetSkippedSeconds()))) // the stub may have taken time to start
	r.dumps.note(s.dependency.process)
	clear(s.cluster.failed)
	r.began = r.Now()
	r.tracker = convergence.NewTracker(s.horizon, r.began)
	r.journal = journal{objects: objects, repeats: map[string]int{}, attempts: convergence.NewTracker(s.horizon, r.began)}
	var locks []*unstructured.Unstructured
	for _, key := range r.state.Locks {
		locks = append(locks, r.journal.objects[key])
	}
	r.locks = election.NewLocks(s.networkOf(0).Hostname(), locks)
	return staleVersion, nil
}

func (r *run) injectBeforeStart() {
	r.sandbox.server.Storage.Skip(int64(r.fault.GetSkippedVersions()))
	if r.state.RequestsDone > 0 && !r.injects(protocol.Fault_EARLY_STEP) { // no convergence point lies within a step
		r.steps = steps{due: 1, isOverdue: true}
	}
	switch r.fault.GetKind() {
	case protocol.Fault_NO_CLUSTER_FAULTS:
		r.state.ClusterFaults, r.fired = slices.Clone(r.sandbox.cluster.faults), true
	case protocol.Fault_EARLY_STEP:
		r.applyEarlySteps()
	case protocol.Fault_DOWNTIME:
		r.passDowntime(time.Duration(r.fault.Seconds) * time.Second)
		r.fired = true
	}
}

// end records the last changes of the external state, and kills all programs.
func (r *run) end() {
	if r.sandbox.world.Err() == nil {
		r.recordExternal()
	}
	r.watchdog.Stop()
	r.stop(nil)
	if r.sandbox.router != nil {
		r.unreachable = r.sandbox.router.Unreachable(r.sandbox.snapshots.Objects())
	}
	r.sandbox.endWorld()
}

// longestWait returns the value of Ended.longest_wait_ms.
func (r *run) longestWait() time.Duration {
	if r.dumps.areNeeded || !r.sandbox.world.Virtual() {
		return 0
	}
	return r.tracker.LongestWait() + time.Second
}

func (r *run) reportEnd(reason protocol.Ended_Reason) {
	first, session := r.replicas[0], r.session
	code, lines := first.process.ExitCode(), first.output.Lines(20)
	if reason == protocol.Ended_EXITED {
		lines = first.output.Summary(20)
	}
	r.flush()
	r.sandbox.out.Send(&protocol.Ended{
		Reason: reason, Code: int32(code), Snapshot: r.name, Ms: r.Now().Sub(r.began).Milliseconds(),
		Output: lines, Detail: r.detailAt(reason), Health: r.healthAt(reason),
		Watched: session.Watched(), Notified: session.Notified(), StaleReadable: session.StaleReadable(),
		StreamsLists: session.StreamsLists(), ReadDirectly: session.ReadDirectly(),
		FaultFired: r.fired || session.Fired(), Restarts: r.restarts,
		LongestWaitMs: r.longestWait().Milliseconds(), WasPreempted: r.sandbox.world.WasPreempted,
		Log: r.saveLog(),
	})
}

// detailAt returns the value of Ended.detail.
func (r *run) detailAt(reason protocol.Ended_Reason) string {
	switch reason {
	case protocol.Ended_EXITED:
		return strings.TrimPrefix(r.sandbox.pods.initNote(), "; ")
	case protocol.Ended_TIMEOUT:
		return r.describeTimeout()
	}
	return ""
}

func (r *run) describeTimeout() string {
	done := fmt.Sprintf("made %d writes, most recently %s", len(r.journal.own), strings.Join(r.latest(), ", "))
	if r.startup.phase == beforeFirstRequest {
		done = "requested no resource from the API server"
	} else if len(r.journal.own) == 0 {
		done = "made no writes"
	}
	if r.sandbox.world.WasPreempted {
		done += "; a thread computed for ten seconds without a system call"
	}
	if r.sandbox.interrupted.Err() != nil {
		return "when it was interrupted, it had " + done
	}
	return fmt.Sprintf("after %v of real time (see `timeout`), it had %s", r.timeout(), done)
}
