package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"stopgap.dev/sandbox/internal/cluster/apiserver/apiservertest"
	"stopgap.dev/sandbox/internal/cluster/snapshot"
	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/tier"
)

// The test binary also acts as the sandbox and as the controllers, selected by these variables.
const (
	sandboxVariable = "STOPGAP_BE_SANDBOX"
	ledgerVariable  = "BE_LEDGER"
)

func TestMain(m *testing.M) {
	if name := os.Getenv(controllerVariable); name != "" {
		os.Exit(beController(name))
	}
	if file := os.Getenv(ledgerVariable); file != "" {
		ledger(file)
	}
	if os.Getenv(sandboxVariable) != "" {
		main()
		os.Exit(0)
	}
	code := m.Run()
	for _, c := range []*client{shared, spare} {
		if c != nil {
			c.close()
		}
	}
	os.Exit(code)
}

// client talks with a sandbox.
type client struct {
	process *exec.Cmd
	input   io.WriteCloser
	output  *bufio.Reader
	dir     string
	start   string // ID of the initial snapshot

	isReused bool // whether dir is not the one that it was started with

	// For the following runs.
	hasWorkLeft   bool // the answer to each question
	seed          uint64
	longestWaitMs []int64
	mayBeCut      bool
}

// launch starts a sandbox, optionally through a wrapper command.
func launch(t *testing.T, by ...string) *client {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "sandbox-test")
	if err != nil {
		t.Fatal(err)
	}
	command := append(by, os.Args[0], "--directory", dir)
	c := &client{process: exec.Command(command[0], command[1:]...), dir: dir}
	c.process.Env = append(os.Environ(), sandboxVariable+"=1")
	c.process.Stderr = os.Stderr
	c.input, _ = c.process.StdinPipe()
	output, _ := c.process.StdoutPipe()
	c.output = bufio.NewReader(output)
	if err := c.process.Start(); err != nil {
		t.Fatal(err)
	}
	return c
}

// send completes an OpenRequest with the programs.
func (c *client) send(t *testing.T, message proto.Message) {
	t.Helper()
	if q, ok := message.(*protocol.OpenRequest); ok {
		if c.isReused {
			q.Directory = c.dir
		}
		if q.Assets = apiservertest.Assets(); !q.Campaign.GetRealTime() {
			if q.Tracer = os.Getenv("STOPGAP_TRACER"); q.Tracer == "" {
				t.Fatal("set STOPGAP_TRACER to the output of //try/tracer")
			}
		}
	}
	line, _ := protojson.Marshal(protocol.Wrap(&protocol.Request{}, message))
	if _, err := c.input.Write(append(line, '\n')); err != nil {
		t.Fatal(err)
	}
}

// transcript collects a sandbox's responses.
type transcript struct {
	writes    []*protocol.WriteRecord
	converged []*protocol.Converged
	ended     *protocol.Ended
	opened    *protocol.Opened
	failed    *protocol.Failure
}

// receive reads up to a failure or one of the named responses, and returns that response's name.
func (c *client) receive(t *testing.T, s *transcript, until ...string) string {
	t.Helper()
	for {
		line, err := c.output.ReadBytes('\n')
		if err != nil {
			t.Fatal("the sandbox ended: ", err)
		}
		var response protocol.Response
		if err := protojson.Unmarshal(line, &response); err != nil {
			t.Fatal(err)
		}
		name := ""
		switch r := response.Response.(type) {
		case *protocol.Response_Write:
			name, s.writes = "write", append(s.writes, r.Write)
		case *protocol.Response_Converged:
			name, s.converged = "converged", append(s.converged, r.Converged)
		case *protocol.Response_Question:
			c.send(t, &protocol.Answer{HasWorkLeft: c.hasWorkLeft})
		case *protocol.Response_Ended:
			name, s.ended = "ended", r.Ended
		case *protocol.Response_Opened:
			name, s.opened = "opened", r.Opened
		case *protocol.Response_Failed:
			name, s.failed = "failed", r.Failed
		}
		if name == "failed" || slices.Contains(until, name) {
			return name
		}
	}
}

