package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/protocol"
)

// hello sends one request, which shows that the process has started.
const hello = "exec 3<>/dev/tcp/127.0.0.1/16443; printf 'GET /api/v1/namespaces/default HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3 >/dev/null; "

func TestStartupErrorsStateWhatWasObserved(t *testing.T) {
	c := given(t)
	notes := write(t, "notes.txt", "no program")
	for command, want := range map[string]string{
		"./not-there": "no such program", "not-there-either": "no such program", notes: "not executable", t.TempDir(): "not executable",
	} {
		if s := c.run(t, c.start, nil, command); !strings.Contains(s.failed.GetMessage(), want) || s.failed.GetSource() != protocol.Failure_INPUT {
			t.Errorf("%s: %+v", command, s.failed)
		}
	}
	const line = "TLS error: skipTLSVerify is not set"
	if end := c.run(t, c.start, nil, "sh", "-c", "echo "+line+"; exit 1").ended; end.GetReason() != protocol.Ended_EXITED || end.Detail != "" || !slices.Contains(end.Output, line) {
		t.Errorf("an exit: %v", end)
	}
	if end := c.run(t, c.start, nil, "sleep", "infinity").ended; end.GetReason() != protocol.Ended_TIMEOUT || !strings.Contains(end.Detail, "requested no resource") {
		t.Errorf("no request: %v", end)
	}
}

func TestAHotLoopIsATimeout(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, nil, "restless")
	hot := s.ended.GetObservations().GetHotLoop()
	isDescribed := hot.GetWrite().GetName() == "task" && slices.Equal(hot.GetPaths(), []string{"metadata.annotations.seen"})
	if s.ended.GetReason() != protocol.Ended_TIMEOUT || !isDescribed {
		t.Errorf("%+v", s.ended)
	}
}

func TestTempDirIsResetForEachRun(t *testing.T) {
	c := given(t)
	for range 2 {
		s := c.run(t, c.start, nil, "sh", "-c", "cd $TMPDIR; find . -xdev -type f | sort; echo left > behind")
		expect(t, s.ended.GetOutput(), []string{"./k8s-webhook-server/serving-certs/tls.crt", "./k8s-webhook-server/serving-certs/tls.key"})
	}
}

func TestWorksWithoutNamespacesInRealTime(t *testing.T) {
	c := launch(t, withoutNamespaces...)
	defer os.RemoveAll(c.dir)
	defer c.process.Wait()
	defer c.input.Close()
	opened := c.open(t, &protocol.OpenRequest{AllowHostNetwork: true, Campaign: &protocol.Campaign{RealTime: new(true), RealHorizon: new("500ms"), Apply: []string{write(t, "task.yaml", task)}}})
	if opened.Isolated || !opened.KeepsFiles || opened.VirtualClock || len(opened.Limits) != 2 || !strings.Contains(opened.Limits[0], "allow user namespaces") || !strings.Contains(opened.Limits[1], "KUBECONFIG") {
		t.Errorf("opened: %+v", opened)
	}
	expect(t, writes(c.run(t, c.start, nil, "follow")), []string{"create Secret 201", "update ConfigMap 200"})
	s := c.run(t, c.start, nil, "sh", "-c", "unset KUBECONFIG; BE_CONTROLLER=inside exec "+os.Args[0])
	if s.ended.GetReason() != protocol.Ended_EXITED {
		t.Errorf("in-cluster configuration: %+v", s.ended)
	}
	if _, err := os.Stat(kubelet.ServiceAccountDir); err == nil {
		t.Error("files of a service account were left on this machine")
	}
}

