package sandbox

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/builtin"
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/actions"
	"stopgap.dev/sandbox/internal/faults/leadership"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/node/deployment"
	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/node/replicas"
	"stopgap.dev/sandbox/internal/node/stubs"
	"stopgap.dev/sandbox/internal/observe/convergence"
	"stopgap.dev/sandbox/internal/observe/election"
	"stopgap.dev/sandbox/internal/observe/health"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/observe/journal"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/recorder"
	"stopgap.dev/sandbox/internal/run/workload"
)

// run is one execution of the controller from a snapshot. It implements proxy.Host.
type run struct {
	sandbox *sandbox
	request *protocol.RunRequest
	options runOptions
	began   time.Time

	// The run is over when ctx is done. Its cause is an ending or a failure.
	ctx      context.Context
	stop     context.CancelCauseFunc
	watchdog *watchdog // enforces RunRequest.timeout_ms

	state *protocol.Snapshot // the part of the state that is not in etcd
	name  string             // ID of the snapshot after the last change
	saves uint32             // counts the snapshots

	lineage     deployment.Lineage
	latest      map[int]*kubelet.Replica // the last start of each replica
	fileChanges map[string]int           // see hasNewPodFiles

	// The parts that act.
	session  *proxy.Session
	replicas *replicas.Set
	stubs    *stubs.Run
	builtIn  *builtin.Run
	steps    *workload.Progress
	faults   *actions.Injector
	recorder *recorder.Recorder // nil unless a client replaces the workload

	// The parts that observe.
	journal    *journal.Journal
	leadership *leadership.Leadership
	tracker    *convergence.Tracker
	activity   convergence.Activity
	stage      convergence.Stage
	short      convergence.ShortHorizon
	commands   commands
	log        runLog
	probe      *application.Probe // nil unless the run only serves to explain another
	isHotLoop  bool               // that has ended the run, and not the watchdog

	errors       *health.Errors
	views        []*protocol.ClusterView
	achievements *invariant.Achievements
	missing      controllers.MissingFeatures
	premises     invariant.Premises
	stuck        health.StuckPods

	reviewsTokens atomic.Bool // the controller has sent a TokenReview

	// See Ended.
	longestWaitMs   []int64
	hasSilentTimers bool
	hasPodFiles     bool

	// See Observations.
	misses                      []*application.Miss
	realImages, simulatedImages []string
}

type runOptions struct {
	isCautious bool               // no jump overruns a lease
	goal       *protocol.Snapshot // nil unless the run repeats another up to there
	isInstall  bool               // the caller starts the controller
	// onlyWrites is as in proxy.Config.
	onlyWrites func(resource, namespace, name string) bool
}

// ending is the cause of a run that ends without a failure of the sandbox.
type ending protocol.Ended_Reason

func (e ending) Error() string { return protocol.Ended_Reason(e).String() }

// reported returns Ended.reason. A terminating process that keeps the clock from reaching the end of its
// grace period is killed all the same.
func (e ending) reported(isTerminating, wasInterrupted bool) protocol.Ended_Reason {
	reason := protocol.Ended_Reason(e)
	if reason == protocol.Ended_TIMEOUT && isTerminating && !wasInterrupted {
		return protocol.Ended_TERMINATED
	}
	return reason
}

// check ends the run if err is not nil, and reports whether it is nil.
func (r *run) check(err error) bool {
	if err != nil {
		r.stop(err)
	}
	return err == nil
}

func (r *run) isOver() bool { return r.ctx.Err() != nil }

// Now returns the virtual time.
func (r *run) Now() time.Time { return r.sandbox.world.Now() }

