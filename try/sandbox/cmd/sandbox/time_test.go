package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	clients "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"stopgap.dev/sandbox/internal/protocol"
)

// script makes the requests of the controller "timed".
type script struct{ client rest.Interface }

func (s script) apply(path, format string, arguments ...any) {
	s.client.Patch(types.ApplyPatchType).AbsPath(path).Param("fieldManager", "test").Body(fmt.Appendf(nil, format, arguments...)).Do(context.Background())
}

const configMaps = "/api/v1/namespaces/default/configmaps/"

func (s script) set(name string, value any) {
	s.apply(configMaps+name, `{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}, data: {value: "%v"}}`, name, value)
}

func (s script) get(name string) string {
	text, _ := s.client.Get().AbsPath(configMaps + name).DoRaw(context.Background())
	return string(text)
}

func (s script) finalize(finalizers string) {
	s.apply(configMaps+"task", "{apiVersion: v1, kind: ConfigMap, metadata: {name: task, finalizers: [%s]}}", finalizers)
}

// countsMax is enough for a counter to pass for periodic for more than a horizon.
const countsMax = 70

var scripts = map[string]func(script){
	"late": func(s script) {
		time.Sleep(20 * time.Minute)
		s.set("a", 1)
		time.Sleep(15 * time.Minute)
		s.set("a", 2)
	},
	"heartbeat": func(s script) {
		for ; ; time.Sleep(time.Second) {
			s.set("a", time.Now().Format(time.RFC3339))
		}
	},
	"counts": func(s script) {
		for n := range countsMax {
			s.set("a", n)
			time.Sleep(time.Minute)
		}
	},
	"exits-once": func(s script) {
		if strings.Contains(s.get("a"), "NotFound") {
			s.set("a", 1)
			os.Exit(1)
		}
		s.set("a", 2)
	},
	"job": func(s script) {
		s.apply("/apis/batch/v1/namespaces/default/jobs/a", `{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {ttlSecondsAfterFinished: 100,
			template: {spec: {restartPolicy: Never, containers: [{name: a, image: b}]}}}}`)
	},
	"lingers": func(s script) {
		signal.Ignore(syscall.SIGTERM)
		for n := 0; ; n++ {
			s.set("a", n)
			time.Sleep(20 * time.Second)
		}
	},
	"strict-leader": func(s script) {
		for renewed := time.Now(); time.Since(renewed) < 40*time.Second; time.Sleep(2 * time.Second) {
			renewed = time.Now()
			s.apply("/apis/coordination.k8s.io/v1/namespaces/default/leases/leader", `{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: leader},
				spec: {holderIdentity: a, leaseDurationSeconds: 90, renewTime: %q}}`, renewed.UTC().Format("2006-01-02T15:04:05.000000Z"))
		}
		os.Exit(1)
	},
	"never-finalizes": func(s script) { s.finalize("example.dev/a") },
	"finalizes": func(s script) {
		for s.finalize("example.dev/a"); !strings.Contains(s.get("task"), "deletionTimestamp"); {
			time.Sleep(time.Minute)
		}
		time.Sleep(time.Minute)
		s.finalize("")
	},
}

// timed runs the script that its argument names.
func timed(_ context.Context, _ *rest.Config, client clients.Interface) error {
	scripts[os.Args[1]](script{client.CoreV1().RESTClient()})
	select {}
}

// finished checks that a run has completed the workload.
func finished(t *testing.T, s *transcript) *transcript {
	t.Helper()
	if s.ended.GetReason() != protocol.Ended_FINISHED || s.ended.Observations.BlockedStep != nil || len(unmetIn(s.ended)) > 0 {
		t.Fatalf("%v %v", s.ended, s.failed)
	}
	return s
}

func TestLongTimersFireBeforeTheNextStep(t *testing.T) {
	c := given(t)
	if first := finished(t, c.run(t, c.start, nil, "timed", "late")).converged[0]; first.Writes != 2 || first.DelayMs/60000 != 35 {
		t.Error(first)
	}
}

func TestAHeartbeatConverges(t *testing.T) {
	c := given(t)
	s := finished(t, c.run(t, c.start, nil, "timed", "heartbeat"))
	for _, point := range s.converged {
		if len(point.Periodic) != 1 || !slices.Equal(point.Periodic[0].Paths, []string{"data.value"}) || point.DelayMs > 1000 {
			t.Error(point)
		}
	}
	if len(s.writes) > 150 || s.writes[1].Periodic || !s.writes[5].Periodic {
		t.Error(len(s.writes), s.writes[:6])
	}
}

func TestACounterReachesItsLimitOnlyIfTheClientSeesWorkLeft(t *testing.T) {
	c := given(t)
	for _, c.hasWorkLeft = range []bool{true, false} {
		first := finished(t, c.run(t, c.start, nil, "timed", "counts")).converged[0]
		if hasReachedLimit := first.Writes == countsMax; hasReachedLimit != c.hasWorkLeft {
			t.Errorf("with the answer %t: %v", c.hasWorkLeft, first)
		}
	}
}

func TestOnlyACrashLoopEndsARun(t *testing.T) {
	c := given(t)
	s := finished(t, c.run(t, c.start, nil, "timed", "exits-once"))
	if s.ended.Restarts != 1 || s.writes[1].Ms < 10000 || s.converged[0].DelayMs > 5000 {
		t.Error(s.writes, s.converged, s.ended)
	}
	if end := c.run(t, c.start, nil, "bash", "-c", hello+"exit 3").ended; end.GetReason() != protocol.Ended_EXITED || end.Code != 3 || end.Restarts != 4 {
		t.Error(end)
	}
}

