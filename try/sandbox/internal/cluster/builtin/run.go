package builtin

import (
	"cmp"
	"maps"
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
	// AfterWrite follows Record once the action is complete, so it may write or perform further actions.
	AfterWrite func(*protocol.WriteRecord)
	// SetBlockedWrites receives the actions that are still needed, and whose last attempt has failed.
	SetBlockedWrites func([]*protocol.BlockedWrite)
	Fail             func(error) // ends the run
	IsOver           func() bool
	// IsHeld reports whether no action may begin for now. It must hold if IsOver does.
	IsHeld func() bool
}

// Run is the state of the built-in controllers in one run.
type Run struct {
	cluster *Cluster
	config  RunConfig
	faults  controllers.Faults

	refusals   refusals
	outlook    outlook
	livelocks  livelocks
	ownVersion uint64 // of the objects after the last action
	// hasStartedPod is set from the start of a Pod's programs to the next write, which gets their effects.
	hasStartedPod bool
	// realRejections has the writes of kube-controller-manager that have failed since the last relevant change.
	realRejections refusals
	isInDowntime   bool
	prunesJobs     bool
	hasRetriedAll  bool // see RetryBeforeConvergence
}

// outlook is the result of isImitationPending. It holds for one version of the objects, until the deadline.
type outlook struct {
	isPending bool
	awaitsPod bool
	version   uint64    // 0 if it must be computed again
	reports   uint64    // the Kubelet's version
	deadline  time.Time // the next timer, or zero
	retryAt   time.Time // the end of the next back-off, or zero
}

func hasPassed(deadline, now time.Time) bool { return !deadline.IsZero() && !now.Before(deadline) }

func (o *outlook) addDeadline(at time.Time) {
	if o.deadline.IsZero() || at.Before(o.deadline) {
		o.deadline = at
	}
}

// NewRun returns the state of a new run.
func (c *Cluster) NewRun(config RunConfig) *Run {
	return &Run{cluster: c, config: config, livelocks: livelocks{}, refusals: refusals{}, realRejections: refusals{}}
}

// SetFaults replaces the failures of the cluster. Call it again if a callback begins to select other Pods.
func (r *Run) SetFaults(faults controllers.Faults) {
	r.faults = faults
	r.outlook.version = 0
	r.Unblock()
}

// SetPruning starts or stops the deletion of finished Jobs, whatever other faults there are.
func (r *Run) SetPruning(prunesJobs bool) {
	r.prunesJobs = prunesJobs
	r.SetFaults(r.faults)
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
	r.config.AfterWrite(w)
	return ""
}

// Deadline returns the next timer as of the last IsPending or Step, or the zero time.
func (r *Run) Deadline() time.Time {
	earliest := r.outlook
	if !earliest.retryAt.IsZero() {
		earliest.addDeadline(earliest.retryAt)
	}
	if manager := r.cluster.config.Manager; manager != nil {
		earliest.addDeadline(manager.Deadline())
	}
	return earliest.deadline
}

// Unblock follows each event after which a failed action may succeed, such as a relevant change. No back-off
// then lasts longer than a Pod's period. A longer one would make the timing of the reaction depend on how long
// a fault has delayed that event.
func (r *Run) Unblock() {
	r.hasRetriedAll = false
	clear(r.realRejections)
	if len(r.refusals) > 0 {
		r.refusals.retryBy(r.cluster.config.Now().Add(r.config.PodPeriod))
		r.outlook.version = 0
	}
}

// RetryBeforeConvergence ends all back-offs, and reports whether the run must go on for those retries. Its next
// call returns false, unless one of them has succeeded. Admission may depend on the time, and the state at a
// convergence point must not depend on the phase of a back-off.
func (r *Run) RetryBeforeConvergence() bool {
	r.hasRetriedAll = !r.hasRetriedAll && r.refusals.endBackOffs(r.cluster.config.Now())
	if r.hasRetriedAll {
		r.outlook.version = 0
	}
	return r.hasRetriedAll
}

func (r *Run) publishBlockedWrites() {
	r.config.SetBlockedWrites(append(r.realRejections.writes(), r.refusals.writes()...))
}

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
	now := c.config.Now()
	if hasPassed(r.outlook.deadline, now) || r.outlook.reports != reports {
		clear(r.livelocks)
	} else if r.outlook.version == version && !hasPassed(r.outlook.retryAt, now) {
		return r.outlook.isPending
	}
	r.outlook = outlook{version: version, reports: reports}
	options := r.Options()
	options.OnDeadline = r.outlook.addDeadline
	options.OnPodWait = func() { r.outlook.awaitsPod = true }
	isNeeded := map[string]bool{}
	options.OnPostponed = func(key string) { isNeeded[key] = true }
	act, err := controllers.Next(c.config.Store.Objects(), options)
	r.outlook.isPending = r.check(err) && act != nil
	if act == nil {
		maps.DeleteFunc(r.refusals, func(key string, _ refusal) bool { return !isNeeded[key] })
	}
	r.outlook.retryAt = r.refusals.nextRetry(options.Now)
	return r.outlook.isPending
}