func (c *client) open(t *testing.T, q *protocol.OpenRequest) *protocol.Opened {
	t.Helper()
	s := &transcript{}
	c.send(t, q)
	if c.receive(t, s, "opened") == "failed" {
		t.Fatal(s.failed.GetMessage())
	}
	if q.Tracer != "" && !s.opened.VirtualClock {
		t.Fatal(s.opened.Limits)
	}
	c.start = s.opened.Snapshot
	return s.opened
}

// run executes a whole run of a test controller or another command.
func (c *client) run(t *testing.T, id string, fault *protocol.Fault, command ...string) *transcript {
	t.Helper()
	q := &protocol.RunRequest{Snapshot: id, Command: command, Fault: fault, TimeoutMs: 60000, Seed: c.seed, LongestWaitMs: c.longestWaitMs, MayBeCut: c.mayBeCut}
	if _, ok := testControllers[command[0]]; ok {
		q.Environment = map[string]string{controllerVariable: command[0]}
		q.Command = append([]string{os.Args[0]}, command[1:]...)
	}
	s := &transcript{}
	c.send(t, q)
	c.receive(t, s, "ended")
	return s
}

var shared *client

const task = `
apiVersion: v1
kind: ConfigMap
metadata: {name: task}
---
apiVersion: v1
kind: Pod
metadata: {name: worker}
spec: {containers: [{name: only, image: any}]}
`

func write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// writing returns the settings of a controller that may write a path of the host.
func writing(path string) []*protocol.Process {
	return []*protocol.Process{{Files: []string{path + ":rw"}}}
}

// given returns the sandbox that most tests share. Each run restores its own snapshot.
func given(t *testing.T) *client {
	t.Helper()
	tier.Full(t)
	if shared == nil {
		c := launch(t)
		wanted := write(t, "wanted.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: wanted}}\n---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: wanted-too}}")
		dependency := filepath.Join(c.dir, "outside")
		os.WriteFile(dependency, []byte("first"), 0o644)
		c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
			Apply:              []string{write(t, "task.yaml", task)},
			Steps:              []*protocol.Step{{Action: &protocol.Step_Apply{Apply: wanted}}, {Action: &protocol.Step_Delete{Delete: "ConfigMap/wanted"}}},
			Processes:          writing(dependency),
			ExecStub:           new(`read line; echo "$line $EXEC"; exit 3`),
			DependencyDump:     new("cat " + dependency),
			DependencyRestore:  new("cat > " + dependency),
			Invariant:          []string{"Secrets: object.metadata.name == 'other'", "size(objects) > 0"},
			ConvergedInvariant: []string{"Configmap: object.metadata.name != 'wanted'"}, // kinds resolve as in kubectl
		}})
		shared = c
	}
	return shared
}

// writes lists the controller's writes, except to locks, in the form "create Secret 201".
func writes(s *transcript) (all []string) {
	for _, d := range s.writes {
		if d.By == protocol.WriteRecord_CONTROLLER && !d.Election {
			all = append(all, fmt.Sprint(d.Verb, " ", d.Kind, " ", d.Code))
		}
	}
	return all
}

func expect(t *testing.T, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEachWriteHasASnapshot(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, nil, "follow")
	expect(t, writes(s), []string{"create Secret 201", "update ConfigMap 200"})
	if s.writes[0].Name != "made" || s.writes[0].Snapshot == c.start || s.writes[0].Snapshot == s.writes[1].Snapshot || s.converged[0].Snapshot != s.writes[1].Snapshot {
		t.Errorf("snapshots do not follow writes: %+v", s.writes)
	}
	// A new process continues from each snapshot.
	expect(t, writes(c.run(t, s.writes[0].Snapshot, nil, "follow")), []string{"create Secret 409", "update ConfigMap 200"})
	expect(t, writes(c.run(t, s.writes[1].Snapshot, nil, "follow")), nil)
}

