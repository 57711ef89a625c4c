package main

import (
	"context"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// scriptRepairer writes a Task's script and records its progress. It repairs unfinished work.
//
// Bug: it assumes that another process will finish a repair in progress. Triggering this takes two
// crashes, the second during recovery from the first.
type scriptRepairer struct {
	client.Client
	leavesRepairs bool
}

func (r *scriptRepairer) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	script := scriptFor(task, r.Scheme())
	create := func() error { return client.IgnoreAlreadyExists(r.Create(ctx, script)) }
	remove := func() error { return client.IgnoreNotFound(r.Delete(ctx, script)) }
	setPhase := func(phase string) func() error {
		return func() error {
			task.Status.Phase = phase
			return r.Status().Update(ctx, task)
		}
	}

	switch task.Status.Phase {
	case "":
		return ctrl.Result{}, inOrder(setPhase("Writing"), create, setPhase("Written"))
	case "Repairing":
		if r.leavesRepairs {
			return ctrl.Result{}, nil
		}
		fallthrough
	case "Writing":
		return ctrl.Result{}, inOrder(setPhase("Repairing"), remove, create, setPhase("Written"))
	}
	return ctrl.Result{}, nil
}

var leftToOthers = example{
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		return &scriptRepairer{mgr.GetClient(), withBug}
	},
}
