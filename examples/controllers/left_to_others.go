package main

import (
	"context"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// scriptRepairer writes a Task's script, and tells how far it is. When it finds one half done, it
// begins anew.
//
// The fault: a repair that has begun is left to whoever began it. When that process has stopped as
// well, nobody ends it. So it takes two stops, the second while recovering from the first.
type scriptRepairer struct {
	client.Client
	leavesRepairs bool
}

func (r *scriptRepairer) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	script := scriptFor(task, r.Scheme())
	create := func() error { return client.IgnoreAlreadyExists(r.Create(ctx, script)) }
	remove := func() error { return client.IgnoreNotFound(r.Delete(ctx, script)) }
	say := func(phase string) func() error {
		return func() error {
			task.Status.Phase = phase
			return r.Status().Update(ctx, task)
		}
	}

	switch task.Status.Phase {
	case "":
		return ctrl.Result{}, inOrder(say("Writing"), create, say("Written"))
	case "Repairing":
		if r.leavesRepairs {
			return ctrl.Result{}, nil
		}
		fallthrough
	case "Writing":
		return ctrl.Result{}, inOrder(say("Repairing"), remove, create, say("Written"))
	}
	return ctrl.Result{}, nil
}

var leftToOthers = specimen{
	new: func(mgr manager.Manager, withFault bool) reconcile.ObjectReconciler[*Task] {
		return &scriptRepairer{mgr.GetClient(), withFault}
	},
}