func TestAStepContinuesAfterACrash(t *testing.T) {
	c := given(t)
	byUser := func(s *transcript) []*protocol.WriteRecord {
		return slices.DeleteFunc(s.writes, func(w *protocol.WriteRecord) bool { return w.By != protocol.WriteRecord_USER })
	}
	first := byUser(c.run(t, c.start, nil, "follow"))[0]
	restarted := c.run(t, first.Snapshot, nil, "follow")
	if step := restarted.converged[0].Step; step != 1 {
		t.Errorf("it converged after %d steps, in the middle of one", step)
	}
	if next := byUser(restarted)[0]; first.Name != "wanted" || next.Name != "wanted-too" {
		t.Errorf("%s is followed by %s", first.Name, next.Name)
	}
}

func TestRestorePreservesMetadata(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, nil, "follow")
	before := map[string][]string{}
	for _, id := range []string{c.start, s.writes[0].Snapshot, s.writes[1].Snapshot} {
		before[id] = c.run(t, id, nil, "show").ended.GetOutput()
	}
	if slices.Equal(before[s.writes[0].Snapshot], before[s.writes[1].Snapshot]) {
		t.Error("the two snapshots are identical")
	}
	for range 2 {
		for id, want := range before {
			expect(t, c.run(t, id, nil, "show").ended.GetOutput(), want)
		}
	}
	other := launch(t, "sh", "-c", `exec "$0" --directory `+c.dir) // as in a campaign
	defer other.process.Wait()
	defer other.input.Close()
	other.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{Apply: []string{write(t, "task.yaml", task)}}})
	for id, want := range before {
		expect(t, other.run(t, id, nil, "show").ended.GetOutput(), want)
	}
	os.RemoveAll(other.dir)
}

// parseFault parses a fault in protobuf text format.
func parseFault(t *testing.T, text string) *protocol.Fault {
	t.Helper()
	h := &protocol.Fault{}
	if err := prototext.Unmarshal([]byte(text), h); err != nil {
		t.Fatal(err)
	}
	return h
}

func TestFaults(t *testing.T) {
	c := given(t)
	end := c.run(t, c.start, nil, "follow").converged[0].Snapshot
	for _, test := range []struct {
		fault string
		id    string
		want  []string
	}{
		{`action: "lost-request" trigger {moment: BEFORE_WRITE write {verb: "create" kind: "Secret" namespace: "default" name: "made" occurrence: 1}}`, c.start, []string{"create Secret 0", "create Secret 201", "update ConfigMap 200"}},
		{`action: "lost-response" trigger {moment: AFTER_WRITE write {verb: "create" kind: "Secret" namespace: "default" name: "made" occurrence: 1}}`, c.start, []string{"create Secret 201", "create Secret 409", "update ConfigMap 200"}},
		{`action: "shutdown" trigger {moment: AFTER_WRITE write {verb: "create" kind: "Secret" namespace: "default" name: "made" occurrence: 1}}`, c.start, []string{"create Secret 201"}},
		{`action: "rejected-write" trigger {moment: BEFORE_WRITE write {verb: "create" kind: "Secret" namespace: "default" name: "made" occurrence: 1}} code: 403`, c.start, []string{"create Secret 403", "create Secret 201", "update ConfigMap 200"}},
		{`action: "rejected-write" trigger {moment: BEFORE_WRITE write {verb: "create" kind: "Secret" namespace: "default" name: "made" occurrence: 1}} code: 500 max_rejections: 2`, c.start, []string{"create Secret 500", "create Secret 500", "create Secret 201", "update ConfigMap 200"}},
		{`action: "delayed-watch" group_kind: "/ConfigMap"`, c.start, []string{"create Secret 201", "update ConfigMap 200"}},
		{`action: "disconnected-watch" group_kind: "/ConfigMap" trigger {moment: BEFORE_WRITE write {verb: "create" kind: "Secret" namespace: "default" name: "made" occurrence: 1}}`, c.start, []string{"create Secret 201", "update ConfigMap 200"}},
		{`action: "stale-state" snapshot: "` + c.start + `"`, end, []string{"create Secret 409", "update ConfigMap 409"}},
		{`action: "downtime" seconds: 604800`, c.start, []string{"create Secret 201", "update ConfigMap 200"}},
	} {
		t.Run(test.fault, func(t *testing.T) {
			s := c.run(t, test.id, parseFault(t, test.fault), "follow")
			expect(t, writes(s), test.want)
			if isTerminated := strings.Contains(test.fault, "shutdown"); isTerminated != (s.ended.GetReason() == protocol.Ended_TERMINATED) {
				t.Errorf("it ended because of %q: %v", s.ended.GetReason(), s.failed.GetMessage())
			}
		})
	}
}