// run executes a request and sends its responses, unless it returns an error.
func (s *sandbox) run(q *protocol.RunRequest) error {
	isCautious := q.RecordAt != "" // a client's actions cannot be repeated
	s.hasServedHost = s.hasServedHost || q.RecordAt != ""
	for {
		r, err := begin(s, q, runOptions{isCautious: isCautious})
		if err != nil {
			return err
		}
		r.loop()
		r.end()
		if err := s.checkControlPlane(); err != nil {
			return err
		}
		if err := s.stubs.CheckAlive(); err != nil { // any other ending may only be its consequence
			return r.withLog(err)
		}
		if r.stubs.WasMispredicted() {
			return &protocol.Failure{Source: protocol.Failure_MISPREDICTED, Message: stubs.ErrMispredicted.Error()}
		}
		cause := context.Cause(r.ctx)
		if reason, isEnding := cause.(ending); isEnding {
			return r.reportEnd(reason.reported(r.replicas.IsTerminating(), s.interrupted.Err() != nil))
		}
		if !errors.Is(cause, leadership.ErrLeaseOverrun) {
			return r.withLog(cause)
		}
		isCautious = true
	}
}

// begin restores the snapshot, injects any startup fault, and starts the controller.
func begin(s *sandbox, q *protocol.RunRequest, options runOptions) (*run, error) {
	faults, err := actions.NewInjector(q.Fault)
	if err != nil {
		return nil, err
	}
	known, err := stubs.LoadKnownCommits(s.snapshots, q.KnownCommits)
	if err != nil {
		return nil, err
	}
	if err := s.network.Prepare(faults.Replicas()); err != nil {
		return nil, err
	}
	s.snapshots.TrackCreations(s.start != "" && s.checks.ReadCreated())
	state, staleVersion, err := s.enter(q)
	if err == nil {
		err = s.enterOwnPods(state, q.ReplacesPod)
	}
	if err != nil {
		s.endWorld()
		return nil, err
	}
	s.world.Set(s.world.Now().Add(time.Duration(q.SkippedSeconds) * time.Second))
	r := &run{
		sandbox: s, request: q, options: options, state: state, name: q.Snapshot,
		activity: convergence.NewActivity(), errors: health.NewErrors(), achievements: s.checks.NewAchievements(),
		commands: commands{}, faults: faults, missing: controllers.MissingFeatures{},
		lineage: s.pods.Lineage(state.PodReplacements), latest: map[int]*kubelet.Replica{}, fileChanges: map[string]int{},
	}
	if s.hasImages() && s.opened != nil {
		r.short = convergence.NewShortHorizon(s.horizon, s.opened.Campaign.Horizon != nil)
		for _, waitMs := range q.LongestWaitMs {
			r.short.Derive(time.Duration(waitMs) * time.Millisecond)
		}
	}
	r.ctx, r.stop = context.WithCancelCause(context.Background())
	r.startWatchdog()
	r.attachKubelet()
	if r.isReference() {
		for _, line := range s.installLog {
			r.log.add(line)
		}
	}
	if isNewWorld := state.Origin == nil; isNewWorld {
		if err := r.startCompanions(); err != nil {
			r.watchdog.Stop()
			r.stop(nil)
			s.endWorld()
			return nil, err
		}
	}
	r.began = s.world.Now()
	objects := s.snapshots.ByKey()
	r.connectReplicas(objects, options.isCautious)
	r.connectActors(objects, known)
	s.current, s.proxy.Session = r, r.session
	r.noteGivenState()
	if err := s.cluster.StartManager(); err != nil {
		r.end()
		return nil, err
	}
	s.server.Storage.Skip(int64(q.SkippedVersions))
	if isWithinStep := state.RequestsDone > 0; isWithinStep && q.Fault.GetSteps() == 0 {
		r.steps.Continue() // no convergence point lies within a step
	}
	r.startFaults(staleVersion)
	r.beginStage()
	if options.isInstall {
		return r, nil
	}
	if err := r.replicas.Add(); err != nil {
		r.end()
		return nil, r.withOwnStuckPods(err)
	}
	return r, nil
}

