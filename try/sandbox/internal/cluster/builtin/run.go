package builtin

import (
	"cmp"
	"net/http"
	"time"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/observe/health"
	"stopgap.dev/sandbox/internal/protocol"
)

// PodPeriod returns how long Pods take to start and to terminate; see controllers.Options. It is well
// below the horizon, so that the system does not converge during such a period.
func PodPeriod(horizon time.Duration) time.Duration { return min(10*time.Second, horizon/4) }

// Session knows the controller's requests; see proxy.Session.
type Session interface {
	IsWatched(groupKind string) bool
	FailedReads() int
}

// External notices the effects of the Pod stub; see stubs.Run.
type External interface {
	RecordChange()
	Observe() bool
	BeforeProgram()
}

// RunConfig connects the built-in controllers to a run.
type RunConfig struct {
	Session  Session
	External External
	// PodPeriod is as in controllers.Options.
	PodPeriod time.Duration
	// Record completes a write, sets its Changed field and refreshes the Store.
	Record func(*protocol.WriteRecord)
	// SetBlockedWrite receives the last action if it has failed, or else nil.
	SetBlockedWrite func(*protocol.BlockedWrite)
	Fail            func(error) // ends the run
	IsOver          func() bool
}

// Run is the state of the built-in controllers in one run.
type Run struct {
	cluster *Cluster
	config  RunConfig
	faults  controllers.Faults

	isBlocked  bool // the next action keeps failing, and nothing has changed since
	outlook    outlook
	livelocks  livelocks
	ownVersion uint64 // of the objects after the last action
	// hasStartedPod is set from the start of a Pod's programs to the next write, which gets their effects.
	hasStartedPod bool
	// realRejection is the last write of kube-controller-manager that has failed since the last relevant change.
	realRejection *protocol.BlockedWrite
	// postponed has the actions that wait for a webhook during a downtime. It is nil at other times.
	postponed map[string]bool
}

// outlook is the result of isImitationPending. It holds for one version of the objects, until the deadline.
type outlook struct {
	isPending bool
	awaitsPod bool
	version   uint64    // 0 if it must be computed again
	reports   uint64    // the Kubelet's version
	deadline  time.Time // the next timer, or zero
}

func (o *outlook) hasExpired(now time.Time) bool {
	return !o.deadline.IsZero() && !now.Before(o.deadline)
}

func (o *outlook) addDeadline(at time.Time) {
	if o.deadline.IsZero() || at.Before(o.deadline) {
		o.deadline = at
	}
}

// NewRun forgets the failures of earlier runs, and returns the state of a new one.
func (c *Cluster) NewRun(config RunConfig) *Run {
	clear(c.failures)
	return &Run{cluster: c, config: config, livelocks: livelocks{}}
}

// SetFaults replaces the failures of the cluster. Call it again if a callback begins to select other Pods.
func (r *Run) SetFaults(faults controllers.Faults) {
	r.faults = faults
	r.outlook.version = 0
	r.Unblock()
}

// Inject performs and records the request of a fault. If the API server refuses the request, it records nothing
// and returns the server's message.
func (r *Run) Inject(act *controllers.Act) (refusal string) {
	if r.config.IsOver() {
		return "the run was over"
	}
	code, response, err := r.cluster.perform(act)
	if !r.check(err) {
		return err.Error()
	}
	if code >= http.StatusBadRequest {
		return apiserver.ErrorMessage(response)
	}
	w := recordOf(act, code)
	w.Faulted = true
	r.record(w)
	return ""
}

// Deadline returns the next timer as of the last IsPending or Step, or the zero time.
func (r *Run) Deadline() time.Time {
	earliest := r.outlook
	if manager := r.cluster.config.Manager; manager != nil {
		earliest.addDeadline(manager.Deadline())
	}
	return earliest.deadline
}