func TestABusyClusterActsBetweenTwoWrites(t *testing.T) {
	c := given(t)
	for isBusy, second := range map[bool]protocol.WriteRecord_Writer{false: protocol.WriteRecord_CONTROLLER, true: protocol.WriteRecord_CLUSTER} {
		fault := &protocol.Fault{}
		if isBusy {
			fault.Action = "busy-cluster"
		}
		s := c.run(t, c.start, fault, "hurry")
		if len(s.writes) < 4 || s.writes[1].By != second {
			t.Errorf("busy %v: it went %+v", isBusy, s.writes)
		}
	}
}

func TestRejectionsEndWhenTheControllerIsIdle(t *testing.T) {
	c := given(t)
	for _, code := range []int{403, 429, 500} {
		s := c.run(t, c.start, parseFault(t, fmt.Sprintf(`action: "rejected-write" trigger {moment: BEFORE_WRITE write {verb: "create" kind: "Secret" namespace: "default" name: "made" occurrence: 1}} code: %d max_rejections: 1000`, code)), "follow")
		got := writes(s)
		if !s.ended.GetFaultFired() || len(got) < 4 {
			t.Fatalf("%d: %+v after %q", code, s.ended, got)
		}
		refused, after := got[:len(got)-2], got[len(got)-2:]
		for _, one := range refused {
			if one != fmt.Sprint("create Secret ", code) {
				t.Errorf("%d: %q", code, got)
			}
		}
		expect(t, after, []string{"create Secret 201", "update ConfigMap 200"})
	}
}

const updateOfTask = `write {verb: "update" kind: "ConfigMap" namespace: "default" name: "task" occurrence: 1}`

func TestAConflictComesWithAWatchEvent(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, parseFault(t, "action: 'conflict' trigger {moment: BEFORE_WRITE "+updateOfTask+"}"), "follow")
	// This controller does not retry after a conflict.
	expect(t, writes(s)[:4], []string{"create Secret 201", "update ConfigMap 409", "create Secret 409", "update ConfigMap 200"})
	if s.writes[0].Conditional || !s.writes[1].Conditional || s.writes[1].Changed {
		t.Errorf("%+v", s.writes[:2])
	}
}

func TestAnotherActorInterferesAtOnceOrAtConvergence(t *testing.T) {
	c := given(t)
	for fault, verb := range map[string]string{"deleted-child": "delete", "undone-write": "patch"} {
		for _, isLate := range []bool{false, true} {
			s := c.run(t, c.start, parseFault(t, fmt.Sprintf("action: %q trigger {moment: AFTER_WRITE %s} at_convergence: %t", fault, updateOfTask, isLate)), "follow")
			w := s.writes[slices.IndexFunc(s.writes, func(w *protocol.WriteRecord) bool { return w.Actor == "another actor" })]
			objects, _ := c.store(t).ObjectsOf(w.Snapshot)
			if w.Verb != verb || !w.Changed || (w.Ms-s.writes[1].Ms > 1000) != isLate || s.converged[0].Writes < 3 ||
				find(objects, "/task").GetAnnotations()["secret"] != "" {
				t.Errorf("%s, late %t: %+v", fault, isLate, w)
			}
		}
	}
}

