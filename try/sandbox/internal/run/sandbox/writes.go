package sandbox

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"google.golang.org/protobuf/proto"

	"stopgap.dev/sandbox/internal/cluster/rbac"
	"stopgap.dev/sandbox/internal/faults/actions"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/node/stubs"
	"stopgap.dev/sandbox/internal/observe/convergence"
	"stopgap.dev/sandbox/internal/observe/election"
	"stopgap.dev/sandbox/internal/observe/invariant"
	"stopgap.dev/sandbox/internal/observe/journal"
	"stopgap.dev/sandbox/internal/protocol"
)

// These methods pass the requests, the output and the writes of a run to the parts that observe them.

// Step implements proxy.Host.
func (r *run) Step() int32 { return r.state.StepsDone }

// IsLock implements proxy.Host.
func (r *run) IsLock(groupKind, namespace, name string) bool {
	return r.leadership.Has(election.Key{GroupKind: groupKind, Namespace: namespace, Name: name})
}

// AwaitsElection implements proxy.Host.
func (r *run) AwaitsElection() bool { return r.replicas.AwaitsElection() }

// Read implements proxy.Host.
func (r *run) Read(groupKind, namespace, name string) {
	if !r.IsLock(groupKind, namespace, name) {
		r.activity.Last = r.Now()
	}
	r.activity.Timers.Requested(groupKind + " " + namespace + "/" + name)
	r.replicas.Read()
}

func (r *run) logged(line string) {
	r.log.add(line)
	r.activity.Logged(r.Now(), r.errors.Logged(line))
}

// Observe implements proxy.Host.
func (r *run) Observe(w *protocol.WriteRecord) bool {
	s := r.sandbox
	w.Step = r.state.StepsDone
	if w.By == protocol.WriteRecord_CONTROLLER {
		r.activity.Timers.Requested(journal.OperationOf(w))
		r.replicas.Wrote()
	}
	if _, err := s.snapshots.Refresh(); !r.check(err) {
		return true
	}
	r.check(s.stubs.UpdateRoutes())
	r.journal.Observe(w, s.snapshots.ByKey())
	for _, change := range r.journal.Versions() {
		o := cmp.Or(change.After, change.Before)
		r.missing.AddObject(o)
		r.noteImages(o)
		r.observePod(change.After)
		if o.GetKind() == "ClusterRole" && len(rbac.Aggregate(slices.Concat(s.snapshots.Hidden(), s.snapshots.Objects()))) > 0 {
			r.missing.Add("ClusterRole", "ClusterRole aggregationRule") // only the set-up aggregates roles
		}
		if s.pods.Mounts(o.GetKind(), o.GetNamespace(), o.GetName()) {
			r.check(s.kubelet.UpdateReplicas())
		}
	}
	if w.By == protocol.WriteRecord_CONTROLLER && !r.journal.IsRenewal() {
		r.short.Active(r.Now())
	}
	return !r.journal.IsRenewal()
}

// Record implements proxy.Host.
func (r *run) Record(w *protocol.WriteRecord) {
	r.record(w)
	if w.By != protocol.WriteRecord_CONTROLLER { // the proxy tells the faults of those
		r.afterWrite(w)
	}
}

// afterWrite follows a recorded write of another writer than the controller, before that writer goes on.
func (r *run) afterWrite(w *protocol.WriteRecord) {
	r.faults.AfterOtherWrite(w)
	r.steps.ApplyIfHeld()
}

// interceptor implements proxy.Interceptor. As in afterWrite, a step with `when` follows the faults at a write.
type interceptor struct {
	*actions.Injector
	run *run
}

func (i interceptor) AfterWrite(w *proxy.Write) {
	i.Injector.AfterWrite(w)
	i.run.steps.ApplyIfHeld()
}

