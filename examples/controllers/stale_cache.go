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

// podRunner writes a Task's script, runs it in a Pod and reports the result. Deleting the script
// cancels the Task.
//
// Bug: it looks for the script in its cache. If the ConfigMap watch lags behind the Pod watch, the
// Task is wrongly cancelled. The fix reads from the API server.
type podRunner struct {
	client.Client
	scripts client.Reader
}

func (r *podRunner) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	if task.Status.Phase != "" {
		return ctrl.Result{}, nil
	}

	pod := &corev1.Pod{}
	err := r.Get(ctx, client.ObjectKeyFromObject(task), pod)
	if apierrors.IsNotFound(err) {
		return ctrl.Result{}, r.start(ctx, task)
	}
	if err != nil || pod.Status.Phase != corev1.PodSucceeded {
		return ctrl.Result{}, err
	}

	err = r.scripts.Get(ctx, client.ObjectKeyFromObject(task), &corev1.ConfigMap{})
	if client.IgnoreNotFound(err) != nil {
		return ctrl.Result{}, err
	}
	task.Status.Phase = "Done"
	if err != nil {
		task.Status.Phase = "Cancelled"
	}
	return ctrl.Result{}, r.Status().Update(ctx, task)
}

func (r *podRunner) start(ctx context.Context, task *Task) error {
	err := r.Create(ctx, scriptFor(task, r.Scheme()))
	if client.IgnoreAlreadyExists(err) != nil {
		return err
	}
	return client.IgnoreAlreadyExists(r.Create(ctx, podFor(task, r.Scheme())))
}

var staleCache = example{
	owns: []client.Object{&corev1.Pod{}, &corev1.ConfigMap{}},
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		runner := &podRunner{mgr.GetClient(), mgr.GetAPIReader()}
		if withBug {
			runner.scripts = mgr.GetClient()
		}
		return runner
	},
}
