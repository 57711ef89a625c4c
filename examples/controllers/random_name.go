package main

import (
	"context"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// jobStarter creates one Job for each Task and records the Job's name in the Task's status.
//
// Bug: the name is random. After a crash between the two writes, the controller creates a second
// Job and the command runs twice. The fix derives the name from the Task.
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
	meta.SetStatusCondition(&task.Status.Conditions, metav1.Condition{
		Type:               "Ready",
		Status:             metav1.ConditionTrue,
		Reason:             "JobCreated",
		ObservedGeneration: task.Generation,
	})
	return ctrl.Result{}, r.Status().Update(ctx, task)
}

var randomName = example{
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		starter := &jobStarter{Client: mgr.GetClient()}
		if withBug {
			starter.suffix = "-" + rand.String(5)
		}
		return starter
	},
}
