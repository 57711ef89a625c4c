package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"stopgap.dev/sandbox/internal/protocol"
)

// migration is a Job whose container commits twice.
var migration = `
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {ports: [{port: 5432}]}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate}
spec:
  template:
    spec:
      restartPolicy: Never
      initContainers: [{` + shell("wait", "sleep 2") + `}]
      containers: [{` + shell("main", `psql -h db -U postgres -c 'SELECT 1' -c 'CREATE TABLE IF NOT EXISTS a (n int)' `+
	`-c BEGIN -c 'INSERT INTO a VALUES (1)' -c COMMIT; sleep 2`) + `}]
`

func TestFaultsAndStepsWhileAJobRuns(t *testing.T) {
	clients, _ := filepath.Glob("/usr/lib/postgresql/*/bin/psql")
	if len(clients) == 0 {
		t.Skip("PostgreSQL is not installed")
	}
	c := reused(t)
	q := withTools(t, campaignWith(t, fmt.Sprintf("postgres {} steps {apply: %q} steps {%s}", write(t, "job.yaml", migration), editTask)).Campaign)
	if output, err := exec.Command("../../../../tools/make_image", q.Images[0].Root, clients[0]).CombinedOutput(); err != nil {
		t.Fatalf("make_image: %v\n%s", err, output)
	}
	c.open(t, q)
	first := finished(t, c.script(t, nil, ""))
	var commits []string
	for _, w := range first.writes {
		if w.By == protocol.WriteRecord_EXTERNAL {
			commits = append(commits, w.Subresource)
		}
	}
	expect(t, "changes of the database", commits, []string{"CREATE TABLE", "COMMIT"})
	created := firstWrite(t, first, protocol.WriteRecord_EXTERNAL, "CREATE TABLE")
	if !strings.HasPrefix(created.Actor, "default/migrate-") || !strings.HasSuffix(created.Actor, "/main") {
		t.Errorf("actor of the commit: got %q, want the Job's container", created.Actor)
	}
	at := slices.Index(first.writes, created)
	run := func(t *testing.T, fault string) *transcript {
		s := finished(t, c.script(t, parseFaults(t, fault), ""))
		expectFired(t, fault, s, true)
		c.expectSamePrefix(t, s, first)
		return s
	}
	// killed returns the Pod in which the fault has killed a container, after the Job's second attempt.
	killed := func(t *testing.T, s *transcript) *corev1.Pod {
		pod := c.podAtEnd(t, s, firstWrite(t, s, protocol.WriteRecord_CLUSTER, "kill Pod").Name)
		expectEqual(t, "phase of the Pod", pod.Status.Phase, corev1.PodFailed)
		objects, _ := c.store(t).ObjectsOf(s.ended.Snapshot)
		for _, part := range []string{"failed:1", "succeeded:1"} {
			expectContains(t, "status of the Job", fmt.Sprint(find(objects, "Job/default/migrate").Object["status"]), part)
		}
		return pod
	}
	const kill = "action: 'killed-container' pod: 'default/migrate-*' "

	t.Run("a step precedes the next statement", func(t *testing.T) {
		s := run(t, "action: 'early-step' steps: 1"+after(created))
		expectEqual(t, "writer after the commit", s.writes[at+1].By, protocol.WriteRecord_USER)
		expectEqual(t, "the write after the step", s.writes[at+2].Subresource, "COMMIT")
	})
	t.Run("the Job goes on after a crash", func(t *testing.T) {
		s := run(t, crashAfter(created))
		expectEqual(t, "the write after the crash", s.writes[at+1].Subresource, "COMMIT")
		expectEqual(t, "insertions", strings.Count(c.log(t, s), "] INSERT 0 1"), 1)
		expectEqual(t, "starts", len(s.ended.Starts), 2)
	})
	t.Run("a container dies before it has the response", func(t *testing.T) {
		s := run(t, kill+"container: 'main'"+after(created))
		pod := killed(t, s)
		expectEqual(t, "exit code", pod.Status.ContainerStatuses[0].State.Terminated.ExitCode, 137)
		expectEqual(t, "the killed container has printed the response", strings.Contains(c.log(t, s), pod.Name+"/main] CREATE TABLE"), false)
		expectContains(t, "log of the second attempt", c.log(t, s), "already exists")
	})
	t.Run("an init container dies once it runs", func(t *testing.T) {
		pod := killed(t, run(t, kill+"container: 'wait' trigger {moment: BEFORE_STEP step: 1}"))
		expectEqual(t, "exit code", pod.Status.InitContainerStatuses[0].State.Terminated.ExitCode, 137)
	})
	t.Run("a container that has ended is not hit", func(t *testing.T) {
		s := c.script(t, parseFaults(t, kill+"container: 'wait'"+after(created)), "")
		expectFired(t, "the kill", s, false)
		expectContains(t, "obstacle", s.ended.Injections[0].Obstacle, "was not running")
	})
}
