package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// scriptKeeper maintains a ConfigMap with the Task's command and records the observed generation.
//
// Bug: it assumes that the ConfigMap of a Task without a status is current. If it crashes after
// creating the ConfigMap and the Task then changes, the old command is reported as up to date.
type scriptKeeper struct {
	client.Client
	existsIsEnough bool
}

func (r *scriptKeeper) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	if err := r.write(ctx, task); err != nil {
		return ctrl.Result{}, err
	}
	if task.Status.ObservedGeneration == task.Generation {
		return ctrl.Result{}, nil
	}
	task.Status.ObservedGeneration = task.Generation
	return ctrl.Result{}, r.Status().Update(ctx, task)
}

func (r *scriptKeeper) write(ctx context.Context, task *Task) error {
	script := &corev1.ConfigMap{}
	err := r.Get(ctx, client.ObjectKeyFromObject(task), script)
	if apierrors.IsNotFound(err) {
		return r.Create(ctx, scriptFor(task, r.Scheme()))
	}
	isNew := task.Status.ObservedGeneration == 0
	if err != nil || script.Data["command"] == task.Spec.Command || isNew && r.existsIsEnough {
		return err
	}
	script.Data = scriptFor(task, r.Scheme()).Data
	return r.Update(ctx, script)
}

var existsIsEnough = example{
	owns: []client.Object{&corev1.ConfigMap{}},
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		return &scriptKeeper{mgr.GetClient(), withBug}
	},
}
