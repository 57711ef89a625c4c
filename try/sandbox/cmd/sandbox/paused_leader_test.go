package main

import (
	"context"
	"crypto/rand"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	clients "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/tier"
)

// leading retries a write every ten seconds as the leader. Its argument is its reaction to losing
// the lock: "exits", "stops" or "continues".
func leading(ctx context.Context, _ *rest.Config, client clients.Interface) error {
	lock, err := resourcelock.New("leases", "default", "leader", client.CoreV1(), client.CoordinationV1(),
		resourcelock.ResourceLockConfig{Identity: rand.Text()})
	if err != nil {
		return err
	}
	work := func(term context.Context) {
		for ; term.Err() == nil || os.Args[1] != "stops"; time.Sleep(10 * time.Second) {
			s := script{client.CoreV1().RESTClient()}
			if s.set("a", 1); !strings.Contains(s.get("a"), "NotFound") {
				return
			}
		}
	}
	leaderelection.RunOrDie(ctx, leaderelection.LeaderElectionConfig{
		Lock:          lock,
		LeaseDuration: 15 * time.Second,
		RenewDeadline: 10 * time.Second,
		RetryPeriod:   2 * time.Second,
		Callbacks:     leaderelection.LeaderCallbacks{OnStartedLeading: work, OnStoppedLeading: func() {}},
	})
	if os.Args[1] != "exits" {
		time.Sleep(1000 * time.Hour)
	}
	return nil
}

func TestEachReplicaHasItsOwnHostName(t *testing.T) {
	tier.Nightly(t)
	c := launchAlone(t)
	bundle := write(t, "bundle.yaml", permissions+"\n---\n"+operatorDeployment)
	c.open(t, &protocol.OpenRequest{Bundle: []string{bundle}, Campaign: &protocol.Campaign{
		Processes:      []*protocol.Process{{Command: []string{"sh"}, Env: []string{controllerVariable + "=leading"}}},
		ServiceAccount: new("none"),
	}})
	const script = `[ "$(uname -n)" = "$HOSTNAME" ] && getent hosts "$HOSTNAME" && exec "$0" stops`
	s := finished(t, c.run(t, parseFaults(t, "action: 'paused-leader'"), "sh", "-c", script, os.Args[0]))
	expectFired(t, "the takeover by the second replica", s, true)
}

func TestOnlyALeaderThatIgnoresItsLossIsDeposed(t *testing.T) {
	c, fault := given(t), parseFaults(t, "action: 'paused-leader'")
	for _, reaction := range []string{"exits", "stops", "continues"} {
		s := finished(t, c.run(t, fault, "leading", reaction))
		at := slices.IndexFunc(s.writes, func(w *protocol.WriteRecord) bool { return w.Name == "a" && w.Changed })
		expectFired(t, "the pause of a leader that "+reaction, s, true)
		if at < 0 {
			t.Errorf("writes of a leader that %s: got %v, want a change of a", reaction, s.writes)
		} else if got, want := s.writes[at].Deposed, reaction == "continues"; got != want {
			t.Errorf("Deposed of a leader that %s: got %t, want %t: %v", reaction, got, want, s.writes[:at+1])
		}
	}
	expectFired(t, "the pause of a controller without leader election", c.run(t, fault, "follow"), false)
}