func TestALeaderLosesItsLeaseAndIsRestarted(t *testing.T) {
	c := given(t)
	if s := finished(t, c.run(t, c.start, parseFault(t, "action: 'lost-lease' trigger {moment: AFTER_CONVERGENCE}"), "electing")); !s.ended.FaultFired || s.ended.Restarts == 0 {
		t.Errorf("%+v", s.ended)
	}
}

func TestWorkloadSteps(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, nil, "follow")
	users := slices.DeleteFunc(s.writes, func(d *protocol.WriteRecord) bool { return d.By != protocol.WriteRecord_USER })
	if len(users) != 3 || users[0].Verb != "apply" || users[2].Verb != "delete" || s.converged[2].Step != 2 {
		t.Fatalf("the user did %+v", users)
	}
	// A step counts as done only after its last object is applied.
	for i, made := range []int32{0, 1, 2} {
		if w := c.load(t, users[i].Snapshot); w.StepsDone != made {
			t.Errorf("after %s %s, %d steps are done", users[i].Verb, users[i].Name, w.StepsDone)
		}
	}
	if first := c.run(t, c.start, &protocol.Fault{Action: "early-step", Steps: 1}, "follow").writes[0]; first.By != protocol.WriteRecord_USER || first.Name != "wanted" {
		t.Errorf("first came %+v", first)
	}
}

func TestExecIsStubbedAndRecorded(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, nil, "command")
	expect(t, writes(s), []string{"exec Pod 200", "exec Pod 200"})
	if len(s.ended.GetOutput()) != 2 {
		t.Errorf("the controller said %q", s.ended.GetOutput())
	}
	for _, line := range s.ended.GetOutput() {
		if !strings.Contains(line, "hello") || !strings.Contains(line, "greet") || !strings.Contains(line, "exit code 3") {
			t.Errorf("the controller heard %s", line)
		}
	}
	var execs []string
	for _, e := range c.load(t, s.ended.Snapshot).Execs {
		execs = append(execs, e.Pod+": "+e.Command)
	}
	expect(t, execs, []string{"default/worker: greet you", "default/worker: greet you"})
}

