package main

import (
	"context"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// jobAdopter creates one Job for each Task. The name differs per process, so it first looks for an
// existing Job.
//
// Bug: it looks in its cache, which after a restart may have been filled from a lagging API server.
type jobAdopter struct {
	client.Client
	jobs   client.Reader
	suffix string
}

func (r *jobAdopter) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	jobs := &batchv1.JobList{}
	err := r.jobs.List(ctx, jobs, client.InNamespace(task.Namespace), client.MatchingLabels{"task": task.Name})
	if err != nil || len(jobs.Items) > 0 {
		return ctrl.Result{}, err
	}
	job := jobFor(task, r.Scheme())
	job.Name = task.Name + r.suffix
	return ctrl.Result{}, client.IgnoreAlreadyExists(r.Create(ctx, job))
}

var staleStart = example{
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		adopter := &jobAdopter{mgr.GetClient(), mgr.GetAPIReader(), "-" + rand.String(5)}
		if withBug {
			adopter.jobs = mgr.GetClient()
		}
		return adopter
	},
}