func TestTerminationHasAGracePeriod(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, parseFault(t, `action: "shutdown" trigger {moment: AFTER_WRITE write {verb: "apply" kind: "ConfigMap" namespace: "*" name: "a" occurrence: 1}}`), "timed", "lingers")
	if s.ended.GetReason() != protocol.Ended_TERMINATED || len(s.writes) != 2 {
		t.Error(s.writes, s.ended)
	}
}

func TestAProcessThatNeverBlocksIsKilledAfterSIGTERM(t *testing.T) {
	c, s := given(t), &transcript{}
	const script = `trap 'while :; do : >/dev/null; done' TERM; exec 3<>/dev/tcp/127.0.0.1/16443
printf 'DELETE /api/v1/namespaces/default/configmaps/task HTTP/1.0\r\n\r\n' >&3; sleep infinity & wait`
	fault := parseFault(t, `action: "shutdown" trigger {moment: AFTER_WRITE write {verb: "delete" kind: "ConfigMap" namespace: "*" name: "task" occurrence: 1}}`)
	c.send(t, &protocol.RunRequest{Snapshot: c.start, Command: []string{"bash", "-c", script}, Fault: fault, TimeoutMs: 3000})
	if c.receive(t, s, "ended"); s.ended.GetReason() != protocol.Ended_TERMINATED {
		t.Error(s.ended, s.failed)
	}
}

func TestJobsUseVirtualTimeAndRecordTheirEffect(t *testing.T) {
	c, dependency := reused(t), write(t, "dependency", "first")
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
		Apply:             []string{write(t, "task.yaml", task)},
		Processes:         writing(dependency),
		DependencyDump:    new("cat " + dependency),
		DependencyRestore: new("cat > " + dependency),
		PodStub:           new("echo ran >> " + dependency),
	}})
	s := finished(t, c.run(t, c.start, nil, "timed", "job"))
	if delay := s.converged[0].DelayMs; delay < 99000 || delay > 105000 {
		t.Errorf("the Job must expire after 100 s: %v", s.converged[0])
	}
	before := c.load(t, c.start).External
	at := slices.IndexFunc(s.writes, func(w *protocol.WriteRecord) bool { return c.load(t, w.Snapshot).External != before })
	if at < 0 || s.writes[at].Kind != "Pod" || s.writes[at].Subresource != "status" {
		t.Errorf("the effect is in write %d of %v", at, s.writes)
	}
}

func TestTheClusterWaitsForANewLeader(t *testing.T) {
	c := given(t)
	locked := finished(t, c.run(t, c.start, nil, "electing")).writes[1]
	busy := c.run(t, locked.Snapshot, nil, "hurry").writes[0]
	if !locked.Election || locked.ClusterPending || !busy.ClusterPending || len(c.load(t, busy.Snapshot).Locks) != 1 {
		t.Fatal(locked, busy)
	}
	s := finished(t, c.run(t, busy.Snapshot, nil, "electing"))
	if !s.writes[1].Election || s.writes[1].Ms < 15000 || s.writes[2].Kind != "Secret" || s.converged[0].DelayMs > 10000 {
		t.Error(s.writes, s.converged)
	}
	if lease := s.converged[0].LeaseMs; lease != 15000 {
		t.Errorf("got a lease of %d ms", lease)
	}
	s = finished(t, c.run(t, busy.Snapshot, parseFault(t, "action: 'downtime' seconds: 600"), "follow"))
	if own := s.writes[s.converged[0].Writes-1]; s.writes[0].By != protocol.WriteRecord_CLUSTER || own.Ms < 600000 {
		t.Error(s.writes)
	}
}

func TestJumpsDoNotDeposeALeader(t *testing.T) {
	c, second := given(t), parseFault(t, "action: 'second-process'")
	for want, s := range map[int]*transcript{4: c.run(t, c.start, second, "electing"), 0: c.run(t, c.start, nil, "timed", "strict-leader")} {
		const steps, elections = 3, 1
		if finished(t, s); s.ended.Restarts > 0 || len(s.writes) != want+steps+elections {
			t.Error(s.writes, s.ended)
		}
	}
	if c.run(t, c.start, second, "follow").ended.FaultFired {
		t.Error("a controller without leader election ran twice")
	}
}

func TestMissedStepsHaveNoConvergencePointBetweenThem(t *testing.T) {
	c := given(t)
	s := finished(t, c.run(t, c.start, parseFault(t, "action: 'early-step' trigger {moment: AFTER_CONVERGENCE during: 'disconnected-watch'} steps: 2"), "follow"))
	if len(s.converged) != 2 || s.converged[1].Step != 2 || !s.ended.FaultFired {
		t.Error(s.converged, s.ended)
	}
}

func TestRecreationWaitsForFinalizers(t *testing.T) {
	c, file := reused(t), write(t, "task.yaml", task)
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{file}, Steps: []*protocol.Step{{Action: &protocol.Step_Delete{Delete: "ConfigMap/task"}}, {Action: &protocol.Step_Apply{Apply: file}}}}})
	stuck := c.run(t, c.start, nil, "timed", "never-finalizes")
	if len(stuck.converged) != 2 || !strings.Contains(stuck.ended.GetObservations().GetBlockedStep().GetError(), "still terminating") {
		t.Fatal(stuck.converged, stuck.ended, stuck.failed)
	}
	s := finished(t, c.run(t, stuck.converged[0].Snapshot, parseFault(t, "action: 'early-step' steps: 2"), "timed", "finalizes"))
	if created := s.writes[len(s.writes)-2]; len(s.converged) != 1 || created.Code != 201 || !s.ended.FaultFired {
		t.Error(s.writes, s.converged)
	}
}
