package main

import (
	"bufio"
	"cmp"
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
	oldCommand    []string
	longestWaitMs []int64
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
		t.Fatalf("VirtualClock: got false, want true; limits: %q", s.opened.Limits)
	}
	c.start = s.opened.Snapshot
	return s.opened
}

// run executes a whole run of a test controller or another command.
func (c *client) run(t *testing.T, faults []*protocol.Fault, command ...string) *transcript {
	t.Helper()
	q := &protocol.RunRequest{
		Command:       command,
		Faults:        faults,
		TimeoutMs:     60000,
		Seed:          c.seed,
		OldCommand:    c.oldCommand,
		LongestWaitMs: c.longestWaitMs,
	}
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

// given returns the sandbox that most tests share. Each run restores the initial snapshot.
func given(t *testing.T) *client {
	t.Helper()
	tier.Full(t)
	if shared == nil {
		c := launch(t)
		wanted := write(t, "wanted.yaml", `
apiVersion: v1
kind: ConfigMap
metadata: {name: wanted}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: wanted-too}
`)
		dependency := filepath.Join(c.dir, "outside")
		os.WriteFile(dependency, []byte("first"), 0o644)
		c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
			Apply: []string{write(t, "task.yaml", task)},
			Steps: []*protocol.Step{
				{Action: &protocol.Step_Apply{Apply: wanted}},
				{Action: &protocol.Step_Delete{Delete: "ConfigMap/wanted"}},
			},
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

func expect(t *testing.T, what string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func expectEqual[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %q, want %q", what, fmt.Sprint(got), fmt.Sprint(want))
	}
}

func expectAtLeast[T cmp.Ordered](t *testing.T, what string, got, least T) {
	t.Helper()
	if got < least {
		t.Errorf("%s: got %v, want at least %v", what, got, least)
	}
}

func expectAtMost[T cmp.Ordered](t *testing.T, what string, got, most T) {
	t.Helper()
	if got > most {
		t.Errorf("%s: got %v, want at most %v", what, got, most)
	}
}

func expectContains(t *testing.T, what, got, part string) {
	t.Helper()
	if !strings.Contains(got, part) {
		t.Errorf("%s: got %q, want it to contain %q", what, got, part)
	}
}

func expectNoFile(t *testing.T, path string) {
	t.Helper()
	if info, err := os.Lstat(path); err == nil {
		t.Errorf("%s on the host: got a file with the mode %v, want none", path, info.Mode())
	}
}

func expectReason(t *testing.T, s *transcript, want protocol.Ended_Reason) {
	t.Helper()
	if got := s.ended.GetReason(); got != want {
		t.Errorf("reason for the end: got %v, want %v\nend: %v\nfailure: %v", got, want, s.ended, s.failed)
	}
}

func expectOutputLine(t *testing.T, s *transcript, line string) {
	t.Helper()
	if got := s.ended.GetOutput(); !slices.Contains(got, line) {
		t.Errorf("output: got %q, want the line %q in it", got, line)
	}
}

// expectFired checks whether all faults of a run have fired. The run must have an end.
func expectFired(t *testing.T, fault string, s *transcript, want bool) {
	t.Helper()
	if s.ended == nil {
		t.Fatalf("run with %s: got the failure %v, want an end", fault, s.failed)
	}
	hasNotFired := func(one *protocol.Injection) bool { return !one.Fired }
	if got := !slices.ContainsFunc(s.ended.Injections, hasNotFired); got != want {
		t.Errorf("Fired of %s: got %t, want %t\nend: %v", fault, got, want, s.ended)
	}
}

func TestEachWriteHasASnapshot(t *testing.T) {
	c := given(t)
	s := c.run(t, nil, "follow")
	expect(t, "writes", writes(s), []string{"create Secret 201", "update ConfigMap 200"})
	expectEqual(t, "object of the first write", s.writes[0].Name, "made")
	if first := s.writes[0].Snapshot; first == c.start || first == s.writes[1].Snapshot {
		t.Errorf("snapshot of the first write: got %s, want neither the initial %s nor the next %s",
			first, c.start, s.writes[1].Snapshot)
	}
	expectEqual(t, "snapshot at convergence", s.converged[0].Snapshot, s.writes[1].Snapshot)
}

// parseFaults parses faults in protobuf text format, and omits empty texts.
func parseFaults(t *testing.T, texts ...string) (all []*protocol.Fault) {
	t.Helper()
	for _, text := range texts {
		fault := &protocol.Fault{}
		if err := prototext.Unmarshal([]byte(text), fault); err != nil {
			t.Fatal(err)
		}
		if text != "" {
			all = append(all, fault)
		}
	}
	return all
}

// Triggers at the first write of follow.
const (
	createOfSecret = `write {verb: "create" kind: "Secret" namespace: "default" name: "made" occurrence: 1}`
	beforeSecret   = "trigger {moment: BEFORE_WRITE " + createOfSecret + "}"
	afterSecret    = "trigger {moment: AFTER_WRITE " + createOfSecret + "}"
)

func TestFaults(t *testing.T) {
	c := given(t)
	for _, test := range []struct {
		fault string
		want  []string
	}{
		{
			fault: `action: "lost-request" ` + beforeSecret,
			want:  []string{"create Secret 0", "create Secret 201", "update ConfigMap 200"},
		},
		{
			fault: `action: "lost-response" ` + afterSecret,
			want:  []string{"create Secret 201", "create Secret 409", "update ConfigMap 200"},
		},
		{
			fault: `action: "shutdown" ` + afterSecret,
			want:  []string{"create Secret 201", "create Secret 409", "update ConfigMap 200"},
		},
		{
			fault: `action: "rejected-write" ` + beforeSecret + " code: 403",
			want:  []string{"create Secret 403", "create Secret 201", "update ConfigMap 200"},
		},
		{
			fault: `action: "rejected-write" ` + beforeSecret + " code: 500 max_rejections: 2",
			want:  []string{"create Secret 500", "create Secret 500", "create Secret 201", "update ConfigMap 200"},
		},
		{
			fault: `action: "delayed-watch" group_kind: "/ConfigMap"`,
			want:  []string{"create Secret 201", "update ConfigMap 200"},
		},
		{
			fault: `action: "disconnected-watch" group_kind: "/ConfigMap" ` + beforeSecret,
			want:  []string{"create Secret 201", "update ConfigMap 200"},
		},
		{
			fault: `action: "downtime" seconds: 604800`,
			want:  []string{"create Secret 201", "update ConfigMap 200"},
		},
	} {
		t.Run(test.fault, func(t *testing.T) {
			s := c.run(t, parseFaults(t, test.fault), "follow")
			expect(t, "writes", writes(s), test.want)
			expectFired(t, test.fault, s, true)
			expectReason(t, s, protocol.Ended_FINISHED)
		})
	}
}

func TestABusyClusterActsBetweenTwoWrites(t *testing.T) {
	c := given(t)
	for isBusy, second := range map[bool]protocol.WriteRecord_Writer{
		false: protocol.WriteRecord_CONTROLLER,
		true:  protocol.WriteRecord_CLUSTER,
	} {
		var fault []*protocol.Fault
		if isBusy {
			fault = parseFaults(t, "action: 'busy-cluster'")
		}
		s := c.run(t, fault, "hurry")
		if len(s.writes) < 4 || s.writes[1].By != second {
			t.Errorf("writes with busy=%t: got %v, want at least 4, the second by %v", isBusy, s.writes, second)
		}
	}
}

func TestRejectionsEndWhenTheControllerIsIdle(t *testing.T) {
	c := given(t)
	for _, code := range []int{403, 429, 500} {
		fault := fmt.Sprintf(`action: "rejected-write" %s code: %d max_rejections: 1000`, beforeSecret, code)
		s := c.run(t, parseFaults(t, fault), "follow")
		got := writes(s)
		expectFired(t, fmt.Sprint("the rejection with ", code), s, true)
		if len(got) < 4 {
			t.Fatalf("writes with the code %d: got %q, want at least 4", code, got)
		}
		refused, after := got[:len(got)-2], got[len(got)-2:]
		for _, one := range refused {
			expectEqual(t, "rejected write", one, fmt.Sprint("create Secret ", code))
		}
		expect(t, "last writes", after, []string{"create Secret 201", "update ConfigMap 200"})
	}
}

const updateOfTask = `write {verb: "update" kind: "ConfigMap" namespace: "default" name: "task" occurrence: 1}`

func TestAConflictComesWithAWatchEvent(t *testing.T) {
	c := given(t)
	fault := parseFaults(t, "action: 'conflict' trigger {moment: BEFORE_WRITE "+updateOfTask+"}")
	s := c.run(t, fault, "follow")
	// This controller does not retry after a conflict.
	expect(t, "writes", writes(s)[:4],
		[]string{"create Secret 201", "update ConfigMap 409", "create Secret 409", "update ConfigMap 200"})
	expectEqual(t, "Conditional of the create", s.writes[0].Conditional, false)
	expectEqual(t, "Conditional of the update", s.writes[1].Conditional, true)
	expectEqual(t, "Changed of the update", s.writes[1].Changed, false)
}

func TestAnotherActorInterferesAtOnceOrAtConvergence(t *testing.T) {
	c := given(t)
	for fault, verb := range map[string]string{"deleted-child": "delete", "undone-write": "patch"} {
		for _, isLate := range []bool{false, true} {
			text := fmt.Sprintf("action: %q trigger {moment: AFTER_WRITE %s} at_convergence: %t",
				fault, updateOfTask, isLate)
			s := c.run(t, parseFaults(t, text), "follow")
			at := slices.IndexFunc(s.writes, func(w *protocol.WriteRecord) bool { return w.Actor == "another actor" })
			w := s.writes[at]
			objects, _ := c.store(t).ObjectsOf(w.Snapshot)
			name := fmt.Sprintf("%s with at_convergence=%t: ", fault, isLate)
			expectEqual(t, name+"verb", w.Verb, verb)
			expectEqual(t, name+"Changed", w.Changed, true)
			expectEqual(t, name+"more than a second after the update", w.Ms-s.writes[1].Ms > 1000, isLate)
			expectAtLeast(t, name+"writes before convergence", s.converged[0].Writes, 3)
			expectEqual(t, name+"annotation", find(objects, "/task").GetAnnotations()["secret"], "")
		}
	}
}

func TestALeaderLosesItsLeaseAndIsRestarted(t *testing.T) {
	c := given(t)
	fault := parseFaults(t, "action: 'lost-lease' trigger {moment: AFTER_CONVERGENCE}")
	s := finished(t, c.run(t, fault, "electing"))
	expectFired(t, "the lost lease", s, true)
	expectAtLeast(t, "restarts", s.ended.Restarts, 1)
}

func TestWorkloadSteps(t *testing.T) {
	c := given(t)
	s := c.run(t, nil, "follow")
	users := slices.DeleteFunc(s.writes, func(d *protocol.WriteRecord) bool {
		return d.By != protocol.WriteRecord_USER
	})
	if len(users) != 3 || users[0].Verb != "apply" || users[2].Verb != "delete" {
		t.Fatalf("the user's writes: got %v, want 3, from an apply to a delete", users)
	}
	expectEqual(t, "steps done at the third convergence point", s.converged[2].Step, 2)
	// A step counts as done only after its last object is applied.
	for i, made := range []int32{0, 1, 2} {
		if w := c.load(t, users[i].Snapshot); w.StepsDone != made {
			t.Errorf("steps done after %s %s: got %d, want %d", users[i].Verb, users[i].Name, w.StepsDone, made)
		}
	}
	first := c.run(t, parseFaults(t, "action: 'early-step' steps: 1"), "follow").writes[0]
	expectEqual(t, "first writer with an early step", first.By, protocol.WriteRecord_USER)
	expectEqual(t, "first object with an early step", first.Name, "wanted")
}

func TestExecIsStubbedAndRecorded(t *testing.T) {
	c := given(t)
	s := c.run(t, nil, "command")
	expect(t, "writes", writes(s), []string{"exec Pod 200", "exec Pod 200"})
	if len(s.ended.GetOutput()) != 2 {
		t.Errorf("output: got %q, want 2 lines", s.ended.GetOutput())
	}
	for _, line := range s.ended.GetOutput() {
		for _, part := range []string{"hello", "greet", "exit code 3"} {
			expectContains(t, "result of the command", line, part)
		}
	}
	var execs []string
	for _, e := range c.load(t, s.ended.Snapshot).Execs {
		execs = append(execs, e.Pod+": "+e.Command)
	}
	expect(t, "recorded commands", execs, []string{"default/worker: greet you", "default/worker: greet you"})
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
	s := c.run(t, nil, "sh", "-c", "echo second > "+dependency+"; BE_CONTROLLER=follow exec "+os.Args[0])
	if len(s.writes) == 0 || s.writes[0].By != protocol.WriteRecord_EXTERNAL {
		t.Fatalf("writes: got %v, want an external one first\noutput: %q", s.writes, s.ended.GetOutput())
	}
	c.run(t, nil, "show")
	text, _ := os.ReadFile(dependency)
	expectEqual(t, "state from the initial snapshot", string(text), "first")
	text, _ = c.store(t).Blob(c.load(t, s.writes[0].Snapshot).External)
	expectEqual(t, "state from the snapshot of the write", string(text), "second\n")
}

func TestSnapshotBetweenDependencyRequests(t *testing.T) {
	c := reused(t)
	notes := write(t, "notes", "")
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
		Processes:         writing(filepath.Dir(notes)),
		Dependency:        new("BE_LEDGER=" + notes + " exec " + os.Args[0]),
		DependencyDump:    new("echo >> " + notes + ".dumps; cat " + notes),
		DependencyRestore: new("cat > " + notes),
	}})
	script := "exec 4<>/dev/tcp/127.0.0.1/5433; " +
		"for what in begun ended; do echo $what >&4; read reply <&4; done; sleep infinity"
	s := c.run(t, nil, "bash", "-c", hello+script)
	const external = protocol.WriteRecord_EXTERNAL
	if len(s.writes) != 2 || s.writes[0].By != external || s.writes[1].By != external {
		t.Fatalf("writes: got %v, want two external ones\nend: %v", s.writes, s.ended)
	}
	const ifFirst = "[ -s $0 ] && exec sleep infinity; "
	c.run(t, parseFaults(t, crashAfter(s.writes[0])), "bash", "-c", hello+ifFirst+script, notes)
	text, _ := os.ReadFile(notes)
	expectEqual(t, "state between the two requests", string(text), "begun\n")

	t.Run("skipped dumps lose no change", func(t *testing.T) {
		changes := func(script string) int {
			return len(c.run(t, nil, "bash", "-c", hello+script+"; while sleep 1; do :; done").writes)
		}
		twice := func(change string) string { return "for i in 1 2; do sleep 5; " + change + "; done" }
		const connect, send = "exec 4<>/dev/tcp/127.0.0.1/5433; ", "echo $i >&4; read reply <&4"
		c.longestWaitMs = []int64{10000}
		os.Remove(notes + ".dumps")
		changes("true")
		dumps, _ := os.ReadFile(notes + ".dumps")
		expectAtMost(t, "dumps of an unused dependency", len(dumps), 10)
		expectEqual(t, "changes over TCP", changes(connect+twice(send)), 2)
		expectEqual(t, "changes through a file", changes("sleep 5; echo 0 >> "+notes), 1)
		c.longestWaitMs = nil
		s := c.run(t, nil, "bash", "-c", hello+twice("echo $i >> "+notes)+"; sleep infinity")
		expectEqual(t, "changes through a file without the shortcut", len(s.writes), 2)
		if got := s.ended.LongestWaitMs; len(got) != 0 {
			t.Errorf("LongestWaitMs after changes through a file: got %v, want none", got)
		}
	})
}

