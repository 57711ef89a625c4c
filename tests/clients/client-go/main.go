// Publishes the command of the Task "backup" in a ConfigMap, and sets the phase Published.
//
// An example controller with two libraries at versions that depend on Go's preemption. A watcher of
// fsnotify before 1.6 blocks its thread in epoll_wait. In client-go 0.32 to 0.35, a watcher of events
// spins while its broadcaster shuts down.
//
// Bug, with WITH_BUG=1: it sets the phase first, so a crash loses the ConfigMap.
// See: https://github.com/kubernetes/kubernetes/pull/137398
package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/fsnotify/fsnotify"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/record"
)

const name = "backup"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	files, err := fsnotify.NewWatcher()
	if err != nil {
		log.Fatal(err)
	}
	defer files.Close()
	events := record.NewBroadcaster()
	events.StartLogging(log.Printf)
	defer events.Shutdown()

	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		log.Fatal(err)
	}
	client := dynamic.NewForConfigOrDie(config)
	for ctx.Err() == nil {
		if err := reconcile(ctx, client); err != nil {
			log.Print("will retry: ", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Minute):
		}
	}
}

func reconcile(ctx context.Context, client dynamic.Interface) error {
	tasks := client.Resource(schema.GroupVersionResource{Group: "example.dev", Version: "v1", Resource: "tasks"}).Namespace("default")
	maps := client.Resource(schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}).Namespace("default")
	task, err := tasks.Get(ctx, name, metav1.GetOptions{})
	if err != nil || task.Object["status"] != nil {
		return err
	}
	setPhase := func() error {
		patch := []byte(`{"status": {"phase": "Published"}}`)
		_, err := tasks.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{}, "status")
		return err
	}
	if os.Getenv("WITH_BUG") != "" {
		if err := setPhase(); err != nil {
			return err
		}
	}
	published := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"name": name}, "data": task.Object["spec"],
	}}
	if _, err := maps.Create(ctx, published, metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
		return err
	}
	return setPhase()
}