func (c *client) store(t *testing.T) *snapshot.Store {
	t.Helper()
	store, err := snapshot.NewStore(c.dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

func (c *client) load(t *testing.T, id string) *protocol.Snapshot {
	t.Helper()
	saved, err := c.store(t).Load(id)
	if err != nil {
		t.Fatal(err)
	}
	return saved
}

func TestSnapshotsIncludeExternalState(t *testing.T) {
	c := given(t)
	dependency := filepath.Join(c.dir, "outside")
	s := c.run(t, c.start, nil, "sh", "-c", "echo second > "+dependency+"; BE_CONTROLLER=follow exec "+os.Args[0])
	if len(s.writes) == 0 || s.writes[0].By != protocol.WriteRecord_EXTERNAL {
		t.Fatalf("it did %+v, and said %q", s.writes, s.ended.GetOutput())
	}
	c.run(t, c.start, nil, "show")
	if text, _ := os.ReadFile(dependency); string(text) != "first" {
		t.Errorf("it was not put back: %s", text)
	}
	c.run(t, s.writes[0].Snapshot, nil, "show")
	if text, _ := os.ReadFile(dependency); string(text) != "second\n" {
		t.Errorf("it was not put back: %s", text)
	}
}

func TestSnapshotBetweenDependencyRequests(t *testing.T) {
	c := reused(t)
	notes := write(t, "notes", "")
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
		Processes:         writing(filepath.Dir(notes)),
		Thorough:          new(true),
		Dependency:        new("BE_LEDGER=" + notes + " exec " + os.Args[0]),
		DependencyDump:    new("echo >> " + notes + ".dumps; cat " + notes),
		DependencyRestore: new("cat > " + notes),
	}})
	script := "exec 4<>/dev/tcp/127.0.0.1/5433; for what in begun ended; do echo $what >&4; read reply <&4; done; sleep infinity"
	s := c.run(t, c.start, nil, "bash", "-c", hello+script)
	if len(s.writes) != 2 || s.writes[0].By != protocol.WriteRecord_EXTERNAL || s.writes[1].By != protocol.WriteRecord_EXTERNAL {
		t.Fatalf("it did %+v, and ended %+v", s.writes, s.ended)
	}
	c.run(t, s.writes[0].Snapshot, nil, "true")
	if text, _ := os.ReadFile(notes); string(text) != "begun\n" {
		t.Errorf("a stop between the two leaves %q", text)
	}

	t.Run("skipped dumps lose no change", func(t *testing.T) {
		changes := func(script string) int {
			return len(c.run(t, c.start, nil, "bash", "-c", hello+script+"; while sleep 1; do :; done").writes)
		}
		twice := func(change string) string { return "for i in 1 2; do sleep 5; " + change + "; done" }
		const connect, send = "exec 4<>/dev/tcp/127.0.0.1/5433; ", "echo $i >&4; read reply <&4"
		c.longestWaitMs = []int64{10000}
		os.Remove(notes + ".dumps")
		changes("true")
		if dumps, _ := os.ReadFile(notes + ".dumps"); len(dumps) > 10 {
			t.Errorf("an unused dependency was dumped %d times", len(dumps))
		}
		if changes(connect+twice(send)) != 2 {
			t.Error("a change over TCP was missed")
		}
		if changes("sleep 5; echo 0 >> "+notes) != 1 {
			t.Error("a change through a file was missed")
		}
		c.longestWaitMs = nil
		if s := c.run(t, c.start, nil, "bash", "-c", hello+twice("echo $i >> "+notes)+"; sleep infinity"); len(s.writes) != 2 || len(s.ended.LongestWaitMs) != 0 {
			t.Error("changes through a file must prevent the shortcut:", s.writes, s.ended)
		}
	})
}

func TestEachRunGivesTheDependencyEmptyDirectories(t *testing.T) {
	c := reused(t)
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{Dependency: new(`mkdir ~/a "$STUB_DIR/a" "$TMPDIR/a" && exec sleep infinity`)}})
	for range 2 {
		finished(t, c.run(t, c.start, nil, "follow"))
	}
}

func TestInvariants(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, nil, "follow")
	for _, w := range s.writes {
		if len(w.Violations) != 1 || w.Violations[0].Object != "Secret/default/made" {
			t.Errorf("%+v", w)
		}
	}
	for step, want := range []int{1, 2, 1} {
		if got := s.converged[step].Violations; len(got) != want {
			t.Errorf("after step %d: %+v", step, got)
		}
	}
}

func TestPollingControllerSeesTheLastClusterWrite(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, nil, "poll")
	expect(t, writes(s), []string{"create Pod 201", "create Secret 201"})
}

// The handshake must complete even if the watch is delayed.
func TestAWatchMayBeAWebSocket(t *testing.T) {
	c := given(t)
	const script = `exec 3<>/dev/tcp/127.0.0.1/16443
printf '%s\r\n' 'GET /api/v1/namespaces/default/configmaps?watch=true HTTP/1.1' 'Host: 127.0.0.1' 'Origin: http://127.0.0.1' \
  'Upgrade: websocket' 'Connection: Upgrade' 'Sec-WebSocket-Version: 13' 'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==' '' >&3
head -c 12 <&3; echo; grep --text --only-matching --max-count=1 '"name":"task"' <&3; sleep infinity`
	for _, fault := range []*protocol.Fault{nil, {Action: "delayed-watch", GroupKind: "/ConfigMap"}} {
		s := c.run(t, c.start, fault, "bash", "-c", script)
		expect(t, s.ended.GetOutput(), []string{"HTTP/1.1 101", `"name":"task"`})
	}
}