func TestEachRunGivesTheDependencyEmptyDirectories(t *testing.T) {
	c := reused(t)
	c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
		Dependency: new(`mkdir ~/a "$STUB_DIR/a" "$TMPDIR/a" && exec sleep infinity`),
	}})
	for range 2 {
		finished(t, c.run(t, nil, "follow"))
	}
}

func TestInvariants(t *testing.T) {
	c := given(t)
	s := c.run(t, nil, "follow")
	for _, w := range s.writes {
		if len(w.Violations) != 1 || w.Violations[0].Object != "Secret/default/made" {
			t.Errorf("violations after %s %s: got %v, want one by Secret/default/made", w.Verb, w.Name, w.Violations)
		}
	}
	for step, want := range []int{1, 2, 1} {
		if got := s.converged[step].Violations; len(got) != want {
			t.Errorf("violations after step %d: got %v, want %d", step, got, want)
		}
	}
}

func TestPollingControllerSeesTheLastClusterWrite(t *testing.T) {
	c := given(t)
	s := c.run(t, nil, "poll")
	expect(t, "writes", writes(s), []string{"create Pod 201", "create Secret 201"})
}

// The handshake must complete even if the watch is delayed.
func TestAWatchMayBeAWebSocket(t *testing.T) {
	c := given(t)
	const script = `exec 3<>/dev/tcp/127.0.0.1/16443
printf '%s\r\n' 'GET /api/v1/namespaces/default/configmaps?watch=true HTTP/1.1' \
  'Host: 127.0.0.1' 'Origin: http://127.0.0.1' 'Upgrade: websocket' 'Connection: Upgrade' \
  'Sec-WebSocket-Version: 13' 'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==' '' >&3
head -c 12 <&3; echo; grep --text --only-matching --max-count=1 '"name":"task"' <&3; sleep infinity`
	for _, fault := range []string{"", "action: 'delayed-watch' group_kind: '/ConfigMap'"} {
		s := c.run(t, parseFaults(t, fault), "bash", "-c", script)
		expect(t, "output", s.ended.GetOutput(), []string{"HTTP/1.1 101", `"name":"task"`})
	}
}