// enter brings the cluster and the World into the state of the request's snapshot; see restore.
func (s *sandbox) enter(q *protocol.RunRequest) (state *protocol.Snapshot, staleVersion int64, err error) {
	if state, err = s.snapshots.Load(q.Snapshot); err != nil {
		return nil, 0, err
	}
	if isLater := s.start != "" && q.Snapshot != s.start; isLater && state.Origin == nil && s.stubs.NeedsHistory() {
		return nil, 0, protocol.InputErrorf("a crash would lose the data of the database or other dependency, " +
			"because a history cannot be repeated in real time; use the virtual clock, or `dependency` with `dependency-restore`")
	}
	if state.Origin == nil {
		if staleVersion, err = restore(s, state, q.Fault); err != nil {
			return nil, 0, err
		}
		err = s.beginWorld(state, q.Seed, q.Fault.GetOrder())
		s.world.Set(time.UnixMilli(state.TimeMs)) // the stubs may have taken time to start
		return state, staleVersion, err
	}
	if err := s.reach(state); err != nil {
		return nil, 0, err
	}
	if q.Fault.GetSnapshot() != "" { // the storage has the history of the repeated run
		older, err := s.snapshots.Load(q.Fault.Snapshot)
		if err != nil {
			return nil, 0, err
		}
		staleVersion = int64(older.Version)
	}
	return state, staleVersion, s.resumeWorld(state, q.Seed, q.Fault.GetOrder())
}

// restore ends the current World, and resets the cluster. If the fault names an older snapshot, it puts that
// snapshot into the storage's history and returns its resourceVersion.
func restore(s *sandbox, state *protocol.Snapshot, fault *protocol.Fault) (staleVersion int64, err error) {
	s.endWorld()
	s.world.Set(time.UnixMilli(state.TimeMs))
	if fault.GetSnapshot() == "" {
		return 0, s.snapshots.Restore(state)
	}
	older, err := s.snapshots.Load(fault.Snapshot)
	if err != nil {
		return 0, err
	}
	if err := s.snapshots.Restore(older); err != nil {
		return 0, err
	}
	return int64(older.Version), s.snapshots.Advance(state)
}

func (r *run) startWatchdog() {
	expire := func() {
		r.stop(ending(protocol.Ended_TIMEOUT))
		r.sandbox.world.Abort()
	}
	r.watchdog = newWatchdog(r.timeout(), expire)
	unregister := context.AfterFunc(r.sandbox.interrupted, expire)
	context.AfterFunc(r.ctx, func() { unregister() })
}

// timeout returns the real time allowed for reaching a convergence point.
func (r *run) timeout() time.Duration {
	timeout := time.Duration(r.request.TimeoutMs) * time.Millisecond
	if !r.sandbox.world.Virtual() {
		timeout += replicas.StartupHorizons * r.sandbox.horizon
	}
	return timeout
}

// connectReplicas creates the parts that follow the controller's processes. objects are the restored ones.
func (r *run) connectReplicas(objects journal.Objects, isCautious bool) {
	s := r.sandbox
	var stored []*unstructured.Unstructured
	for _, key := range r.state.Locks {
		// No process competes for the Lease of one Pod, or for that of a companion.
		if o := objects[key]; o != nil && !r.lineage.IsInName(o) && !s.companions.locks[election.KeyOf(o)] {
			stored = append(stored, o)
		}
	}
	locks := election.NewLocks(s.network.Of(0).Hostname(), stored)
	locks.Expect(r.request.Locks)
	r.tracker = convergence.NewTracker(s.horizon, r.began)
	r.replicas = replicas.New(replicas.Config{
		Clock:       s.world,
		Horizon:     s.horizon,
		Locks:       locks,
		Launch:      r.launch,
		OnLine:      r.logged,
		Disturb:     r.disturb,
		LastChange:  r.tracker.LastChange,
		HasRequests: func() bool { return r.session.HasRequests() },
		HasBacklog:  func() bool { return r.builtIn.IsPending() || r.builtIn.AwaitsPod() },
	})
	r.leadership = leadership.New(leadership.Config{
		Clock:      s.world,
		Locks:      locks,
		Replicas:   r.replicas,
		Objects:    s.snapshots.Objects,
		IsCautious: isCautious,
		Fail:       r.stop,
	})
}

