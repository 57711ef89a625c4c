package main

import (
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// A Task specifies a command to run. Its schema is in crds.yaml.
type Task struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   TaskSpec   `json:"spec"`
	Status TaskStatus `json:"status,omitempty"`
}

type TaskSpec struct {
	Command string `json:"command"`
}

// Each example sets only the status fields that it needs.
type TaskStatus struct {
	Job                string             `json:"job,omitempty"`
	Phase              string             `json:"phase,omitempty"`
	ObservedGeneration int64              `json:"observedGeneration,omitempty"`
	Conditions         []metav1.Condition `json:"conditions,omitempty"`
}

type TaskList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []Task `json:"items"`
}

func addTasks(scheme *runtime.Scheme) {
	version := schema.GroupVersion{Group: "example.dev", Version: "v1"}
	scheme.AddKnownTypes(version, &Task{}, &TaskList{})
	metav1.AddToGroupVersion(scheme, version)
}

func (t *Task) DeepCopyObject() runtime.Object { return t.copy() }

func (t *Task) copy() *Task {
	copied := *t
	copied.ObjectMeta = *t.ObjectMeta.DeepCopy()
	copied.Status.Conditions = slices.Clone(t.Status.Conditions)
	return &copied
}

func (l *TaskList) DeepCopyObject() runtime.Object {
	copied := *l
	copied.ListMeta = *l.ListMeta.DeepCopy()
	copied.Items = make([]Task, len(l.Items))
	for i := range l.Items {
		copied.Items[i] = *l.Items[i].copy()
	}
	return &copied
}

// jobFor returns a Job that is owned by the Task and runs its command.
func jobFor(task *Task, scheme *runtime.Scheme) *batchv1.Job {
	job := &batchv1.Job{ObjectMeta: metaFor(task)}
	job.Spec.Template.Spec = podSpecFor(task)
	own(task, job, scheme)
	return job
}

// podFor returns a Pod that is owned by the Task and runs its command.
func podFor(task *Task, scheme *runtime.Scheme) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: metaFor(task), Spec: podSpecFor(task)}
	own(task, pod, scheme)
	return pod
}

// scriptFor returns a ConfigMap that holds the Task's command.
func scriptFor(task *Task, scheme *runtime.Scheme) *corev1.ConfigMap {
	script := &corev1.ConfigMap{ObjectMeta: metaFor(task)}
	script.Data = map[string]string{"command": task.Spec.Command}
	own(task, script, scheme)
	return script
}

// metaFor names an object after its Task, and labels it so that the Task's objects can be listed.
func metaFor(task *Task) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: task.Namespace,
		Name:      task.Name,
		Labels:    map[string]string{"task": task.Name},
	}
}

func podSpecFor(task *Task) corev1.PodSpec {
	return corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever,
		Containers: []corev1.Container{{
			Name:    "command",
			Image:   "busybox",
			Command: []string{"sh", "-c", task.Spec.Command},
		}},
	}
}

// own sets the Task as the object's controller. This cannot fail for the objects built here, which
// are in the Task's namespace and have no other owner.
func own(task *Task, object client.Object, scheme *runtime.Scheme) {
	if err := ctrl.SetControllerReference(task, object, scheme); err != nil {
		panic(err)
	}
}