// Unblock permits another attempt of a failing action. Call it after each relevant change.
func (r *Run) Unblock() { r.isBlocked, r.realRejection = false, nil }

func (r *Run) check(err error) bool {
	if err != nil {
		r.config.Fail(err)
	}
	return err == nil
}

// IsPending reports whether the built-in controllers have work now. It starts no program.
func (r *Run) IsPending() bool {
	writes, err := r.cluster.realWrites()
	r.check(err)
	return r.isImitationPending() || len(writes) > 0
}

func (r *Run) isImitationPending() bool {
	c := r.cluster
	version, reports := c.config.Store.Version(), c.config.Kubelet.Version()
	if r.outlook.hasExpired(c.config.Now()) || r.outlook.reports != reports {
		r.isBlocked = false // the action that has become due precedes the failing one
		clear(r.livelocks)
	} else if r.outlook.version == version {
		return r.outlook.isPending
	}
	r.outlook = outlook{version: version, reports: reports}
	options := r.Options()
	options.OnDeadline = r.outlook.addDeadline
	options.OnPodWait = func() { r.outlook.awaitsPod = true }
	act, err := controllers.Next(c.config.Store.Objects(), options)
	r.outlook.isPending = r.check(err) && act != nil
	return r.outlook.isPending
}

// Options returns the options for an action at this time.
func (r *Run) Options() controllers.Options {
	options := r.cluster.optionsFor(r.config.PodPeriod)
	options.Faults = r.faults
	options.Postponed = r.postponed
	options.StartsPrograms = true
	return options
}

// AwaitsPod reports whether a Pod is starting, running to completion or terminating. It may miss that while IsPending holds.
func (r *Run) AwaitsPod() bool {
	r.isImitationPending()
	return r.outlook.awaitsPod
}

// Step attempts and records the next action. It returns false if there is none for now.
func (r *Run) Step() bool { return r.step() != nil }

// StepWithoutWaiting is like Step, but ends a Pod's period early if there is no other action. No time
// passes while the controller is busy, so one that waits for a Pod in a busy loop would never end.
func (r *Run) StepWithoutWaiting() bool {
	if r.IsPending() || !r.AwaitsPod() {
		return r.Step()
	}
	period := r.config.PodPeriod
	r.setPodPeriod(0)
	defer r.setPodPeriod(period)
	return r.Step()
}

func (r *Run) setPodPeriod(period time.Duration) {
	r.config.PodPeriod = period
	r.outlook.version = 0
}

// StepUntilWatched performs the actions up to the first write to a kind that the controller watches,
// and reports whether there was any.
func (r *Run) StepUntilWatched() (hasActed bool) {
	for act := r.step(); act != nil; act = r.step() {
		hasActed = true
		if r.config.Session.IsWatched(act.Resource.Group + "/" + act.Kind) {
			break
		}
	}
	return hasActed
}

// Drain performs actions until there is none for now.
func (r *Run) Drain() {
	for r.Step() {
	}
}

// Finish is like Drain, but also waits for the Pods. advance lets at most the given time pass.
func (r *Run) Finish(advance func(time.Duration)) {
	r.Drain()
	for (r.AwaitsPod() || r.cluster.awaitsManager()) && !r.config.IsOver() {
		advance(r.Deadline().Sub(r.cluster.config.Now()))
		r.Drain()
	}
}

// PassDowntime lets the built-in controllers work alone for d, and then Finish. After the first hour,
// their timers may be late, so that a CronJob does not start thousands of Jobs in a week of downtime.
// An action whose webhook is down waits for the end of the downtime, and the others go on.
func (r *Run) PassDowntime(d time.Duration, advance func(time.Duration)) {
	r.postponed = map[string]bool{}
	defer func() { r.postponed, r.outlook.version = nil, 0 }()
	r.Drain()
	now := r.cluster.config.Now
	end, punctualUntil := now().Add(d), now().Add(time.Hour)
	for now().Before(end) && !r.config.IsOver() {
		next := end
		if at := r.Deadline(); at.After(now()) && at.Before(end) {
			next = at
		}
		shortestJump := min(now().Sub(punctualUntil), end.Sub(now()))
		advance(max(next.Sub(now()), shortestJump))
		r.Drain()
	}
	r.Finish(advance)
}

