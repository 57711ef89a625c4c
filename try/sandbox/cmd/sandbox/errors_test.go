package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/tier"
)

// hello sends one request, which shows that the process has started.
const hello = "exec 3<>/dev/tcp/127.0.0.1/16443; " +
	"printf 'GET /api/v1/namespaces/default HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3 >/dev/null; "

func TestStartupErrorsStateWhatWasObserved(t *testing.T) {
	c := given(t)
	notes := write(t, "notes.txt", "no program")
	for command, want := range map[string]string{
		"./not-there":      "no such program",
		"not-there-either": "no such program",
		notes:              "not executable",
		t.TempDir():        "not executable",
	} {
		s := c.run(t, nil, command)
		if !strings.Contains(s.failed.GetMessage(), want) || s.failed.GetSource() != protocol.Failure_INPUT {
			t.Errorf("failure of %s: got %v, want an input error that contains %q", command, s.failed, want)
		}
	}
	const line = "TLS error: skipTLSVerify is not set"
	exited := c.run(t, nil, "sh", "-c", "echo "+line+"; exit 1")
	expectReason(t, exited, protocol.Ended_EXITED)
	expectEqual(t, "detail of an exit", exited.ended.GetDetail(), "")
	expectOutputLine(t, exited, line)

	silent := c.run(t, nil, "sleep", "infinity")
	expectReason(t, silent, protocol.Ended_TIMEOUT)
	expectContains(t, "detail of a run without requests", silent.ended.GetDetail(), "requested no resource")
}

func TestAHotLoopIsATimeout(t *testing.T) {
	c := given(t)
	s := c.run(t, nil, "restless")
	hot := s.ended.GetObservations().GetHotLoop()
	expectReason(t, s, protocol.Ended_TIMEOUT)
	expectEqual(t, "object of the hot loop", hot.GetWrite().GetName(), "task")
	expect(t, "paths of the hot loop", hot.GetPaths(), []string{"metadata.annotations.seen"})
}

func TestTempDirIsResetForEachRun(t *testing.T) {
	c := given(t)
	for range 2 {
		s := c.run(t, nil, "sh", "-c", "cd $TMPDIR; find . -xdev -type f | sort; echo left > behind")
		expect(t, "output", s.ended.GetOutput(), []string{
			"./k8s-webhook-server/serving-certs/tls.crt",
			"./k8s-webhook-server/serving-certs/tls.key",
		})
	}
}

func TestWorksWithoutNamespacesInRealTime(t *testing.T) {
	tier.Nightly(t)
	c := launch(t, withoutNamespaces...)
	defer os.RemoveAll(c.dir)
	defer c.process.Wait()
	defer c.input.Close()
	opened := c.open(t, &protocol.OpenRequest{AllowHostNetwork: true, Campaign: &protocol.Campaign{
		RealTime:    new(true),
		RealHorizon: new("500ms"),
		Apply:       []string{write(t, "task.yaml", task)},
	}})
	expectEqual(t, "Isolated", opened.Isolated, false)
	expectEqual(t, "KeepsFiles", opened.KeepsFiles, true)
	expectEqual(t, "VirtualClock", opened.VirtualClock, false)
	if len(opened.Limits) != 2 {
		t.Fatalf("limits: got %q, want 2", opened.Limits)
	}
	expectContains(t, "first limit", opened.Limits[0], "allow user namespaces")
	expectContains(t, "second limit", opened.Limits[1], "KUBECONFIG")
	expect(t, "writes", writes(c.run(t, nil, "follow")),
		[]string{"create Secret 201", "update ConfigMap 200"})
	s := c.run(t, nil, "sh", "-c", "unset KUBECONFIG; BE_CONTROLLER=inside exec "+os.Args[0])
	expectReason(t, s, protocol.Ended_EXITED) // there is no in-cluster configuration
	expectNoFile(t, kubelet.ServiceAccountDir)
}

func TestValidationErrorsIncludeTheLine(t *testing.T) {
	c := reused(t)
	const unknownField = `apiVersion: v1
kind: ConfigMap
metadata:
  name: a
dta: {x: y}
`
	const unknownNestedField = `---
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  containers:
  - name: b
    image: c
    imge: d
`
	const invalidValue = `apiVersion: batch/v1
kind: Job
metadata: {name: a}
spec:
  parallelism: -1
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: b}]}}
`
	const unknownKind = `apiVersion: example.dev/v1
kind: Task
metadata: {name: a}
`
	for text, want := range map[string]string{
		unknownField:       "wrong.yaml:5: dta: ",
		unknownNestedField: "wrong.yaml:9: ",
		invalidValue:       "wrong.yaml:5: ",
		unknownKind:        "wrong.yaml:1: kind Task of example.dev/v1 is not served",
	} {
		s := &transcript{}
		c.send(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{write(t, "wrong.yaml", text)}}})
		c.receive(t, s, "opened")
		if !strings.Contains(s.failed.GetMessage(), want) || s.failed.GetSource() != protocol.Failure_INPUT {
			t.Errorf("failure for\n%sgot %v, want an input error that contains %q", text, s.failed, want)
		}
	}
}

