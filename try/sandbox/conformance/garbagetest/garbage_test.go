//go:build garbage

// Package garbagetest compares the simulator's garbage collector and namespace controller, in
// $COLLECT_GARBAGE, with those of kube-controller-manager. Run it with
// ./tools/test tests/gate/garbage_test.py.
package garbagetest

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
)

const (
	stableFor   = time.Second
	stepTimeout = 45 * time.Second
	chain       = "schema; job blocks=schema; pod blocks=job"
	heldChain   = "schema held; job blocks=schema; pod blocks=job"
)

// Each case has its own namespace. An object is a name from `templates`, with a digit if needed,
// and any of these:
//
//	held          a finalizer
//	owner=NAME    an owner reference
//	blocks=NAME   an owner reference with blockOwnerDeletion
//
// A step is an action and an object:
//
//	create
//	Background, Foreground, Orphan   deletes it with that policy
//	release                          removes the finalizer of `held`
//	stop                             deletes a Pod without a grace period, as the kubelet does
var cases = map[string]struct{ objects, steps string }{
	"background":            {chain, "Background schema; stop pod"},
	"background-held-owner": {heldChain, "Background schema; release schema; stop pod"},
	"background-held-dependent": {
		objects: "schema; job held blocks=schema; pod blocks=job",
		steps:   "Background schema; release job",
	},
	"background-two-owners": {
		objects: "schema; schema2; map blocks=schema owner=schema2",
		steps:   "Background schema; Background schema2",
	},

	"foreground":                {chain, "Foreground schema; stop pod"},
	"foreground-alone":          {"schema", "Foreground schema"},
	"foreground-held-owner":     {heldChain, "Foreground schema; stop pod; create map blocks=schema; release schema"},
	"foreground-released-owner": {heldChain, "Foreground schema; release schema; stop pod"},
	"foreground-held-dependent": {
		objects: "schema; job held blocks=schema; pod blocks=job",
		steps:   "Foreground schema; stop pod; release job",
	},
	"foreground-not-blocking": {
		objects: "schema; map held blocks=schema; map2 held owner=schema; map3 owner=schema",
		steps:   "Foreground schema; release map; release map2",
	},
	"foreground-loose-pod": {
		objects: "schema; job blocks=schema; pod owner=job",
		steps:   "Foreground schema; stop pod",
	},
	"foreground-deleted-job": {
		objects: "schema; job held blocks=schema; pod blocks=job",
		steps:   "Background job; Foreground schema; release job",
	},
	"foreground-two-owners": {
		objects: "schema; schema2; map blocks=schema owner=schema2",
		steps:   "Foreground schema; Foreground schema2",
	},

	"orphan":                   {chain, "Orphan schema; Orphan job"},
	"orphan-held-owner":        {heldChain, "Orphan schema; create map blocks=schema; release schema"},
	"orphan-deleted-dependent": {"schema; map held blocks=schema", "Background map; Orphan schema"},
	"orphan-two-owners": {
		objects: "schema; schema2; map blocks=schema owner=schema2",
		steps:   "Orphan schema; Background schema2",
	},

	"again-background": {chain, "Foreground schema; Foreground schema; Background schema; Background job"},
	"again-foreground": {heldChain, "Background schema; Foreground schema; stop pod"},
	"again-orphan":     {heldChain, "Foreground schema; Orphan schema; release schema"},

	"namespace": {
		objects: "schema held; job blocks=schema; map",
		steps:   "Background namespace; create map2; release schema",
	},
	"namespace-foreground": {
		objects: "schema held; map held blocks=schema",
		steps:   "Foreground schema; Background namespace; release schema",
	},
	"namespace-pods-first": {heldChain, "Background namespace; stop pod; release schema"},
}

func TestDeletionMatchesKubeControllerManager(t *testing.T) {
	server := apiservertest.Start(t)
	installCRD(t, server)
	// The collector starts later, because it ignores a dependent that its watch has not delivered.
	comparisons := map[string]func(*testing.T){}
	for name, one := range cases {
		ours, theirs := startSimulator(t), &realCluster{server, name}
		for object := range strings.SplitSeq("namespace; default; "+one.objects, "; ") {
			for _, side := range []cluster{ours, theirs} {
				if code := take(side, name, "create "+object); code != 0 {
					t.Fatalf("%s: creating %s in %T: got the code %d, want success", name, object, side, code)
				}
			}
		}
		comparisons[name] = func(t *testing.T) {
			for step := range strings.SplitSeq(one.steps, "; ") {
				if simulated, actual := take(ours, name, step), take(theirs, name, step); simulated != actual {
					t.Fatalf("error code of %s: got %d from the simulator, want the real %d", step, simulated, actual)
				}
				awaitState(t, step, theirs, describe(ours))
			}
		}
	}
	apiservertest.StartControllers(t, server, "garbagecollector", "namespace")
	probe := &realCluster{server, "default"}
	take(probe, "default", "create map")
	take(probe, "default", "Foreground map")
	awaitState(t, "the collector's start", probe, nil)

	var running sync.WaitGroup // Unlike t.Parallel, this is not limited to the number of cores.
	for name, compare := range comparisons {
		running.Go(func() { t.Run(name, compare) })
	}
	running.Wait()
}

// awaitState fails unless the cluster reaches the wanted state and stays in it.
func awaitState(t *testing.T, step string, c cluster, want []string) {
	t.Helper()
	for matched, deadline := false, time.Now().Add(stepTimeout); ; time.Sleep(stableFor) {
		got := describe(c)
		matches := slices.Equal(got, want)
		if matched && matches {
			t.Logf("%s: %q", step, got)
			return
		}
		if matched = matches; !matches && time.Now().After(deadline) {
			t.Fatalf("objects after %s differ:\nsimulated %q\nreal      %q", step, want, got)
		}
	}
}
