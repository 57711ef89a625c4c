package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

const cleanup = "example.dev/cleanup"

// scriptPublisher publishes a Task's script in the namespace "scripts". Owner references cannot
// cross namespaces, so a finalizer holds the Task until the script is deleted.
//
// Bug: it removes the finalizer first. A crash at that point leaks the script.
//
// Both variants read the Task from the API server before publishing, because a stale cache may
// still contain a deleted Task.
type scriptPublisher struct {
	client.Client
	server        client.Reader
	releasesFirst bool
}

func (r *scriptPublisher) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	script := &corev1.ConfigMap{ObjectMeta: metaFor(task)}
	script.Namespace = "scripts"
	script.Data = map[string]string{"command": task.Spec.Command}

	if task.DeletionTimestamp.IsZero() {
		if controllerutil.AddFinalizer(task, cleanup) {
			if err := r.Update(ctx, task); err != nil {
				return ctrl.Result{}, err
			}
		}
		if err := r.server.Get(ctx, client.ObjectKeyFromObject(task), &Task{}); err != nil {
			return ctrl.Result{}, client.IgnoreNotFound(err)
		}
		return ctrl.Result{}, client.IgnoreAlreadyExists(r.Create(ctx, script))
	}

	if !controllerutil.RemoveFinalizer(task, cleanup) {
		return ctrl.Result{}, nil
	}
	release := func() error { return r.Update(ctx, task) }
	remove := func() error { return client.IgnoreNotFound(r.Delete(ctx, script)) }
	if r.releasesFirst {
		return ctrl.Result{}, inOrder(release, remove)
	}
	return ctrl.Result{}, inOrder(remove, release)
}

// inOrder runs the steps in sequence and returns the first error.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

var earlyRelease = example{
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		return &scriptPublisher{mgr.GetClient(), mgr.GetAPIReader(), withBug}
	},
}
