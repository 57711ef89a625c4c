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

// jobAdopter starts one Job for each Task. Each process has a name of its own for it, and so looks
// first whether one before it has started the Job already.
//
// The fault: it looks into its cache. A process that has just started may have filled that from a
// server that lags behind, and does not see what the process before it did.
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

var staleStart = specimen{
	new: func(mgr manager.Manager, withFault bool) reconcile.ObjectReconciler[*Task] {
		adopter := &jobAdopter{mgr.GetClient(), mgr.GetAPIReader(), "-" + rand.String(5)}
		if withFault {
			adopter.jobs = mgr.GetClient()
		}
		return adopter
	},
}
