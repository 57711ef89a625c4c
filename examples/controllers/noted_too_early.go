package main

import (
	"bytes"
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// commandRunner starts a Pod for each Task and executes the Task's command in it.
//
// Bug: it records the command as executed before executing it. After a crash in between, the
// command never runs.
type commandRunner struct {
	client.Client
	config     *rest.Config
	notesFirst bool
}

func (r *commandRunner) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	pod := podFor(task, r.Scheme())
	pod.Spec.RestartPolicy = corev1.RestartPolicyAlways
	pod.Spec.Containers[0].Command = []string{"sleep", "infinity"}
	if err := r.Create(ctx, pod); client.IgnoreAlreadyExists(err) != nil {
		return ctrl.Result{}, err
	}
	if err := r.Get(ctx, client.ObjectKeyFromObject(task), pod); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err) // Not cached yet; its watch event will requeue.
	}
	if pod.Status.Phase == corev1.PodFailed {
		return ctrl.Result{}, client.IgnoreNotFound(r.Delete(ctx, pod, client.Preconditions{UID: &pod.UID}))
	}
	if pod.Status.Phase != corev1.PodRunning || task.Status.Phase == "Done" {
		return ctrl.Result{}, nil
	}

	run := func() error { return r.run(ctx, pod, task.Spec.Command) }
	note := func() error {
		task.Status.Phase = "Done"
		return r.Status().Update(ctx, task)
	}
	if r.notesFirst {
		return ctrl.Result{}, inOrder(note, run)
	}
	return ctrl.Result{}, inOrder(run, note)
}

func (r *commandRunner) run(ctx context.Context, pod *corev1.Pod, command string) error {
	clientset, err := kubernetes.NewForConfig(r.config)
	if err != nil {
		return err
	}
	request := clientset.CoreV1().RESTClient().Post().
		Namespace(pod.Namespace).Resource("pods").Name(pod.Name).SubResource("exec").
		VersionedParams(&corev1.PodExecOptions{
			Command: []string{"sh", "-c", command},
			Stdout:  true,
			Stderr:  true,
		}, scheme.ParameterCodec)
	executor, err := remotecommand.NewSPDYExecutor(r.config, "POST", request.URL())
	if err != nil {
		return err
	}
	var output bytes.Buffer
	return executor.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: &output, Stderr: &output})
}

var notedTooEarly = example{
	owns: []client.Object{&corev1.Pod{}},
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		return &commandRunner{mgr.GetClient(), mgr.GetConfig(), withBug}
	},
}
