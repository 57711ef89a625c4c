package main

import (
	"context"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/client-go/util/retry"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// jobFinder creates one Job for each Task with generateName, after checking the API server for an
// existing one.
//
// Bug: it retries a failed create immediately. If only the response was lost, that creates a second
// Job. The fix leaves the retry to the next reconcile, which checks first.
type jobFinder struct {
	client.Client
	live    client.Reader
	retries bool
}

func (r *jobFinder) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	jobs := &batchv1.JobList{}
	err := r.live.List(ctx, jobs, client.InNamespace(task.Namespace), client.MatchingLabels{"task": task.Name})
	if err != nil || len(jobs.Items) > 0 {
		return ctrl.Result{}, err
	}

	create := func() error {
		job := jobFor(task, r.Scheme())
		job.Name, job.GenerateName = "", task.Name+"-"
		return r.Create(ctx, job)
	}
	if r.retries {
		always := func(error) bool { return true }
		return ctrl.Result{}, retry.OnError(retry.DefaultRetry, always, create)
	}
	return ctrl.Result{}, create()
}

var retriedCreate = example{
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		return &jobFinder{mgr.GetClient(), mgr.GetAPIReader(), withBug}
	},
}