func TestInClusterConfiguration(t *testing.T) {
	c := given(t)
	s := c.run(t, nil, "sh", "-c", "unset KUBECONFIG; BE_CONTROLLER=inside exec "+os.Args[0])
	expect(t, "output", s.ended.GetOutput(), []string{"v1.34.3"})
	expectNoFile(t, kubelet.ServiceAccountDir)
}

func TestTheAPIHasItsClusterName(t *testing.T) {
	c := given(t)
	const curl = `cd ` + kubelet.ServiceAccountDir + `; ` +
		`curl -sS -o /dev/null -w '%{http_code}\n' --cacert ca.crt https://$0/api/v1/namespaces/default`
	for _, name := range []string{"kubernetes.default.svc", "kubernetes.default.svc.cluster.local", "kubernetes"} {
		expect(t, "response from "+name, c.run(t, nil, "sh", "-c", curl, name).ended.GetOutput(),
			[]string{"200"})
	}
	// A controller that does not use the name may have its port.
	const listen = "import socket; print(socket.create_server(('', 443)).getsockname()[1])"
	s := c.run(t, nil, "/usr/bin/python3", "-c", listen)
	expect(t, "bound port", s.ended.GetOutput()[:1], []string{"443"})
}

func TestListensOnlyOnLoopback(t *testing.T) {
	c := given(t)
	s := c.run(t, nil, "sh", "-c", "cat /proc/net/tcp /proc/net/tcp6 | grep ' 0A '")
	if len(s.ended.GetOutput()) == 0 {
		t.Error("listening sockets: got none, want at least one")
	}
	for _, line := range s.ended.GetOutput() {
		if address := strings.Fields(line)[1]; address[6:9] != "7F:" {
			t.Errorf("listening address: got %s, want one in 127.0.0.0/8", address)
		}
	}
}

