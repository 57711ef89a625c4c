// Small controllers with one fault each, and the same controllers mended. Each fault is there for
// one kind of harm to find; `stopgap try` is tested on them.
//
//	specimens NAME                the controller as it should be
//	specimens NAME --with-fault   with the fault that it is named after
//
// Every one keeps the objects of a Task, and is written as people write them: with
// controller-runtime, and nothing in it that knows of being tested.
package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// A specimen is one controller of Tasks, and the kinds of their objects that it follows as well.
type specimen struct {
	owns []client.Object
	new  func(mgr manager.Manager, withFault bool) reconcile.ObjectReconciler[*Task]
}

var specimens = map[string]specimen{
	"random-name":      randomName,
	"forgotten-error":  forgottenError,
	"retried-create":   retriedCreate,
	"stale-cache":      staleCache,
	"stale-start":      staleStart,
	"exists-is-enough": existsIsEnough,
	"early-release":    earlyRelease,
	"noted-too-early":  notedTooEarly,
	"unreported":       unreported,
	"left-to-others":   leftToOthers,
}

func main() {
	name, withFault := arguments()
	ctrl.SetLogger(zap.New())
	if err := run(ctrl.SetupSignalHandler(), specimens[name], withFault); err != nil {
		fmt.Fprintln(os.Stderr, "specimens:", err)
		os.Exit(1)
	}
}

func arguments() (name string, withFault bool) {
	withFault = len(os.Args) == 3 && os.Args[2] == "--with-fault"
	if len(os.Args) == 2 || withFault {
		if _, known := specimens[os.Args[1]]; known {
			return os.Args[1], withFault
		}
	}
	names := slices.Sorted(maps.Keys(specimens))
	fmt.Fprintln(os.Stderr, "usage: specimens NAME [--with-fault]\nNAME is one of:", strings.Join(names, ", "))
	os.Exit(2)
	return
}

func run(ctx context.Context, chosen specimen, withFault bool) error {
	scheme := runtime.NewScheme()
	if err := clientgoscheme.AddToScheme(scheme); err != nil {
		return err
	}
	addTasks(scheme)
	config, err := ctrl.GetConfig()
	if err != nil {
		return err
	}
	mgr, err := ctrl.NewManager(config, ctrl.Options{
		Scheme:  scheme,
		Metrics: server.Options{BindAddress: "0"}, // None: they would need a port.
	})
	if err != nil {
		return err
	}
	// What a controller writes into a Task's status is no news to it.
	changed := builder.WithPredicates(predicate.GenerationChangedPredicate{})
	controller := ctrl.NewControllerManagedBy(mgr).For(&Task{}, changed)
	for _, kind := range chosen.owns {
		controller.Owns(kind)
	}
	reconciler := reconcile.AsReconciler(mgr.GetClient(), chosen.new(mgr, withFault))
	if err := controller.Complete(reconciler); err != nil {
		return err
	}
	return mgr.Start(ctx)
}
