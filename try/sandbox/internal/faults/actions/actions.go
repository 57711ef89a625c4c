// Package actions injects a list of faults into a run. Injector waits for their triggers, and each
// action is a file with the action's name. try/faults/actions has the files that plan the actions.
package actions

import (
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/builtin"
	"stopgap.dev/sandbox/internal/faults/leadership"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/node/replicas"
	"stopgap.dev/sandbox/internal/observe/journal"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/workload"
)

// all has every action by its name in Fault.action.
var all = map[string]func() action{
	"api-outage":         func() action { return new(apiOutage) },
	"broken-rollout":     func() action { return new(brokenRollout) },
	"busy-cluster":       func() action { return new(busyCluster) },
	"conflict":           func() action { return new(conflict) },
	"crash":              func() action { return new(crash) },
	"delayed-watch":      func() action { return new(delayedWatch) },
	"deleted-child":      func() action { return new(deletedChild) },
	"deleted-inputs":     func() action { return new(deletedInputs) },
	"derived-edit":       func() action { return new(derivedEdit) },
	"disconnected-watch": func() action { return new(disconnectedWatch) },
	"downtime":           func() action { return new(downtime) },
	"early-step":         func() action { return new(earlyStep) },
	"evicted-pod":        func() action { return new(evictedPod) },
	"failed-job":         func() action { return new(failedJob) },
	"failed-pod":         func() action { return new(failedPod) },
	"failed-read":        func() action { return new(failedRead) },
	"killed-container":   func() action { return new(killedContainer) },
	"lost-job":           func() action { return new(lostJob) },
	"lost-lease":         func() action { return new(lostLease) },
	"lost-node":          func() action { return new(lostNode) },
	"lost-pods":          func() action { return new(lostPods) },
	"lost-request":       func() action { return new(lostRequest) },
	"lost-response":      func() action { return new(lostResponse) },
	"paused-leader":      func() action { return new(pausedLeader) },
	"pending-pods":       func() action { return new(pendingPods) },
	"pruned-job":         func() action { return new(prunedJob) },
	"race":               func() action { return new(race) },
	"rejected-write":     func() action { return new(rejectedWrite) },
	"second-process":     func() action { return new(secondProcess) },
	"shutdown":           func() action { return new(shutdown) },
	"slow-list":          func() action { return new(slowList) },
	"stale-state":        func() action { return new(staleState) },
	"undone-write":       func() action { return new(undoneWrite) },
	"unready-pod":        func() action { return new(unreadyPod) },
	"upgrade":            func() action { return new(upgrade) },
}

// action is one action in one run. An action embeds base, which implements every method but inject.
type action interface {
	// replicas returns the largest number of the controller's replicas that run at once. It may precede attach.
	replicas() int
	// attach is called at the trigger.
	attach(*Run, *protocol.Fault)
	// whyImpossible follows attach, and takes the argument of inject. Unless it returns "", no other method is called.
	whyImpossible(w *proxy.Write) string
	// inject is called once, at the trigger. w is the trigger's write, or nil if the trigger has none.
	inject(w *proxy.Write)
	// hasFired reports whether the action has had an effect. If it has not, obstacle says what was observed to
	// prevent that, or returns "". These two are called only after inject.
	hasFired() bool
	obstacle() string

	// The remaining methods are for an action that lasts. They are called only after inject, too.

	// endsWithProcess reports whether a restart of the controller ends the action. Its result is then final.
	endsWithProcess() bool
	// beforeWrite and afterWrite see each write of the controller, including that of the trigger.
	beforeWrite(*proxy.Write)
	afterWrite(*proxy.Write)
	// holdsUpController reports whether an idle controller is waiting because of the action; see WHILE_HELD_UP.
	holdsUpController() bool
	// act is called whenever all programs are idle. It reports whether it has done anything.
	act() bool
	// afterShortTimers is called when the controller has finished its work for now, including quick retries.
	afterShortTimers()
	// beforeJump returns true to keep the clock's next jump short and to prevent convergence. Use it while the
	// controller must notice the time passing, as when it cannot renew its lock.
	beforeJump() bool
	// beforeConvergence is the last chance to act in a step. It returns true if it has acted.
	beforeConvergence() bool
	// excusesDelay returns true while the controller cannot work, so that the oracles do not call it late.
	excusesDelay() bool
	// deadline returns a time that no jump passes, and before which the system does not converge. It may be zero.
	deadline() time.Time
	// endsRun returns true to omit the steps after the next convergence point.
	endsRun() bool
}