func TestInClusterConfiguration(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, nil, "sh", "-c", "unset KUBECONFIG; BE_CONTROLLER=inside exec "+os.Args[0])
	expect(t, s.ended.GetOutput(), []string{"v1.34.3"})
	if _, err := os.Stat(kubelet.ServiceAccountDir); err == nil {
		t.Error("its files are there for others too")
	}
}

func TestTheAPIHasItsClusterName(t *testing.T) {
	c := given(t)
	const curl = `cd ` + kubelet.ServiceAccountDir + `; curl -sS -o /dev/null -w '%{http_code}\n' --cacert ca.crt https://$0/api/v1/namespaces/default`
	for _, name := range []string{"kubernetes.default.svc", "kubernetes.default.svc.cluster.local", "kubernetes"} {
		expect(t, c.run(t, c.start, nil, "sh", "-c", curl, name).ended.GetOutput(), []string{"200"})
	}
	// A controller that does not use the name may have its port.
	expect(t, c.run(t, c.start, nil, "/usr/bin/python3", "-c", "import socket; print(socket.create_server(('', 443)).getsockname()[1])").ended.GetOutput()[:1], []string{"443"})
}

func TestListensOnlyOnLoopback(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, nil, "sh", "-c", "cat /proc/net/tcp /proc/net/tcp6 | grep ' 0A '")
	if len(s.ended.GetOutput()) == 0 {
		t.Error("nothing listens at all")
	}
	for _, line := range s.ended.GetOutput() {
		if address := strings.Fields(line)[1]; address[6:9] != "7F:" {
			t.Errorf("something listens on %s", address)
		}
	}
}

// withoutNamespaces simulates a machine that denies namespaces to unprivileged users.
var withoutNamespaces = []string{
	"unshare", "--user", "--map-root-user", "sh", "-c", `echo 0 > /proc/sys/user/max_user_namespaces; exec setpriv --bounding-set=-all --inh-caps=-all "$@"`, "sh",
}

func TestCleansUpOnEveryExit(t *testing.T) {
	kill := func(c *client) { c.process.Process.Signal(syscall.SIGKILL) }
	closeInput := func(c *client) { c.input.Close() } // as when the client is killed
	for name, test := range map[string]struct {
		by  []string
		end func(*client)
	}{
		"killed": {nil, kill}, "left": {nil, closeInput}, "killed, without namespaces": {withoutNamespaces, kill}, "left, without namespaces": {withoutNamespaces, closeInput},
	} {
		t.Run(name, func(t *testing.T) {
			c := launch(t, test.by...)
			defer os.RemoveAll(c.dir)
			os.WriteFile(filepath.Join(c.dir, "made-by-stopgap-try"), nil, 0o644)
			c.open(t, &protocol.OpenRequest{AllowHostNetwork: true, Campaign: &protocol.Campaign{Dependency: new("sleep infinity")}})
			mark := "MARK=" + filepath.Base(c.dir)
			c.send(t, &protocol.RunRequest{Snapshot: c.start, Command: []string{"sh", "-c", "trap '' TERM; sleep 1001 & setsid sleep 1002 & while :; do : >/dev/null; done"}, TimeoutMs: 60000,
				Environment: map[string]string{"MARK": filepath.Base(c.dir)}})
			await(t, "the controller to run", func() bool { return marked(mark) >= 3 })
			test.end(c)
			c.process.Wait()
			await(t, "all to end", func() bool { return marked(mark) == 0 })
			if _, err := os.Stat(c.dir); err == nil && strings.HasPrefix(name, "left") {
				t.Error("the snapshot directory still exists")
			}
		})
	}
}

func await(t *testing.T, what string, isSo func() bool) {
	t.Helper()
	for range 1000 {
		if isSo() {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatal("waited in vain for ", what)
}

// marked counts the processes with this in their environment.
func marked(mark string) (n int) {
	files, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, file := range files {
		if text, _ := os.ReadFile(file); strings.Contains(string(text), mark) {
			n++
		}
	}
	return n
}