// withoutNamespaces simulates a machine that denies namespaces to unprivileged users.
var withoutNamespaces = []string{
	"unshare", "--user", "--map-root-user", "sh", "-c",
	`echo 0 > /proc/sys/user/max_user_namespaces; exec setpriv --bounding-set=-all --inh-caps=-all "$@"`, "sh",
}

func TestCleansUpOnEveryExit(t *testing.T) {
	tier.Nightly(t)
	kill := func(c *client) { c.process.Process.Signal(syscall.SIGKILL) }
	closeInput := func(c *client) { c.input.Close() } // as when the client is killed
	for name, test := range map[string]struct {
		by  []string
		end func(*client)
	}{
		"killed":                     {end: kill},
		"left":                       {end: closeInput},
		"killed, without namespaces": {by: withoutNamespaces, end: kill},
		"left, without namespaces":   {by: withoutNamespaces, end: closeInput},
	} {
		t.Run(name, func(t *testing.T) {
			c := launch(t, test.by...)
			defer os.RemoveAll(c.dir)
			os.WriteFile(filepath.Join(c.dir, "made-by-stopgap-try"), nil, 0o644)
			c.open(t, &protocol.OpenRequest{
				AllowHostNetwork: true,
				Campaign:         &protocol.Campaign{Dependency: new("sleep infinity")},
			})
			mark := "MARK=" + filepath.Base(c.dir)
			const script = "trap '' TERM; sleep 1001 & setsid sleep 1002 & while :; do : >/dev/null; done"
			c.send(t, &protocol.RunRequest{
				Command:     []string{"sh", "-c", script},
				TimeoutMs:   60000,
				Environment: map[string]string{"MARK": filepath.Base(c.dir)},
			})
			await(t, "the controller to run", func() bool { return marked(mark) >= 3 })
			test.end(c)
			c.process.Wait()
			await(t, "all to end", func() bool { return marked(mark) == 0 })
			if strings.HasPrefix(name, "left") {
				expectNoFile(t, c.dir)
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
	t.Fatal("timed out waiting for", what)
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