// Run has the parts of a run that actions use.
type Run struct {
	World   *lockstep.World
	Horizon time.Duration
	State   *protocol.Snapshot
	Kinds   workload.Kinds

	VariantRefusal string // why the variant of Fault.edit cannot be created

	Controller Controller
	Session    *proxy.Session
	Replicas   *replicas.Set
	Leadership *leadership.Leadership
	BuiltIn    *builtin.Run
	Kubelet    *kubelet.Kubelet
	Steps      *workload.Progress
	Journal    *journal.Journal
	Router     *application.Router // may be nil

	Objects     func() []*unstructured.Unstructured
	RunningPods func() []*protocol.RunningPod
	IsGiven     func(*unstructured.Unstructured) bool // see workload.Given
	View        func() *protocol.ClusterView
	// VersionAfter returns the resourceVersion after a number of the run's writes, which must have been made.
	VersionAfter func(writes uint32) int64

	Admin        workload.API                            // makes a request as an administrator
	Record       func(*protocol.WriteRecord)             // takes a snapshot after a write, and reports both
	Touch        func(groupKind, namespace, name string) // gives an object a new resourceVersion
	Advance      func(time.Duration)                     // lets at most this much virtual time pass
	Disturb      func()                                  // restarts the horizon
	ResetTimeout func()                                  // restarts the limit of real time
	Check        func(error) bool                        // ends the run on an error, and reports whether there was none
	IsOver       func() bool

	injector *Injector
	impact   *protocol.Impact // nil until a fault of the cluster begins
}

// Controller stops and starts the controller's processes.
type Controller interface {
	// Crash kills the processes at once, and Terminate begins their grace period. A restart follows either.
	// Neither may be called while IsStopped.
	Crash(Restart)
	Terminate(Restart)
	// IsStopped holds before the first start, and from the end of the processes to the end of that restart.
	IsStopped() bool
	RunsOldVersion() bool
	// Reorder implements Fault.order.
	Reorder(order uint32)
}

// Restart describes the controller's next start.
type Restart struct {
	ReplacesPod bool
	Upgrades    bool          // from RunRequest.old_command to RunRequest.command
	Skips       time.Duration // on the wall clock
}

// base is an action that has its whole effect in inject.
type base struct {
	*Run
	fault *protocol.Fault
}

func (b *base) attach(r *Run, fault *protocol.Fault) { b.Run, b.fault = r, fault }

func (*base) replicas() int                     { return 1 }
func (*base) whyImpossible(*proxy.Write) string { return "" }
func (*base) endsWithProcess() bool             { return false }
func (*base) hasFired() bool                    { return true }
func (*base) obstacle() string                  { return "" }
func (*base) beforeWrite(*proxy.Write)          {}
func (*base) afterWrite(*proxy.Write)           {}
func (*base) holdsUpController() bool           { return true }
func (*base) act() bool                         { return false }
func (*base) afterShortTimers()                 {}
func (*base) beforeJump() bool                  { return false }
func (*base) beforeConvergence() bool           { return false }
func (*base) excusesDelay() bool                { return false }
func (*base) deadline() time.Time               { return time.Time{} }
func (*base) endsRun() bool                     { return false }

// duration returns Fault.seconds.
func (b *base) duration() time.Duration { return time.Duration(b.fault.Seconds) * time.Second }

// kindName returns Fault.group_kind for a message: "Pod" or "apps/StatefulSet".
func (b *base) kindName() string { return strings.TrimPrefix(b.fault.GroupKind, "/") }
