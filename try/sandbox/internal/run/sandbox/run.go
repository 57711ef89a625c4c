package sandbox

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"stopgap.dev/sandbox/internal/cluster/builtin"
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/actions"
	"stopgap.dev/sandbox/internal/faults/leadership"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/lockstep"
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

// run is one execution of the workload from the initial snapshot. It implements proxy.Host.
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
	names []string           // the ID of the snapshot after each number of writes
	sent  int                // counts the writes and convergence points that have been reported

	starts starts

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
	locks      *election.Locks
	leadership *leadership.Leadership
	tracker    *convergence.Tracker
	activity   convergence.Activity
	stage      convergence.Stage
	short      convergence.ShortHorizon
	commands   commands
	polls      map[*protocol.WriteRecord]bool // see notePolls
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
	timedWork       timedWork
	hasPodFiles     bool

	// See Observations.
	misses                      []*application.Miss
	realImages, simulatedImages []string
}

type runOptions struct {
	snapshot string   // to restore
	variant  *variant // nil without a derived edit
	// Unless cautiousFrom is 0, no jump overruns a lease from the start with this number on.
	cautiousFrom int
	// hangs has, by the number of a start, the step of its grace period from which an earlier attempt did not return.
	hangs     map[int]int
	sent      int  // the results that an earlier attempt has reported, and that this one repeats
	isInstall bool // the caller starts the controller
	// onlyWrites is as in proxy.Config.
	onlyWrites func(resource, namespace, name string) bool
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

func (r *run) isOver() bool { return r.ctx.Err() != nil }

// Now returns the virtual time.
func (r *run) Now() time.Time { return r.sandbox.world.Now() }

// run executes a request and sends its responses, unless it returns an error.
func (s *sandbox) run(q *protocol.RunRequest) error {
	variant, err := s.variantOf(q)
	if err != nil {
		return err
	}
	options := runOptions{snapshot: s.start, variant: variant, hangs: map[int]int{}}
	if variant != nil {
		options.snapshot = variant.snapshot
	}
	if q.RecordAt != "" { // a client's actions cannot be repeated
		options.cautiousFrom = 1
	}
	s.hasServedHost = s.hasServedHost || q.RecordAt != ""
	for {
		r, err := begin(s, q, options)
		if err != nil {
			return err
		}
		r.loop()
		hasHung := r.hasNewHang()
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
		options.sent = max(options.sent, r.sent)
		if hasHung {
			options.hangs[len(r.starts.all)] = r.starts.graceSteps
			s.beat()
			continue
		}
		cause := context.Cause(r.ctx)
		if reason, isEnding := cause.(ending); isEnding {
			return r.reportEnd(protocol.Ended_Reason(reason))
		}
		if !errors.Is(cause, leadership.ErrLeaseOverrun) {
			return r.withLog(cause)
		}
		options.cautiousFrom = 1
		if r.sent > 0 { // before the latest start
			options.cautiousFrom = len(r.starts.all)
		}
	}
}

// begin restores the snapshot, injects the faults at the START, and starts the controller.
func begin(s *sandbox, q *protocol.RunRequest, options runOptions) (*run, error) {
	faults, err := actions.NewInjector(q.Faults)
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
	state, err := s.enter(options.snapshot, q.Seed, faults.InitialOrder())
	if err != nil {
		s.endWorld()
		return nil, err
	}
	s.world.Set(s.world.Now().Add(time.Duration(q.SkippedSeconds) * time.Second))
	r := &run{
		sandbox: s, request: q, options: options, state: state, name: options.snapshot, names: []string{options.snapshot},
		activity: convergence.NewActivity(), errors: health.NewErrors(), achievements: s.checks.NewAchievements(),
		commands: commands{}, polls: map[*protocol.WriteRecord]bool{}, faults: faults, missing: controllers.MissingFeatures{},
		lineage: s.pods.Lineage(0), latest: map[int]*kubelet.Replica{}, fileChanges: map[string]int{},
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
	if err := r.startCompanions(); err != nil {
		r.watchdog.Stop()
		r.stop(nil)
		s.endWorld()
		return nil, err
	}
	r.began = s.world.Now()
	r.connectReplicas()
	r.connectActors(known)
	r.connectFaults()
	r.addStart(len(q.OldCommand) > 0)
	s.current, s.proxy.Session = r, r.session
	r.noteGivenState()
	if err := s.cluster.StartManager(); err != nil {
		r.end()
		return nil, err
	}
	s.server.Storage.Skip(int64(q.SkippedVersions))
	r.faults.AtStart()
	if options.variant.whyRefused() != "" {
		r.stop(ending(protocol.Ended_FINISHED))
		return r, nil
	}
	if options.isInstall {
		r.beginStage()
		return r, nil
	}
	if err := r.startProcesses(); err != nil && !r.isOver() {
		r.end()
		return nil, err
	}
	return r, nil
}

// enter brings the cluster and a new World into the state of a snapshot that precedes all runs.
func (s *sandbox) enter(snapshot string, seed uint64, order uint32) (*protocol.Snapshot, error) {
	state, err := s.restore(snapshot)
	if err != nil {
		return nil, err
	}
	if err := s.beginWorld(state, seed, order); err != nil {
		return nil, err
	}
	s.world.Set(time.UnixMilli(state.TimeMs)) // the stubs may have taken time to start
	return state, s.nameOwnPods(0)
}

// restore ends the current World, and resets the clock and the stored objects.
func (s *sandbox) restore(snapshot string) (*protocol.Snapshot, error) {
	state, err := s.snapshots.Load(snapshot)
	if err != nil {
		return nil, err
	}
	s.endWorld()
	s.world.Set(time.UnixMilli(state.TimeMs))
	return state, s.snapshots.Restore(state)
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

// connectReplicas creates the parts that follow the controller's processes.
func (r *run) connectReplicas() {
	s := r.sandbox
	r.locks = election.NewLocks(s.network.Of(0).Hostname(), nil)
	r.locks.Expect(r.request.Locks)
	r.tracker = convergence.NewTracker(s.horizon, r.began)
	r.replicas = replicas.New(replicas.Config{
		Clock:       s.world,
		Horizon:     s.horizon,
		Locks:       r.locks,
		Launch:      r.launch,
		OnLine:      r.logged,
		Disturb:     r.disturb,
		LastChange:  r.tracker.LastChange,
		HasRequests: func() bool { return r.session.HasRequests() },
		HasBacklog:  func() bool { return r.builtIn.IsPending() || r.builtIn.AwaitsPod() },
	})
	r.leadership = leadership.New(leadership.Config{
		Clock:      s.world,
		Locks:      r.locks,
		Replicas:   r.replicas,
		Objects:    s.snapshots.Objects,
		IsCautious: r.options.cautiousFrom == 1,
		Fail:       r.stop,
	})
}

// connectActors creates the journal, and the parts whose writes it records.
func (r *run) connectActors(known stubs.KnownCommits) {
	s, q := r.sandbox, r.request
	r.journal = journal.New(journal.Config{Objects: s.snapshots.ByKey(), Locks: r.leadership, Tracker: r.tracker, Horizon: s.horizon, Now: r.began})
	r.stubs = s.stubs.NewRun(stubs.RunConfig{
		State:        r.state,
		Epoch:        s.snapshots.Start,
		MaySkipDumps: len(q.LongestWaitMs) > 0,
		Known:        known,
		ContainerOf:  s.kubelet.ContainerOf,
		Journal:      r.journal,
		Record:       r.Record,
		Exclude:      r.excuse,
		Fail:         r.stop,
	})
	r.session = s.proxy.NewSession(proxy.Config{
		Host:        r,
		Stubs:       containers{r.stubs, r},
		Interceptor: interceptor{r.faults, r},
		MaxHold:     s.horizon / 4,
		OnlyWrites:  r.options.onlyWrites,
	})
	r.stubs.Attach(r.session)
	r.builtIn = s.cluster.NewRun(builtin.RunConfig{
		Session:          r.session,
		External:         r.stubs,
		PodPeriod:        builtin.PodPeriod(s.horizon),
		Record:           r.record,
		AfterWrite:       r.afterWrite,
		SetBlockedWrites: r.errors.SetBlockedWrites,
		Fail:             r.stop,
		IsOver:           r.isOver,
		IsHeld:           r.isInterrupted,
	})
	conditions := s.checks.Conditions
	if isSetUp := r.options.onlyWrites != nil; isSetUp || r.options.variant != nil {
		conditions = nil
	}
	r.steps = workload.NewProgress(r.requestedWorkload(), workload.RunConfig{
		State:       r.state,
		Clock:       s.world,
		Horizon:     s.horizon,
		IsReference: r.isReference(),
		Conditions:  conditions,
		API:         r.admin,
		Objects:     s.snapshots.Objects,
		Expressions: func() invariant.State { return r.expressionState() },
		Recorder:    r,
		RunClient:   r.runClient,
		Upgrade:     r.upgrade,
		OnStep:      r.beginStage,
		Fail:        r.stop,
	})
}

// admin makes a request as an administrator, unless the run is over.
func (r *run) admin(method, uri, contentType string, body []byte) (code int, response []byte, err error) {
	if r.isOver() {
		return 0, nil, context.Cause(r.ctx)
	}
	return r.sandbox.upstream.Admin(method, uri, contentType, body)
}

// isReference reports whether the run has the whole workload, the controller and no fault.
func (r *run) isReference() bool {
	q := r.request
	isAltered := q.WithoutController || len(q.OmittedSteps) > 0 || r.options.onlyWrites != nil
	return len(q.Faults) == 0 && !isAltered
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
		Replacements: r.state.PodReplacements, Previous: r.latest[l.Replica],
	}
	if r.RunsOldVersion() {
		start.Command = r.request.OldCommand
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
	if isOnlyEdit := len(r.request.Faults) == 1 && r.request.Faults[0].Edit != nil; r.isReference() || isOnlyEdit {
		r.misses = s.network.Router.Misses(s.snapshots.Objects(), s.namespace)
	}
	s.endWorld()
}

// outputLines is the length of Ended.output.
const outputLines = 20

func (r *run) reportEnd(reason protocol.Ended_Reason) (err error) {
	s, session := r.sandbox, r.session
	r.flush()
	ended := &protocol.Ended{
		Reason:          reason,
		Code:            -1,
		Snapshot:        r.name,
		Ms:              r.Now().Sub(r.began).Milliseconds(),
		Observations:    r.observations(),
		Watched:         session.Watched(),
		Notified:        session.Notified(),
		StaleReadable:   session.StaleReadable(),
		StreamsLists:    session.StreamsLists(),
		ReadDirectly:    session.ReadDirectly(),
		Calls:           session.Calls(),
		ListedCustom:    session.ListedCustom(),
		Locks:           sortedSet(r.starts.locks, r.locks.Leases()),
		Injections:      r.faults.Finish(),
		Starts:          r.starts.all,
		Restarts:        r.replicas.Restarts(),
		WasPreempted:    s.world.WasPreempted,
		HasSilentTimers: r.hasSilentTimers,
		HasPodFiles:     r.hasPodFiles,
		HorizonMs:       r.short.Length().Milliseconds(),
	}
	if all := r.replicas.All(); len(all) > 0 { // the run may have ended in a downtime
		ended.Code, ended.Output = int32(all[0].Process.ExitCode()), all[0].Output.Lines(outputLines)
	}
	switch reason {
	case protocol.Ended_CUT:
		ended.Observations.BlockedStep = nil
	case protocol.Ended_EXITED:
		ended.Output = r.replicas.All()[0].Output.Summary(outputLines)
		ended.Detail = s.pods.InitNote()
	case protocol.Ended_TIMEOUT:
		if s.interrupted.Err() == nil {
			ended.Observations.HotLoop = r.journal.HotLoop()
		}
		if r.isHotLoop && ended.Observations.HotLoop != nil {
			break // no limit of real time was reached
		}
		ended.HasHitRealLimit = errors.Is(s.world.Err(), lockstep.ErrAborted) && s.interrupted.Err() == nil
		ended.AwaitedServer = s.upstream.LongestRequest() > r.timeout()/2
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