func TestEachRunRecordsTheFirstRejectionOfABuiltInController(t *testing.T) {
	c := given(t)
	for run := range 2 {
		s := c.run(t, nil, "podless")
		rejected := slices.DeleteFunc(s.writes[:s.converged[0].Writes], func(w *protocol.WriteRecord) bool {
			return w.Kind != "Pod" || w.Code < 400
		})
		if len(rejected) != 1 {
			t.Errorf("rejections in run %d: got %d, want 1: %v", run, len(rejected), s.ended)
		}
	}
}

func TestExitCodeShowsAFatalSignal(t *testing.T) {
	tier.Nightly(t)
	for signal, want := range map[string]int{"KILL": 137, "TERM": 0} { // SIGTERM is an orderly shutdown
		c := launch(t, withoutNamespaces...)
		c.send(t, &protocol.OpenRequest{AllowHostNetwork: true, Campaign: &protocol.Campaign{
			RealTime:   new(true),
			Dependency: new(fmt.Sprintf("kill -%s $PPID; sleep 100", signal)),
		}})
		c.process.Wait()
		os.RemoveAll(c.dir)
		if got := c.process.ProcessState.ExitCode(); got != want {
			t.Errorf("exit code after SIG%s: got %d, want %d", signal, got, want)
		}
	}
}

func TestObservationsShowWorkThatCannotBeDone(t *testing.T) {
	c := given(t)
	get := func(query string) []string {
		request := strings.Replace(hello, "/api/v1/namespaces/default", "/apis/absent.dev/v1/things"+query, 1)
		return []string{"bash", "-c", request + "sleep infinity"}
	}
	for _, test := range []struct {
		command []string
		want    []string
	}{
		{[]string{"follow"}, nil},
		{[]string{"podless"}, []string{"statefulset controller create Pod"}},
		{get(""), []string{"things absent.dev/v1, 1 streaks of plain lists"}},
		{get("?watch=true"), []string{"things absent.dev/v1, 0 streaks of plain lists"}},
		{get("?resourceVersion=0"), []string{"things absent.dev/v1, 0 streaks of plain lists"}},
		{
			[]string{"bash", "-c", "echo 'panic: early'; seq 9000; " + hello + "sleep infinity"},
			[]string{"panic: early"},
		},
	} {
		got := failuresIn(c.run(t, nil, test.command...).ended.GetObservations())
		if !slices.Equal(got, test.want) {
			t.Errorf("failures of %q: got %q, want %q", test.command, got, test.want)
		}
	}
}

func TestBuiltInControllersThatUndoEachOthersWorkAreBlocked(t *testing.T) {
	const orphanedClaims = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: db, image: any}]}
  volumeClaimTemplates:
  - metadata:
      name: data
      ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: gone, uid: gone}]
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
`
	c := reused(t)
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
		Apply: []string{write(t, "set.yaml", orphanedClaims)},
	}})
	s := c.run(t, nil, "bash", "-c", hello+"sleep infinity")
	expectReason(t, s, protocol.Ended_FINISHED)
	all := s.ended.GetObservations().GetBlockedWrites()
	if len(all) != 1 {
		t.Fatalf("blocked writes: got %v, want one", all)
	}
	blocked := all[0]
	expectEqual(t, "object of the blocked write", blocked.GetName(), "data-db-0")
	expectEqual(t, "message of the blocked write", blocked.GetMessage(),
		"the garbage collector has deleted it 5 times in a row")
}

// failuresIn returns the panics, the unserved APIs and the blocked writes.
func failuresIn(observed *protocol.Observations) []string {
	all := observed.GetPanics()
	for _, api := range observed.GetUnservedApis() {
		all = append(all, fmt.Sprintf("%s %s, %d streaks of plain lists",
			api.Resource, api.GroupVersion, len(api.PlainLists)))
	}
	for _, w := range observed.GetBlockedWrites() {
		all = append(all, w.Actor+" "+w.Verb+" "+w.Kind)
	}
	return all
}

// unmetIn returns the expectations that did not hold in any view.
func unmetIn(ended *protocol.Ended) (unmet []string) {
	for _, view := range ended.GetObservations().GetViews() {
		for _, result := range view.Unmet {
			unmet = append(unmet, result.Invariant)
		}
	}
	return unmet
}
