package sandbox

import "stopgap.dev/sandbox/internal/faults/actions"

// startFaults connects the fault to the parts of the run, just before the controller starts.
func (r *run) startFaults(staleVersion int64) {
	s := r.sandbox
	r.faults.Start(&actions.Run{
		World:        s.world,
		Horizon:      s.horizon,
		State:        r.state,
		Kinds:        s.kinds,
		StaleVersion: staleVersion,
		Session:      r.session,
		Replicas:     r.replicas,
		Leadership:   r.leadership,
		BuiltIn:      r.builtIn,
		Kubelet:      s.kubelet,
		Steps:        r.steps,
		Journal:      r.journal,
		Router:       s.network.Router,
		Objects:      s.snapshots.Objects,
		RunningPods:  r.runningPods,
		IsGiven:      s.given.Has,
		View:         r.view,
		Admin:        r.admin,
		Record:       r.Record,
		Touch:        r.touch,
		Advance:      r.advance,
		Disturb:      r.disturb,
		ResetTimeout: func() { r.watchdog.Reset(r.timeout()) },
		Check:        r.check,
		IsOver:       r.isOver,
	})
}

// touch implements actions.Run.Touch.
func (r *run) touch(groupKind, namespace, name string) {
	s := r.sandbox
	s.upstream.Touch(groupKind, namespace, name)
	if _, err := s.snapshots.Refresh(); r.check(err) {
		r.journal.Skip(s.snapshots.ByKey())
		r.Save()
	}
}