// connectActors creates the journal, and the parts whose writes it records.
func (r *run) connectActors(objects journal.Objects, known stubs.KnownCommits) {
	s, q := r.sandbox, r.request
	r.journal = journal.New(journal.Config{Objects: objects, Locks: r.leadership, Tracker: r.tracker, Horizon: s.horizon, Now: r.began})
	r.stubs = s.stubs.NewRun(stubs.RunConfig{
		State:        r.state,
		Epoch:        s.snapshots.Start,
		MaySkipDumps: len(q.LongestWaitMs) > 0,
		Known:        known,
		Journal:      r.journal,
		Record:       r.Record,
		Exclude:      r.excuse,
		Fail:         r.stop,
	})
	r.session = s.proxy.NewSession(proxy.Config{
		Host:        r,
		Stubs:       containers{r.stubs, r},
		Interceptor: r.faults,
		Trigger:     q.Fault.GetTrigger(),
		MaxHold:     s.horizon / 4,
		OnlyWrites:  r.options.onlyWrites,
	})
	r.stubs.Attach(r.session)
	r.builtIn = s.cluster.NewRun(builtin.RunConfig{
		Session:          r.session,
		External:         r.stubs,
		PodPeriod:        builtin.PodPeriod(s.horizon),
		Record:           r.Record,
		SetBlockedWrites: r.errors.SetBlockedWrites,
		Fail:             r.stop,
		IsOver:           r.isOver,
	})
	r.steps = workload.NewProgress(s.workload.Without(r.request.OmittedSteps).UpTo(r.request.LastStep), workload.RunConfig{
		State:       r.state,
		Clock:       s.world,
		Horizon:     s.horizon,
		IsReference: r.isReference(),
		API:         r.admin,
		Objects:     s.snapshots.Objects,
		Expressions: func() invariant.State { return r.expressionState() },
		Recorder:    r,
		RunClient:   r.runClient,
		OnStep:      r.beginStage,
		Fail:        r.stop,
	})
}

// admin makes a request as an administrator, unless the run is over: another may continue from its state.
func (r *run) admin(method, uri, contentType string, body []byte) (code int, response []byte, err error) {
	if r.isOver() {
		return 0, nil, context.Cause(r.ctx)
	}
	return r.sandbox.upstream.Admin(method, uri, contentType, body)
}

// isReference reports whether the run starts at the initial snapshot, with the controller and no fault.
func (r *run) isReference() bool {
	q := r.request
	isAltered := q.WithoutController || len(q.OmittedSteps) > 0 || r.options.onlyWrites != nil
	return q.Snapshot == r.sandbox.start && q.Fault.GetAction() == "" && !isAltered
}

// absentProcess takes the controller's place for RunRequest.without_controller. It never acts or exits.
type absentProcess struct{}

func (absentProcess) Exited() bool   { return false }
func (absentProcess) ExitCode() int  { return -1 }
func (absentProcess) Terminate()     {}
func (absentProcess) Kill()          {}
func (absentProcess) Paused() bool   { return false }
func (absentProcess) SetPaused(bool) {}

// launch implements replicas.Config.Launch.
func (r *run) launch(l replicas.Launch) (replicas.Process, error) {
	s := r.sandbox
	if err := s.network.Connect(l.Replica, s.stubs.Ports()); err != nil {
		return nil, err
	}
	if l.IsAlone {
		r.leadership.Restarted()
		r.activity = convergence.NewActivity()
	}
	r.activity.Changed(false)
	if r.request.WithoutController {
		r.replicas.Read() // the run must not wait for a first request
		return absentProcess{}, nil
	}
	start := deployment.Start{
		Replica: l.Replica, Command: r.request.Command, Variables: r.request.Environment,
		Replacements: r.state.PodReplacements, Kept: r.keptBy(l.Replica),
	}
	replica, err := s.startReplica(start, s.credentials, l.Output)
	if err != nil {
		return nil, err
	}
	r.latest[l.Replica] = replica
	return replica, nil
}

