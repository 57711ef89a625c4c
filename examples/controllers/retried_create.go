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

// jobFinder starts one Job for each Task, under a name that the API server makes up. It asks the
// server, not its cache, whether there is one already.
//
// The fault: a create that fails is tried again on the spot. When the Job was stored and only the
// answer got lost, that makes a second one. Left to the next pass, which looks first, it does not.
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

var retriedCreate = specimen{
	new: func(mgr manager.Manager, withFault bool) reconcile.ObjectReconciler[*Task] {
		return &jobFinder{mgr.GetClient(), mgr.GetAPIReader(), withFault}
	},
}
