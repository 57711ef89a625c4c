package main

import (
	"context"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// scriptWriter writes a Task's command to a ConfigMap.
//
// Bug: it logs errors instead of returning them. After a lost request, nothing triggers a retry.
type scriptWriter struct {
	client.Client
	forgetsErrors bool
}

func (r *scriptWriter) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	err := client.IgnoreAlreadyExists(r.Create(ctx, scriptFor(task, r.Scheme())))
	if err != nil && r.forgetsErrors {
		ctrl.LoggerFrom(ctx).Error(err, "cannot write the script")
		return ctrl.Result{}, nil
	}
	return ctrl.Result{}, err
}

var forgottenError = example{
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		return &scriptWriter{mgr.GetClient(), withBug}
	},
}