// step prefers kube-controller-manager, as the imitated workload controllers precede the kubelet.
func (r *Run) step() *controllers.Act {
	if act := r.stepReal(); act != nil {
		return act
	}
	act := r.next()
	if act == nil {
		return nil
	}
	c := r.cluster
	if act.Verb == controllers.RunVerb {
		r.startPod(act)
		return cmp.Or(r.step(), act)
	}
	if obstacle := r.livelockAt(act); obstacle != "" {
		r.config.SetBlockedWrite(health.RejectedWrite(act, obstacle))
		r.isBlocked = true
		return nil
	}
	failedReads := r.config.Session.FailedReads()
	code, response, err := c.perform(act)
	if !r.check(err) {
		return nil
	}
	w := recordOf(act, code)
	isAccepted := code < http.StatusBadRequest
	if !isAccepted {
		w.Message = apiserver.ErrorMessage(response)
		r.config.SetBlockedWrite(health.RejectedWrite(act, w.Message))
	}
	if webhooks.IsUnavailable(code, response) {
		if r.postponed == nil {
			return nil // retried at the next idle point
		}
		r.postponed[act.Key()] = true
		r.outlook.version = 0
		return r.step()
	}
	r.record(w)
	isDiscarded := isAccepted && !act.HadEffect(c.config.Store.Objects())
	if isDiscarded {
		r.config.SetBlockedWrite(health.DiscardedWrite(act))
	}
	hasFailed := !w.Changed || isDiscarded
	if !hasFailed {
		r.livelocks.performed(act)
	}
	// A webhook may deny a request because its own read has failed.
	isDueToFault := r.config.Session.FailedReads() != failedReads
	r.isBlocked = hasFailed && !c.mayRetry(act) && !isDueToFault
	return act
}

// livelockAt returns why an action would only continue a livelock, or "".
func (r *Run) livelockAt(act *controllers.Act) string {
	if r.cluster.config.Store.Version() != r.ownVersion {
		clear(r.livelocks)
	}
	return r.livelocks.obstacle(act)
}

func (r *Run) record(w *protocol.WriteRecord) {
	if r.hasStartedPod {
		r.hasStartedPod = false
		r.config.External.Observe()
	}
	r.config.Record(w)
	r.ownVersion = r.cluster.config.Store.Version()
}

func (r *Run) startPod(act *controllers.Act) {
	r.config.External.RecordChange() // separates the controller's effects from a Pod's
	if !r.config.IsOver() {
		r.config.External.BeforeProgram()
		r.hasStartedPod = r.check(r.cluster.config.Kubelet.Start(act.Pod()))
	}
}

// next returns the action to attempt, or nil.
func (r *Run) next() *controllers.Act {
	if !r.config.IsOver() {
		r.cluster.config.Kubelet.Sync()
	}
	if r.config.IsOver() {
		return nil
	}
	isPending := r.isImitationPending()
	if r.isBlocked {
		return nil
	}
	r.config.SetBlockedWrite(r.realRejection)
	if !isPending {
		return nil
	}
	act, err := controllers.Next(r.cluster.config.Store.Objects(), r.Options())
	if !r.check(err) {
		return nil
	}
	return act
}

func recordOf(act *controllers.Act, code int) *protocol.WriteRecord {
	return &protocol.WriteRecord{
		By: protocol.WriteRecord_CLUSTER, Actor: act.Actor, Verb: act.Verb, Group: act.Resource.Group, Kind: act.Kind,
		Namespace: act.Namespace, Name: act.Name, Subresource: act.Subresource, Code: int32(code),
	}
}
