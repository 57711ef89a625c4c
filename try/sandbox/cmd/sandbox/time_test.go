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
	s.client.Patch(types.ApplyPatchType).AbsPath(path).Param("fieldManager", "test").
		Body(fmt.Appendf(nil, format, arguments...)).Do(context.Background())
}

const configMaps = "/api/v1/namespaces/default/configmaps/"

func (s script) set(name string, value any) {
	s.apply(configMaps+name, `
apiVersion: v1
kind: ConfigMap
metadata: {name: %s}
data: {value: "%v"}`, name, value)
}

func (s script) get(name string) string {
	text, _ := s.client.Get().AbsPath(configMaps + name).DoRaw(context.Background())
	return string(text)
}

func (s script) finalize(finalizers string) {
	s.apply(configMaps+"task", `
apiVersion: v1
kind: ConfigMap
metadata: {name: task, finalizers: [%s]}`, finalizers)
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
		s.apply("/apis/batch/v1/namespaces/default/jobs/a", `
apiVersion: batch/v1
kind: Job
metadata: {name: a}
spec:
  ttlSecondsAfterFinished: 100
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: b}]}}`)
	},
	"lingers": func(s script) {
		signal.Ignore(syscall.SIGTERM)
		for n := 0; ; n++ {
			s.set("a", n)
			time.Sleep(20 * time.Second)
		}
	},
	"strict-leader": func(s script) {
		const lease = `
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: leader}
spec: {holderIdentity: a, leaseDurationSeconds: 90, renewTime: %q}`
		for renewed := time.Now(); time.Since(renewed) < 40*time.Second; time.Sleep(2 * time.Second) {
			renewed = time.Now()
			s.apply("/apis/coordination.k8s.io/v1/namespaces/default/leases/leader", lease,
				renewed.UTC().Format("2006-01-02T15:04:05.000000Z"))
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
	if got := s.ended.GetReason(); got != protocol.Ended_FINISHED {
		t.Fatalf("reason for the end: got %v, want FINISHED\nend: %v\nfailure: %v", got, s.ended, s.failed)
	}
	if got := s.ended.Observations.BlockedStep; got != nil {
		t.Fatalf("blocked step: got %v, want none\nend: %v", got, s.ended)
	}
	if got := unmetIn(s.ended); len(got) > 0 {
		t.Fatalf("unmet expectations: got %q, want none\nend: %v", got, s.ended)
	}
	return s
}

func TestLongTimersFireBeforeTheNextStep(t *testing.T) {
	c := given(t)
	first := finished(t, c.run(t, nil, "timed", "late")).converged[0]
	expectEqual(t, "writes before convergence", first.Writes, 2)
	expectEqual(t, "minutes until convergence", first.DelayMs/60000, 35)
}

func TestAHeartbeatConverges(t *testing.T) {
	c := given(t)
	s := finished(t, c.run(t, nil, "timed", "heartbeat"))
	for _, point := range s.converged {
		if len(point.Periodic) != 1 || !slices.Equal(point.Periodic[0].Paths, []string{"data.value"}) {
			t.Errorf("periodic writes after step %d: got %v, want one of data.value", point.Step, point.Periodic)
		}
		expectAtMost(t, "ms until convergence", point.DelayMs, 1000)
	}
	expectAtMost(t, "writes", len(s.writes), 150)
	expectEqual(t, "Periodic of the second write", s.writes[1].Periodic, false)
	expectEqual(t, "Periodic of the sixth write", s.writes[5].Periodic, true)
}

func TestACounterReachesItsLimitOnlyIfTheClientSeesWorkLeft(t *testing.T) {
	c := given(t)
	for _, c.hasWorkLeft = range []bool{true, false} {
		first := finished(t, c.run(t, nil, "timed", "counts")).converged[0]
		if hasReachedLimit := first.Writes == countsMax; hasReachedLimit != c.hasWorkLeft {
			t.Errorf("the counter has reached %d: got %t, want %t like the answer: %v",
				countsMax, hasReachedLimit, c.hasWorkLeft, first)
		}
	}
}

func TestOnlyACrashLoopEndsARun(t *testing.T) {
	c := given(t)
	s := finished(t, c.run(t, nil, "timed", "exits-once"))
	expectEqual(t, "restarts after one exit", s.ended.Restarts, 1)
	expectAtLeast(t, "time of the write after the restart in ms", s.writes[1].Ms, 10000)
	expectAtMost(t, "ms until convergence", s.converged[0].DelayMs, 5000)

	loop := c.run(t, nil, "bash", "-c", hello+"exit 3")
	expectReason(t, loop, protocol.Ended_EXITED)
	expectEqual(t, "exit code of a crash loop", loop.ended.GetCode(), 3)
	expectEqual(t, "restarts of a crash loop", loop.ended.GetRestarts(), 4)
}

func TestTerminationHasAGracePeriod(t *testing.T) {
	c := given(t)
	fault := parseFaults(t, `action: "shutdown" trigger {moment: AFTER_WRITE
		write {verb: "apply" kind: "ConfigMap" namespace: "*" name: "a" occurrence: 1}}`)
	s := c.run(t, fault, "timed", "lingers")
	restart := finished(t, s).ended.Starts[1]
	expectEqual(t, "writes before the restart", restart.Position.Writes, 2)
	expectEqual(t, "seconds until the restart", restart.Ms/1000, 30)
}

func TestAProcessThatNeverBlocksIsKilledAfterSIGTERM(t *testing.T) {
	c, s := given(t), &transcript{}
	const script = `trap 'while :; do : >/dev/null; done' TERM; exec 3<>/dev/tcp/127.0.0.1/16443
printf 'DELETE /api/v1/namespaces/default/configmaps/task HTTP/1.0\r\n\r\n' >&3; sleep infinity & wait`
	fault := parseFaults(t, `action: "shutdown" trigger {moment: AFTER_WRITE
		write {verb: "delete" kind: "ConfigMap" namespace: "*" name: "task" occurrence: 1}}`)
	c.send(t, &protocol.RunRequest{
		Command: []string{"bash", "-c", script}, Faults: fault, TimeoutMs: 3000,
	})
	c.receive(t, s, "ended")
	expectEqual(t, "starts", len(finished(t, s).ended.Starts), 2)
	expect(t, "writes", writes(s), []string{"delete ConfigMap 200", "delete ConfigMap 404"})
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
	s := finished(t, c.run(t, nil, "timed", "job"))
	if delay := s.converged[0].DelayMs; delay < 99000 || delay > 105000 {
		t.Errorf("time until the Job expires: got %d ms, want 99000 to 105000", delay)
	}
	before := c.load(t, c.start).External
	at := slices.IndexFunc(s.writes, func(w *protocol.WriteRecord) bool {
		return c.load(t, w.Snapshot).External != before
	})
	if at < 0 || s.writes[at].Kind != "Pod" || s.writes[at].Subresource != "status" {
		t.Errorf("write with the Job's effect: got index %d of %v, want that of a Pod's status", at, s.writes)
	}
}

func TestTheClusterWaitsForANewLeader(t *testing.T) {
	c := given(t)
	const script = `pod='{"metadata": {"name": "a"}, "spec": {"containers": [{"name": "a", "image": "b"}]}}'
		BE_CONTROLLER=electing "$0" & sleep 5
		curl -s -o /dev/null --json "$pod" 127.0.0.1:16443/api/v1/namespaces/default/pods; wait`
	run := func(faults ...string) *transcript {
		return finished(t, c.run(t, parseFaults(t, faults...), "sh", "-c", script, os.Args[0]))
	}
	first := run()
	locked, busy := first.writes[1], first.writes[4]
	expectEqual(t, "Election of the write of the lock", locked.Election, true)
	expectEqual(t, "ClusterPending after the lock", locked.ClusterPending, false)
	expectEqual(t, "ClusterPending after a new Pod", busy.ClusterPending, true)
	expectEqual(t, "locks in the snapshot", len(c.load(t, busy.Snapshot).Locks), 1)

	s := run(crashAfter(busy))
	later := s.writes[5:]
	elected := slices.IndexFunc(later, (*protocol.WriteRecord).GetElection)
	scheduled := slices.IndexFunc(later, func(w *protocol.WriteRecord) bool { return w.By == protocol.WriteRecord_CLUSTER })
	if elected < 0 || scheduled < elected {
		t.Fatalf("writes after the crash: got %v, want the election before the cluster's", later)
	}
	expectAtLeast(t, "time from the crash to the election in ms", later[elected].Ms-busy.Ms, 15000)
	expectAtMost(t, "ms until convergence", s.converged[0].DelayMs, 10000)
	expectEqual(t, "duration of the lease in ms", s.converged[0].LeaseMs, 15000)

	s = run(crashAfter(busy), "action: 'downtime' seconds: 600"+atRestart)
	expectEqual(t, "first writer during downtime", s.writes[5].By, protocol.WriteRecord_CLUSTER)
	expectAtLeast(t, "time of the last write before convergence in ms", s.writes[s.converged[0].Writes-1].Ms, 600000)
}

func TestJumpsDoNotDeposeALeader(t *testing.T) {
	c, second := given(t), parseFaults(t, "action: 'second-process'")
	for want, s := range map[int]*transcript{
		4: c.run(t, second, "electing"),
		0: c.run(t, nil, "timed", "strict-leader"),
	} {
		const steps, elections = 3, 1
		expectEqual(t, "restarts", finished(t, s).ended.Restarts, 0)
		if len(s.writes) != want+steps+elections {
			t.Errorf("writes: got %d, want %d: %v", len(s.writes), want+steps+elections, s.writes)
		}
	}
	expectFired(t, "a second process without leader election", c.run(t, second, "follow"), false)
}

func TestMissedStepsHaveNoConvergencePointBetweenThem(t *testing.T) {
	c := given(t)
	fault := parseFaults(t, "action: 'disconnected-watch' trigger {moment: AFTER_CONVERGENCE}",
		"action: 'early-step' steps: 2 trigger {moment: WHILE_HELD_UP}")
	s := finished(t, c.run(t, fault, "follow"))
	expectFired(t, "the missed steps", s, true)
	if len(s.converged) != 2 || s.converged[1].Step != 2 {
		t.Errorf("convergence points: got %v, want two, the second after step 2", s.converged)
	}
}

func TestRecreationWaitsForFinalizers(t *testing.T) {
	c, file := reused(t), write(t, "task.yaml", task)
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
		Apply: []string{file},
		Steps: []*protocol.Step{
			{Action: &protocol.Step_Delete{Delete: "ConfigMap/task"}},
			{Action: &protocol.Step_Apply{Apply: file}},
		},
	}})
	stuck := c.run(t, nil, "timed", "never-finalizes")
	if len(stuck.converged) != 2 {
		t.Fatalf("convergence points: got %v, want 2\nend: %v\nfailure: %v", stuck.converged, stuck.ended, stuck.failed)
	}
	blocked := stuck.ended.GetObservations().GetBlockedStep()
	expectContains(t, "error of the blocked step", blocked.GetError(), "still terminating")

	fault := parseFaults(t, idleCrash, "action: 'early-step' steps: 2"+atRestart)
	s := finished(t, c.run(t, fault, "timed", "finalizes"))
	expectFired(t, "the early steps", s, true)
	expectEqual(t, "convergence points with early steps", len(s.converged), 2)
	expectEqual(t, "code of the recreation", s.writes[len(s.writes)-2].Code, 201)
}