func TestValidationErrorsIncludeTheLine(t *testing.T) {
	c := reused(t)
	for text, want := range map[string]string{
		"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndta: {x: y}\n":                                                                                            "wrong.yaml:5: dta: ",
		"---\napiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec:\n  containers:\n  - name: b\n    image: c\n    imge: d\n":                                             "wrong.yaml:9: ",
		"apiVersion: batch/v1\nkind: Job\nmetadata: {name: a}\nspec:\n  parallelism: -1\n  template: {spec: {restartPolicy: Never, containers: [{name: a, image: b}]}}\n": "wrong.yaml:5: ",
		"apiVersion: example.dev/v1\nkind: Task\nmetadata: {name: a}\n":                                                                                                   "wrong.yaml:1: kind Task of example.dev/v1 is not served",
	} {
		s := &transcript{}
		c.send(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{write(t, "wrong.yaml", text)}}})
		if c.receive(t, s, "opened"); !strings.Contains(s.failed.GetMessage(), want) || s.failed.GetSource() != protocol.Failure_INPUT {
			t.Errorf("%s\nfailed with %+v", text, s.failed)
		}
	}
}

func TestBuiltInControllersRetryInEachRun(t *testing.T) {
	c := given(t)
	for run := range 2 {
		s := c.run(t, c.start, nil, "podless")
		rejected := slices.DeleteFunc(s.writes[:s.converged[0].Writes], func(w *protocol.WriteRecord) bool { return w.Kind != "Pod" || w.Code < 400 })
		if len(rejected) != 4 {
			t.Errorf("run %d made %d attempts, want 4: %v", run, len(rejected), s.ended)
		}
	}
}

func TestExitCodeShowsAFatalSignal(t *testing.T) {
	for signal, want := range map[string]int{"KILL": 137, "TERM": 0} { // SIGTERM is an orderly shutdown
		c := launch(t, withoutNamespaces...)
		c.send(t, &protocol.OpenRequest{AllowHostNetwork: true, Campaign: &protocol.Campaign{RealTime: new(true), Dependency: new(fmt.Sprintf("kill -%s $PPID; sleep 100", signal))}})
		c.process.Wait()
		os.RemoveAll(c.dir)
		if got := c.process.ProcessState.ExitCode(); got != want {
			t.Errorf("SIG%s: exit code %d, want %d", signal, got, want)
		}
	}
}

func TestObservationsShowWorkThatCannotBeDone(t *testing.T) {
	c := given(t)
	get := func(query string) []string {
		return []string{"bash", "-c", strings.Replace(hello, "/api/v1/namespaces/default", "/apis/absent.dev/v1/things"+query, 1) + "sleep infinity"}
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
		{[]string{"bash", "-c", "echo 'panic: early'; seq 9000; " + hello + "sleep infinity"}, []string{"panic: early"}},
	} {
		if got := failuresIn(c.run(t, c.start, nil, test.command...).ended.GetObservations()); !slices.Equal(got, test.want) {
			t.Errorf("%q: got %q, want %q", test.command, got, test.want)
		}
	}
}

func TestBuiltInControllersThatUndoEachOthersWorkAreBlocked(t *testing.T) {
	const orphanedClaims = `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {
  selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: any}]}},
  volumeClaimTemplates: [{metadata: {name: data, ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: gone, uid: gone}]},
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}`
	c := reused(t)
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{write(t, "set.yaml", orphanedClaims)}}})
	ended := c.run(t, c.start, nil, "bash", "-c", hello+"sleep infinity").ended
	blocked := ended.GetObservations().GetBlockedWrite()
	if ended.GetReason() != protocol.Ended_FINISHED || blocked.GetName() != "data-db-0" ||
		blocked.Message != "the garbage collector has deleted it 5 times in a row" {
		t.Error(ended.GetReason(), blocked)
	}
}

// failuresIn returns the panics, the unserved APIs and the blocked write.
func failuresIn(observed *protocol.Observations) []string {
	all := observed.GetPanics()
	for _, api := range observed.GetUnservedApis() {
		all = append(all, fmt.Sprintf("%s %s, %d streaks of plain lists", api.Resource, api.GroupVersion, len(api.PlainLists)))
	}
	if w := observed.GetBlockedWrite(); w != nil {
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
