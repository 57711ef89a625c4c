// Command example-controllers contains small controllers, each in a buggy and a fixed variant. They
// demonstrate and test `stopgap try`.
//
//	example-controllers NAME              runs the fixed variant
//	example-controllers NAME --with-bug   runs the variant with the bug that it is named after
//
// All are ordinary controller-runtime reconcilers with no test hooks, and all but redis manage Tasks.
// With PRODUCTION=1, they also use leader election and serve webhook.yaml.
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

// An example is a Task reconciler and the owned kinds that it watches.
type example struct {
	owns []client.Object
	new  func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task]
}

var examples = map[string]example{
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
	"migration":        migration,
}

func main() {
	name, withBug := arguments()
	ctrl.SetLogger(zap.New())
	if err := run(ctrl.SetupSignalHandler(), name, withBug); err != nil {
		fmt.Fprintln(os.Stderr, "example-controllers:", err)
		os.Exit(1)
	}
}

func arguments() (name string, withBug bool) {
	withBug = len(os.Args) == 3 && os.Args[2] == "--with-bug"
	names := append(slices.Sorted(maps.Keys(examples)), redisName)
	if (len(os.Args) == 2 || withBug) && slices.Contains(names, os.Args[1]) {
		return os.Args[1], withBug
	}
	fmt.Fprintln(os.Stderr, "usage: example-controllers NAME [--with-bug]\nNAME is one of:", strings.Join(names, ", "))
	os.Exit(2)
	return
}

func run(ctx context.Context, name string, withBug bool) error {
	scheme := runtime.NewScheme()
	if err := clientgoscheme.AddToScheme(scheme); err != nil {
		return err
	}
	addTasks(scheme)
	config, err := ctrl.GetConfig()
	if err != nil {
		return err
	}
	isProduction := os.Getenv("PRODUCTION") != ""
	mgr, err := ctrl.NewManager(config, ctrl.Options{
		Scheme:  scheme,
		Metrics: server.Options{BindAddress: "0"}, // Disabled, so that no port is needed.

		LeaderElection:          isProduction,
		LeaderElectionID:        "example-leader",
		LeaderElectionNamespace: "default",
	})
	if err != nil {
		return err
	}
	if isProduction {
		addWebhook(mgr)
	}
	if name == redisName {
		err = addRedis(mgr, withBug)
	} else {
		err = addTaskController(mgr, examples[name], withBug)
	}
	if err != nil {
		return err
	}
	return mgr.Start(ctx)
}

func addTaskController(mgr manager.Manager, chosen example, withBug bool) error {
	// Status updates do not trigger a reconcile.
	changed := builder.WithPredicates(predicate.GenerationChangedPredicate{})
	controller := ctrl.NewControllerManagedBy(mgr).For(&Task{}, changed)
	for _, kind := range chosen.owns {
		controller.Owns(kind)
	}
	return controller.Complete(reconcile.AsReconciler(mgr.GetClient(), chosen.new(mgr, withBug)))
}
