package main

import (
	"context"

	"k8s.io/apimachinery/pkg/util/rand"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// jobStarter starts one Job for each Task, and writes the Job's name into the Task's status.
//
// The fault: Jobs are called by a random name. A process that stops between the two writes leaves a
// Job whose name nobody knows. The next one has another name in mind, starts a second Job, and the
// command runs twice. Called after its Task, the Job is found to exist, and all is well.
type jobStarter struct {
	client.Client
	suffix string
}

func (r *jobStarter) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	if task.Status.Job != "" {
		return ctrl.Result{}, nil
	}

	job := jobFor(task, r.Scheme())
	job.Name = task.Name + r.suffix
	if err := r.Create(ctx, job); client.IgnoreAlreadyExists(err) != nil {
		return ctrl.Result{}, err
	}

	task.Status.Job = job.Name
	return ctrl.Result{}, r.Status().Update(ctx, task)
}

var randomName = specimen{
	new: func(mgr manager.Manager, withFault bool) reconcile.ObjectReconciler[*Task] {
		starter := &jobStarter{Client: mgr.GetClient()}
		if withFault {
			starter.suffix = "-" + rand.String(5)
		}
		return starter
	},
}