func (r *run) record(w *protocol.WriteRecord) {
	if !r.journal.HasObserved(w) {
		r.Observe(w)
	}
	if r.journal.IsRenewal() {
		return
	}
	now := r.Now()
	if w.Faulted {
		r.disturb()
	}
	r.faults.CountWrite(w)
	isRelevant := r.journal.Commit(w, now)
	if isRelevant {
		r.stage.Changed()
		r.short.Changed()
		r.sandbox.kubelet.Disturb()
		r.builtIn.Unblock()
	}
	if w.Changed || w.By == protocol.WriteRecord_USER {
		r.Save()
		r.activity.Changed(isRelevant)
	}
	if w.Changed && !isRelevant {
		r.errors.Repeated()
	}
	r.errors.Wrote(w, isRelevant)
	w.Snapshot, r.names = r.name, append(r.names, r.name)
	w.Ms = now.Sub(r.began).Milliseconds()
	w.AwaitsPod = r.builtIn.AwaitsPod()
	w.Disrupted = r.disruptedBy(w)
	w.RunningPods = r.runningPods()
	w.LogLines = r.log.lines
	if checks := r.sandbox.checks; checks.HasWriteChecks() {
		checks.CheckWrite(w, r.expressionState(r.journal.Versions()...), &r.premises)
	}
	if w.By == protocol.WriteRecord_USER {
		r.noteGivenState()
	}
	if w.Changed || w.By == protocol.WriteRecord_USER {
		r.steps.Evaluate(r.journal.Versions())
	}
	w.ClusterPending = r.builtIn.IsPending() // kube-controller-manager runs now, and may call a webhook that writes
	if w.By != protocol.WriteRecord_CONTROLLER {
		return
	}
	r.activity.Wrote(now, journal.OperationOf(w), convergence.Outcome{NeedsRetry: needsRetry(w), IsRelevant: isRelevant})
	stepCluster := func() bool { return r.starts.phase == killed || r.builtIn.StepWithoutWaiting() || r.letPodsWork() }
	switch isHotLoop := r.journal.CountOwn(w, stepCluster); {
	case !isHotLoop || r.starts.phase == killed:
	case r.replicas.IsTerminating(): // the grace period would never end
		r.Crash(actions.Restart{})
	default:
		r.isHotLoop = true
		r.stop(ending(protocol.Ended_TIMEOUT))
	}
}

// needsRetry reports whether a controller would back off after a write. It handles conflicts and missing
// objects as a matter of routine.
func needsRetry(w *protocol.WriteRecord) bool {
	isRoutine := w.Code < http.StatusBadRequest || w.Code == http.StatusConflict || w.Code == http.StatusNotFound
	return w.Faulted || !isRoutine
}

// Save takes a snapshot.
func (r *run) Save() {
	r.state.Locks = r.lockKeys()
	r.saveOwnPods()
	r.saves++
	r.sandbox.kubelet.NoteControllerFiles()
	r.state.HiddenState = r.hiddenState()
	if name, err := r.sandbox.saveNow(r.state); r.check(err) {
		r.name = name
	}
}

func (r *run) hasHiddenState() bool {
	return r.sandbox.kubelet.HasHiddenState() || r.sandbox.stubs.HasHiddenState()
}

// hiddenState returns the value of Snapshot.hidden_state: a digest of the inputs that have led to this snapshot. A fault
// counts only from its trigger on.
func (r *run) hiddenState() string {
	if !r.hasHiddenState() {
		return ""
	}
	q := r.request
	inputs, err := proto.MarshalOptions{Deterministic: true}.Marshal(&protocol.RunRequest{
		Seed: q.Seed, Faults: q.Faults[:r.faults.Begun()], WithoutController: q.WithoutController, OmittedSteps: q.OmittedSteps,
	})
	r.check(err)
	inputs = fmt.Appendln(inputs, r.starts.all[0].OldVersion, r.saves, r.Now().UnixNano(), r.sandbox.snapshots.Version())
	return fmt.Sprintf("%.16x", sha256.Sum256(inputs))
}

// notePolls classifies the commands so far. The next one of each kind is recorded again.
func (r *run) notePolls() {
	maps.Copy(r.polls, r.commands.polls(r.tracker.LastChange(r.Now()), r.Now()))
	clear(r.commands)
}

// flush sends the held writes.
func (r *run) flush() {
	r.notePolls()
	for _, w := range r.journal.Flush(r.Now()) {
		if w.Verb == sendVerb {
			w.Periodic = r.polls[w]
		}
		r.send(w)
	}
	clear(r.polls)
}

// send passes a result to the client, unless that knows it already.
func (r *run) send(message proto.Message) {
	if r.sent++; r.sent > r.options.sent && r.probe == nil {
		r.sandbox.out.Send(message)
	} else {
		r.sandbox.beat()
	}
}

// expressionState returns the current state for the user's CEL expressions.
func (r *run) expressionState(changes ...invariant.Change) invariant.State {
	snapshots := r.sandbox.snapshots
	external, err := stubs.External(snapshots, r.state)
	r.check(err)
	externalState := func() any {
		value, err := r.sandbox.stubs.Structured(r.state)
		r.check(err)
		return value
	}
	return invariant.State{
		Objects: snapshots.Objects(), Created: snapshots.Created(), External: external, ExternalState: externalState, Changes: changes,
	}
}