// end records the last changes of the external state, and kills all programs.
func (r *run) end() {
	s := r.sandbox
	if s.world.Err() == nil {
		r.stubs.RecordChange()
	}
	r.watchdog.Stop()
	r.stop(nil)
	if r.isReference() {
		r.misses = s.network.Router.Misses(s.snapshots.Objects(), s.namespace)
	}
	s.endWorld()
}

// outputLines is the length of Ended.output.
const outputLines = 20

func (r *run) reportEnd(reason protocol.Ended_Reason) (err error) {
	s, session := r.sandbox, r.session
	first := r.replicas.All()[0]
	r.flush()
	ended := &protocol.Ended{
		Reason:          reason,
		Code:            int32(first.Process.ExitCode()),
		Snapshot:        r.name,
		Ms:              r.Now().Sub(r.began).Milliseconds(),
		Output:          first.Output.Lines(outputLines),
		Observations:    r.observations(),
		Watched:         session.Watched(),
		Notified:        session.Notified(),
		StaleReadable:   session.StaleReadable(),
		StreamsLists:    session.StreamsLists(),
		ReadDirectly:    session.ReadDirectly(),
		ListedCustom:    session.ListedCustom(),
		Locks:           r.leadership.Leases(),
		FaultFired:      r.faults.HasFired(),
		FaultObstacle:   r.faults.Obstacle(),
		Restarts:        r.replicas.Restarts(),
		WasPreempted:    s.world.WasPreempted,
		HasSilentTimers: r.hasSilentTimers,
		HasPodFiles:     r.hasPodFiles,
		HorizonMs:       r.short.Length().Milliseconds(),
	}
	switch reason {
	case protocol.Ended_CUT:
		ended.Observations.BlockedStep = nil
	case protocol.Ended_EXITED:
		ended.Output = first.Output.Summary(outputLines)
		ended.Detail = s.pods.InitNote()
	case protocol.Ended_TIMEOUT:
		if s.interrupted.Err() == nil {
			ended.Observations.HotLoop = r.journal.HotLoop()
		}
		if r.isHotLoop && ended.Observations.HotLoop != nil {
			break // no limit of real time was reached
		}
		ended.WasPreempted = ended.WasPreempted || s.world.HasSpun // which may have used up the real time
		ended.Detail = timeoutReport{
			limit:          r.timeout(),
			writes:         r.journal.Summary(),
			hasNoRequest:   r.replicas.AwaitsFirstRequest(),
			wasPreempted:   ended.WasPreempted,
			wasInterrupted: s.interrupted.Err() != nil,
		}.String()
	}
	if s.world.Virtual() && !r.stubs.NeedsAllDumps() {
		ended.LongestWaitMs = r.longestWaitMs
	}
	if len(ended.LongestWaitMs) > 0 && !s.checks.HasWriteChecks() { // an invariant must see each real state
		if ended.KnownCommits, err = r.stubs.SaveKnownCommits(); err != nil {
			return err
		}
	}
	ended.Log = r.saveLog()
	ended.Observations.Unreachable = s.explain(r.misses, r.request)
	s.out.Send(ended)
	return nil
}

// timeoutReport is Ended.detail after a TIMEOUT.
type timeoutReport struct {
	limit          time.Duration
	writes         string // from journal.Journal.Summary
	hasNoRequest   bool
	wasPreempted   bool
	wasInterrupted bool
}

func (t timeoutReport) String() string {
	done := t.writes
	if t.hasNoRequest {
		done = "requested no resource from the API server"
	}
	if t.wasPreempted {
		done += "; a thread had to be preempted, because it did not block"
	}
	if t.wasInterrupted {
		return "when it was interrupted, it had " + done
	}
	return fmt.Sprintf("after %v of real time (see `timeout`), it had %s", t.limit, done)
}
