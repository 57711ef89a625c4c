package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// scriptReporter maintains a ConfigMap with the Task's command, and a condition that reports on it.
//
// Bug: it skips the status update if the ConfigMap is already current. A crash between the two
// writes leaves an outdated status that claims to be ready.
type scriptReporter struct {
	client.Client
	reportsChangesOnly bool
}

func (r *scriptReporter) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	script := &corev1.ConfigMap{ObjectMeta: metaFor(task)}
	wrote, err := controllerutil.CreateOrUpdate(ctx, r.Client, script, func() error {
		script.Data = map[string]string{"command": task.Spec.Command}
		return ctrl.SetControllerReference(task, script, r.Scheme())
	})
	if err != nil {
		return ctrl.Result{}, err
	}
	if wrote == controllerutil.OperationResultNone && r.reportsChangesOnly {
		return ctrl.Result{}, nil
	}

	changed := meta.SetStatusCondition(&task.Status.Conditions, metav1.Condition{
		Type:               "Ready",
		Status:             metav1.ConditionTrue,
		Reason:             "Written",
		ObservedGeneration: task.Generation,
	})
	if !changed {
		return ctrl.Result{}, nil
	}
	task.Status.ObservedGeneration = task.Generation
	return ctrl.Result{}, r.Status().Update(ctx, task)
}

var unreported = example{
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		return &scriptReporter{mgr.GetClient(), withBug}
	},
}
