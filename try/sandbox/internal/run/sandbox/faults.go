package sandbox

import "stopgap.dev/sandbox/internal/faults/actions"

// connectFaults gives the faults the parts of the run.
func (r *run) connectFaults() {
	s := r.sandbox
	r.faults.Attach(&actions.Run{
		World:        s.world,
		Horizon:      s.horizon,
		State:        r.state,
		Kinds:        s.kinds,
		Controller:   r,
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
		VersionAfter: r.versionAfter,
		Admin:        r.admin,
		Record:       r.Record,
		Touch:        r.touch,
		Advance:      r.advance,
		Disturb:      r.disturb,
		ResetTimeout: func() { r.watchdog.Reset(r.timeout()) },
		Check:        r.check,
		IsOver:       r.isOver,

		VariantRefusal: r.options.variant.whyRefused(),
	})
}

// versionAfter implements actions.Run.VersionAfter.
func (r *run) versionAfter(writes uint32) int64 {
	state, err := r.sandbox.snapshots.Load(r.names[writes])
	r.check(err)
	return int64(state.GetVersion())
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