// Options returns the options for an action at this time.
func (r *Run) Options() controllers.Options {
	options := r.cluster.optionsFor(r.config.PodPeriod)
	options.Faults = r.faults
	options.PruneJobs = r.prunesJobs
	options.Postponed = r.refusals.postponed(options.Now)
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

// StepWithoutWaiting is like Step, but ends a Pod's period or the back-offs early if there is no other action. No
// time passes while the controller is busy, so one that waits for a Pod in a busy loop would never end.
func (r *Run) StepWithoutWaiting() bool {
	if r.IsPending() {
		return r.Step()
	}
	if !r.AwaitsPod() {
		return r.Step() || r.retryNow()
	}
	period := r.config.PodPeriod
	r.setPodPeriod(0)
	defer r.setPodPeriod(period)
	return r.Step()
}

// retryNow attempts the failed actions until one changes an object, and reports whether one has.
func (r *Run) retryNow() bool {
	c := r.cluster.config
	if !r.refusals.endBackOffs(c.Now()) {
		return false
	}
	r.outlook.version = 0
	for version := c.Store.Version(); r.Step(); {
		if c.Store.Version() != version {
			return true
		}
	}
	return false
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
	for (r.AwaitsPod() || r.cluster.awaitsManager()) && !r.config.IsHeld() {
		advance(r.Deadline().Sub(r.cluster.config.Now()))
		r.Drain()
	}
}

// PassDowntime lets the built-in controllers work alone for d, and then Finish. After the first hour,
// their timers may be late, so that a CronJob does not start thousands of Jobs in a week of downtime.
// An action whose webhook is down waits for the end of the downtime, and the others go on.
func (r *Run) PassDowntime(d time.Duration, advance func(time.Duration)) {
	r.isInDowntime = true
	defer r.endDowntime()
	r.Drain()
	now := r.cluster.config.Now
	end, punctualUntil := now().Add(d), now().Add(time.Hour)
	for now().Before(end) && !r.config.IsHeld() {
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

func (r *Run) endDowntime() {
	r.isInDowntime, r.outlook.version = false, 0
	maps.DeleteFunc(r.refusals, func(_ string, one refusal) bool { return one.awaitsWebhook })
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
	if act.Verb == controllers.RunVerb {
		r.startPod(act)
		return cmp.Or(r.step(), act)
	}
	if obstacle := r.livelockAt(act); obstacle != "" {
		r.refusals.suspend(act, refusal{write: health.RejectedWrite(act, obstacle)})
		r.outlook.version = 0
		return r.step()
	}
	code, response, err := r.cluster.perform(act)
	if !r.check(err) {
		return nil
	}
	if code >= http.StatusBadRequest {
		r.noteRejection(act, code, response)
	} else {
		r.noteAcceptance(act, code)
	}
	r.publishBlockedWrites()
	return act
}

// noteRejection records only the first of an action's rejections, and none that is due to a webhook's absence.
func (r *Run) noteRejection(act *controllers.Act, code int, response []byte) {
	w := recordOf(act, code)
	w.Message = apiserver.ErrorMessage(response)
	failure := refusal{write: health.RejectedWrite(act, w.Message), awaitsWebhook: webhooks.IsUnavailable(code, response)}
	last, isRetry := r.refusals[act.Key()]
	if failure.awaitsWebhook && r.isInDowntime {
		r.refusals.suspend(act, failure)
	} else {
		r.refusals.backOff(act, failure, r.cluster.config.Now())
	}
	r.outlook.version = 0
	if !failure.awaitsWebhook && (!isRetry || last.awaitsWebhook) {
		r.record(w)
		r.config.AfterWrite(w)
	}
}

// noteAcceptance records a request that has succeeded, although it may have had no effect.
func (r *Run) noteAcceptance(act *controllers.Act, code int) {
	w, before := recordOf(act, code), maps.Clone(r.refusals)
	delete(r.refusals, act.Key())
	r.record(w)
	defer r.config.AfterWrite(w)
	if w.Changed && act.HadEffect(r.cluster.config.Store.Objects()) {
		r.livelocks.performed(act)
		return
	}
	// Only the server's own metadata has changed, if anything. That is no reason for any retry.
	r.refusals, r.outlook.version = before, 0
	if failure := (refusal{write: health.DiscardedWrite(act)}); w.Changed {
		r.refusals.suspend(act, failure)
	} else {
		r.refusals.backOff(act, failure, r.cluster.config.Now())
	}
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
	version := r.cluster.config.Store.Version()
	r.config.External.RecordChange()                                                               // separates the controller's effects from a Pod's
	if isCurrent := r.cluster.config.Store.Version() == version; isCurrent && !r.config.IsHeld() { // a fault may have followed
		r.config.External.BeforeProgram()
		r.hasStartedPod = r.check(r.cluster.config.Kubelet.Start(act.Pod()))
	}
}

// next returns the action to attempt, or nil.
func (r *Run) next() *controllers.Act {
	if !r.config.IsHeld() {
		r.cluster.config.Kubelet.Sync()
	}
	if r.config.IsHeld() {
		return nil
	}
	isPending := r.isImitationPending()
	r.publishBlockedWrites()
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
