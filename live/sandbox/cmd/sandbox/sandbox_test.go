package main

import (
	"bufio"
	"encoding/json"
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
)

// The test program is also the sandbox and the controllers that it is tested with, so that what is tested is what people run.
const (
	sandboxVariable = "BE_SANDBOX"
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
	if shared != nil {
		shared.input.Close()
		shared.process.Wait()
		os.RemoveAll(shared.folder)
	}
	os.Exit(code)
}

// client talks with a sandbox.
type client struct {
	process *exec.Cmd
	input   io.WriteCloser
	output  *bufio.Reader
	folder  string
	start   string // the world that was given
}

// launch starts a sandbox, by way of these words if there are any.
func launch(t *testing.T, by ...string) *client {
	t.Helper()
	folder, err := os.MkdirTemp("/dev/shm", "sandbox-test")
	if err != nil {
		t.Fatal(err)
	}
	command := append(by, os.Args[0], "--folder", folder)
	c := &client{process: exec.Command(command[0], command[1:]...), folder: folder}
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

func (c *client) ask(t *testing.T, name string, value any) {
	t.Helper()
	line, _ := json.Marshal(map[string]any{name: value})
	if _, err := c.input.Write(append(line, '\n')); err != nil {
		t.Fatal(err)
	}
}

// story is what a run told.
type story struct {
	did    []did
	quiet  []quiet
	lifted []lifted
	ended  ended
	opened opened
	judged []judged
	failed failure
}

// listen reads answers until one of these.
func (c *client) listen(t *testing.T, s *story, until ...string) string {
	t.Helper()
	for {
		line, err := c.output.ReadBytes('\n')
		if err != nil {
			t.Fatal("the sandbox ended: ", err)
		}
		var answer struct {
			Did    *did
			Quiet  *quiet
			Lifted *lifted
			Ended  *ended
			Opened *opened
			Judged *[]judged
			Failed *failure
		}
		if err := json.Unmarshal(line, &answer); err != nil {
			t.Fatal(err)
		}
		name := ""
		switch {
		case answer.Did != nil:
			name, s.did = "did", append(s.did, *answer.Did)
		case answer.Quiet != nil:
			name, s.quiet = "quiet", append(s.quiet, *answer.Quiet)
		case answer.Lifted != nil:
			name, s.lifted = "lifted", append(s.lifted, *answer.Lifted)
		case answer.Ended != nil:
			name, s.ended = "ended", *answer.Ended
		case answer.Opened != nil:
			name, s.opened = "opened", *answer.Opened
		case answer.Judged != nil:
			name, s.judged = "judged", *answer.Judged
		case answer.Failed != nil:
			name, s.failed = "failed", *answer.Failed
		}
		if name == "failed" || slices.Contains(until, name) {
			return name
		}
	}
}

func (c *client) open(t *testing.T, q openRequest) opened {
	t.Helper()
	s := &story{}
	c.ask(t, "open", q)
	if c.listen(t, s, "opened") == "failed" {
		t.Fatal(s.failed.Message)
	}
	c.start = s.opened.World
	return s.opened
}

// run starts a controller of this program, or another command, and finishes it once all is quiet.
func (c *client) run(t *testing.T, world string, with harm, command ...string) *story {
	t.Helper()
	q := runRequest{World: world, Command: command, Harm: with, LimitMS: 60000}
	if _, ok := controllers[command[0]]; ok {
		q.Environment = map[string]string{controllerVariable: command[0]}
		q.Command = []string{"/proc/self/exe"}
	}
	s := &story{}
	c.ask(t, "run", q)
	if c.listen(t, s, "quiet", "ended") == "quiet" {
		c.ask(t, "finish", struct{}{})
		c.listen(t, s, "ended")
	}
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

// given returns the sandbox that most tests share, since each of them leaves nothing in it.
func given(t *testing.T) *client {
	t.Helper()
	if shared == nil {
		c := launch(t)
		wanted := write(t, "wanted.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: wanted}}\n---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: wanted-too}}")
		outside := filepath.Join(c.folder, "outside")
		os.WriteFile(outside, []byte("first"), 0o644)
		c.open(t, openRequest{
			Given: []string{write(t, "task.yaml", task)}, Wishes: []wish{{Apply: wanted}, {Delete: "ConfigMap/wanted"}},
			Exec: `read line; echo "$line $EXEC"; exit 3`, Save: "cat " + outside, Load: "cat > " + outside,
			Rules: []string{"Secret: object.metadata.name == 'other'", "size(objects) > 0"},
		})
		shared = c
	}
	return shared
}

// writes are what the controller did: "create Secret 201".
func writes(s *story) (all []string) {
	for _, d := range s.did {
		if d.By == "controller" {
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

func TestEachWriteIsRecordedWithTheWorldThatItLeaves(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, harm{}, "follow")
	expect(t, writes(s), []string{"create Secret 201", "update ConfigMap 200"})
	if s.did[0].Name != "made" || s.did[0].World == c.start || s.did[0].World == s.did[1].World || s.quiet[0].World != s.did[1].World {
		t.Errorf("worlds do not follow writes: %+v", s.did)
	}
	// The next process goes on where the last was stopped.
	expect(t, writes(c.run(t, s.did[0].World, harm{}, "follow")), []string{"create Secret 409", "update ConfigMap 200"})
	expect(t, writes(c.run(t, s.did[1].World, harm{}, "follow")), nil)
}

func TestAWorldIsPutBackAsTheAPIShowedIt(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, harm{}, "follow")
	before := map[string][]string{}
	for _, world := range []string{c.start, s.did[0].World, s.did[1].World} {
		before[world] = c.run(t, world, harm{}, "show").ended.Output
	}
	if slices.Equal(before[s.did[0].World], before[s.did[1].World]) {
		t.Error("two worlds look alike")
	}
	for range 2 {
		for world, want := range before {
			expect(t, c.run(t, world, harm{}, "show").ended.Output, want)
		}
	}
	other := launch(t)
	defer other.process.Wait()
	defer other.input.Close()
	other.open(t, openRequest{Given: []string{write(t, "task.yaml", task)}})
	for _, name := range []string{"worlds", "objects"} {
		if out, err := exec.Command("sh", "-c", "cp "+c.folder+"/"+name+"/* "+other.folder+"/"+name).CombinedOutput(); err != nil {
			t.Fatal(string(out))
		}
	}
	for world, want := range before {
		expect(t, other.run(t, world, harm{}, "show").ended.Output, want)
	}
	os.RemoveAll(other.folder)
}

// harmOf reads a harm as the search sends it.
func harmOf(t *testing.T, text string) (h harm) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &h); err != nil {
		t.Fatal(err)
	}
	return h
}

func TestEachHarmDoesWhatItSays(t *testing.T) {
	c := given(t)
	end := c.run(t, c.start, harm{}, "follow").ended.World
	for _, test := range []struct {
		harm  string
		world string
		want  []string
	}{
		{`{"lose": {"write": 1, "what": "request"}}`, c.start, []string{"create Secret 0", "create Secret 201", "update ConfigMap 200"}},
		{`{"lose": {"write": 1, "what": "answer"}}`, c.start, []string{"create Secret 201", "create Secret 409", "update ConfigMap 200"}},
		{`{"terminate": {"write": 1}}`, c.start, []string{"create Secret 201"}},
		{`{"refuse": {"write": 1, "code": 403}}`, c.start, []string{"create Secret 403", "create Secret 201", "update ConfigMap 200"}},
		{`{"refuse": {"write": 1, "code": 500, "for": 2}}`, c.start, []string{"create Secret 500", "create Secret 500", "create Secret 201", "update ConfigMap 200"}},
		{`{"late": {"kind": "/ConfigMap"}}`, c.start, []string{"create Secret 201", "update ConfigMap 200"}},
		{`{"cut": {"kind": "/ConfigMap", "write": 1}}`, c.start, []string{"create Secret 201", "update ConfigMap 200"}},
		{`{"behind": {"world": "` + c.start + `"}}`, end, []string{"create Secret 409", "update ConfigMap 409"}},
		{`{"absent_s": 604800}`, c.start, []string{"create Secret 201", "update ConfigMap 200"}},
	} {
		t.Run(test.harm, func(t *testing.T) {
			s := c.run(t, test.world, harmOf(t, test.harm), "follow")
			got := writes(s)
			if len(got) > len(test.want) && strings.Contains(test.harm, "terminate") {
				got = got[:len(test.want)] // what it still does depends on how fast it ends
			}
			expect(t, got, test.want)
			if isTerminated := strings.Contains(test.harm, "terminate"); isTerminated != (s.ended.Why == "stopped") {
				t.Errorf("it ended because of %q: %v", s.ended.Why, s.failed.Message)
			}
		})
	}
}

func TestABusyClusterActsBetweenTwoWrites(t *testing.T) {
	c := given(t)
	for isBusy, second := range map[bool]string{false: "controller", true: "cluster"} {
		s := c.run(t, c.start, harm{Busy: isBusy}, "hurry")
		if len(s.did) < 4 || s.did[1].By != second {
			t.Errorf("busy %v: it went %+v", isBusy, s.did)
		}
	}
}

// runPatiently waits for the controller's timers as well, as the search does before it calls an end wrong.
func (c *client) runPatiently(t *testing.T, with harm, controller string) *story {
	t.Helper()
	s := &story{}
	c.ask(t, "run", runRequest{
		World: c.start, Command: []string{os.Args[0]}, Environment: map[string]string{controllerVariable: controller}, Harm: with, LimitMS: 60000,
	})
	for c.listen(t, s, "quiet", "ended") == "quiet" {
		if next := s.quiet[len(s.quiet)-1].NextTimerMS; next != nil && *next < 5000 {
			c.ask(t, "wait", waitRequest{int(*next) + 50})
		} else {
			c.ask(t, "finish", struct{}{})
		}
	}
	return s
}

func TestARefusalThatLastsIsLiftedWhenAllIsQuiet(t *testing.T) {
	c := given(t)
	for _, code := range []int{403, 429, 500} {
		s := c.runPatiently(t, harmOf(t, fmt.Sprintf(`{"refuse": {"write": 1, "code": %d, "for": 1000}}`, code)), "follow")
		got := writes(s)
		if len(s.lifted) != 1 || s.lifted[0].World != c.start || len(got) < 4 {
			t.Fatalf("%d: lifted %+v after %q", code, s.lifted, got)
		}
		refused, after := got[:len(got)-2], got[len(got)-2:]
		for _, one := range refused {
			if one != fmt.Sprint("create Secret ", code) {
				t.Errorf("%d: %q", code, got)
			}
		}
		expect(t, after, []string{"create Secret 201", "update ConfigMap 200"})
	}
	// One that takes a conflict for news to come waits for ever, which is its fault and shows.
	s := c.run(t, c.start, harmOf(t, `{"refuse": {"write": 1, "code": 409, "for": 1000}}`), "follow")
	if expect(t, writes(s), []string{"create Secret 409"}); len(s.lifted) != 1 {
		t.Errorf("lifted %+v", s.lifted)
	}
}

func TestTwoProcessesRunAtOnceWhereALeaderIsElected(t *testing.T) {
	c := given(t)
	for controller, want := range map[string]int{"electing": 4, "follow": 2} {
		s := &story{}
		c.ask(t, "run", runRequest{World: c.start, Command: []string{os.Args[0]}, Environment: map[string]string{controllerVariable: controller}, Second: true, LimitMS: 30000})
		if c.listen(t, s, "quiet", "ended") == "quiet" {
			c.ask(t, "finish", struct{}{})
			c.listen(t, s, "ended")
		}
		if got := writes(s); len(got) != want || s.ended.Why != "finished" {
			t.Errorf("%s made %q: %+v", controller, got, s.ended)
		}
	}
}

func TestAnAbsenceMakesAllTimesOlder(t *testing.T) {
	c := given(t)
	now, aged := c.run(t, c.start, harm{}, "show"), c.run(t, c.start, harm{AbsentS: 24 * 3600}, "show")
	if slices.Equal(now.ended.Output, aged.ended.Output) {
		t.Error("nothing is older")
	}
	got := string(age([]byte(`{"a":"2026-01-02T03:04:05Z","b":"2026-01-02T03:04:05.000000Z","c":"at 2026-01-02T03:04:05Z"}`), time.Hour))
	if want := `{"a":"2026-01-02T02:04:05Z","b":"2026-01-02T02:04:05.000000Z","c":"at 2026-01-02T03:04:05Z"}`; got != want {
		t.Errorf("got %s", got)
	}
}

func TestTheUserActsWhenAskedOrWhileTheControllerIsAway(t *testing.T) {
	c := given(t)
	s := &story{}
	c.ask(t, "run", runRequest{World: c.start, Command: []string{"/proc/self/exe"}, Environment: map[string]string{controllerVariable: "follow"}, LimitMS: 60000})
	c.listen(t, s, "quiet", "ended")
	for range 2 {
		c.ask(t, "wish", struct{}{})
		c.listen(t, s, "quiet", "ended")
	}
	c.ask(t, "finish", struct{}{})
	c.listen(t, s, "ended")
	users := slices.DeleteFunc(s.did, func(d did) bool { return d.By != "user" })
	if len(users) != 3 || users[0].Verb != "apply" || users[2].Verb != "delete" || s.quiet[2].WishesLeft != 0 {
		t.Fatalf("the user did %+v", users)
	}
	// Whoever is stopped between two objects of one wish applies both again.
	for i, made := range []int{0, 1, 2} {
		text, _ := os.ReadFile(filepath.Join(c.folder, "worlds", users[i].World))
		var w world
		if json.Unmarshal(text, &w); w.Wishes != made {
			t.Errorf("after %s %s, %d wishes are done", users[i].Verb, users[i].Name, w.Wishes)
		}
	}
	if first := c.run(t, c.start, harm{WishFirst: true}, "follow").did[0]; first.By != "user" || first.Name != "wanted" {
		t.Errorf("first came %+v", first)
	}
}

func TestCommandsInPodsAreRunAndRemembered(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, harm{}, "command")
	expect(t, writes(s), []string{"exec Pod 200", "exec Pod 200"})
	if len(s.ended.Output) != 2 {
		t.Errorf("the controller said %q", s.ended.Output)
	}
	for _, line := range s.ended.Output {
		if !strings.Contains(line, "hello") || !strings.Contains(line, "greet") || !strings.Contains(line, "exit code 3") {
			t.Errorf("the controller heard %s", line)
		}
	}
	text, _ := os.ReadFile(filepath.Join(c.folder, "worlds", s.ended.World))
	var w world
	json.Unmarshal(text, &w)
	if want := (ran{"default/worker", "greet you"}); !slices.Equal(w.Ran, []ran{want, want}) {
		t.Errorf("the world knows of %+v", w.Ran)
	}
}

func TestWhatIsOutsideBelongsToTheWorld(t *testing.T) {
	c := given(t)
	outside := filepath.Join(c.folder, "outside")
	s := c.run(t, c.start, harm{}, "sh", "-c", "echo second > "+outside+"; BE_CONTROLLER=follow exec "+os.Args[0])
	if len(s.did) == 0 || s.did[0].By != "outside" {
		t.Fatalf("it did %+v, and said %q", s.did, s.ended.Output)
	}
	c.run(t, c.start, harm{}, "show")
	if text, _ := os.ReadFile(outside); string(text) != "first" {
		t.Errorf("it was not put back: %s", text)
	}
	c.run(t, s.did[0].World, harm{}, "show")
	if text, _ := os.ReadFile(outside); string(text) != "second\n" {
		t.Errorf("it was not put back: %s", text)
	}
}

func TestAStopBetweenTwoRequestsToWhatRunsBesideIsAPlaceToGoOnFrom(t *testing.T) {
	c := launch(t)
	defer os.RemoveAll(c.folder)
	defer c.process.Wait()
	defer c.input.Close()
	notes := filepath.Join(c.folder, "notes")
	os.WriteFile(notes, nil, 0o644)
	c.open(t, openRequest{
		Thorough: true, Beside: "BE_LEDGER=" + notes + " exec " + os.Args[0],
		Save: "cat " + notes, Load: "cat > " + notes,
	})
	tell := "exec 4<>/dev/tcp/127.0.0.1/5433; for what in begun ended; do echo $what >&4; read answer <&4; done; sleep 100"
	s := c.run(t, c.start, harm{}, "bash", "-c", hello+tell)
	if len(s.did) != 2 || s.did[0].By != "outside" || s.did[1].By != "outside" {
		t.Fatalf("it did %+v, and ended %+v", s.did, s.ended)
	}
	c.run(t, s.did[0].World, harm{}, "true")
	if text, _ := os.ReadFile(notes); string(text) != "begun\n" {
		t.Errorf("a stop between the two leaves %q", text)
	}
}

func TestRulesAreJudged(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, harm{}, "follow")
	if broken := s.quiet[0].Broken; len(broken) != 1 || broken[0].Object != "Secret/default/made" {
		t.Errorf("broken: %+v", broken)
	}
	c.ask(t, "judge", judgeRequest{c.start})
	c.listen(t, s, "judged")
	if len(s.judged) != 2 || !s.judged[0].Holds || !s.judged[1].Holds {
		t.Errorf("judged: %+v", s.judged)
	}
}

// A process that computes is not quiet, one that waits is, and one that looks the same thing up again and again is as well.
func TestQuietIsKnown(t *testing.T) {
	c := given(t)
	get := "exec 3<>/dev/tcp/127.0.0.1/16080; printf 'GET /api/v1/namespaces/default HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3 >/dev/null; "
	for name, test := range map[string]struct {
		script          string
		atLeast, atMost time.Duration
	}{
		"computes": {get + "i=0; while ((i < 300000)); do ((i++)); done; " + get + "sleep 100", 200 * time.Millisecond, 30 * time.Second},
		"waits":    {get + "sleep 100", 0, 30 * time.Second},
		"polls":    {"while true; do " + get + "sleep 0.05; done", 0, 30 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			began := time.Now()
			s := c.run(t, c.start, harm{}, "bash", "-c", test.script)
			if took := time.Since(began); len(s.quiet) == 0 || took < test.atLeast || took > test.atMost {
				t.Errorf("quiet after %v: %+v", took, s.ended)
			}
		})
	}
}

func TestWhoLooksByItselfSeesWhatTheClusterDidLast(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, harm{}, "poll")
	expect(t, writes(s), []string{"create Pod 201", "create Secret 201"})
}

// Clients in Java watch that way. One that is told late is greeted at once all the same.
func TestAWatchMayBeAWebSocket(t *testing.T) {
	c := given(t)
	const script = `exec 3<>/dev/tcp/127.0.0.1/16080
printf '%s\r\n' 'GET /api/v1/namespaces/default/configmaps?watch=true HTTP/1.1' 'Host: 127.0.0.1' 'Origin: http://127.0.0.1' \
  'Upgrade: websocket' 'Connection: Upgrade' 'Sec-WebSocket-Version: 13' 'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==' '' >&3
head -c 12 <&3; echo; grep --text --only-matching --max-count=1 '"name":"task"' <&3; sleep 100`
	late := harm{Late: &struct{ Kind string }{"/ConfigMap"}}
	for _, with := range []harm{{}, late} {
		s := c.run(t, c.start, with, "bash", "-c", script)
		expect(t, s.ended.Output, []string{"HTTP/1.1 101", `"name":"task"`})
	}
}

func TestAProgramFindsTheAPIAsInsideACluster(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, harm{}, "sh", "-c", "unset KUBECONFIG; BE_CONTROLLER=inside exec "+os.Args[0])
	expect(t, s.ended.Output, []string{"v1.36.3"})
	if _, err := os.Stat(accountFolder); err == nil {
		t.Error("its files are there for others too")
	}
}

func TestNothingListensButOnLoopback(t *testing.T) {
	c := given(t)
	s := c.run(t, c.start, harm{}, "sh", "-c", "cat /proc/net/tcp /proc/net/tcp6 | grep ' 0A '")
	if len(s.ended.Output) == 0 {
		t.Error("nothing listens at all")
	}
	for _, line := range s.ended.Output {
		if address := strings.Fields(line)[1]; !strings.HasPrefix(address, "0100007F:") {
			t.Errorf("something listens on %s", address)
		}
	}
}

// withoutNamespaces starts a program as on machines that allow none to people.
var withoutNamespaces = []string{
	"unshare", "--user", "--map-root-user", "sh", "-c", `echo 0 > /proc/sys/user/max_user_namespaces; exec setpriv --bounding-set=-all --inh-caps=-all "$@"`, "sh",
}

func TestNothingIsLeftHoweverItEnds(t *testing.T) {
	kill := func(c *client) { c.process.Process.Signal(syscall.SIGKILL) }
	leave := func(c *client) { c.input.Close() } // as when the program that asks was killed
	for name, test := range map[string]struct {
		by  []string
		end func(*client)
	}{
		"killed": {nil, kill}, "left": {nil, leave}, "killed, without namespaces": {withoutNamespaces, kill}, "left, without namespaces": {withoutNamespaces, leave},
	} {
		t.Run(name, func(t *testing.T) {
			c := launch(t, test.by...)
			defer os.RemoveAll(c.folder)
			os.WriteFile(filepath.Join(c.folder, "made-by-stopgap-try"), nil, 0o644)
			c.open(t, openRequest{Beside: "sleep 1000"})
			mark := "MARK=" + filepath.Base(c.folder)
			c.ask(t, "run", runRequest{World: c.start, Command: []string{"sh", "-c", "trap '' TERM; sleep 1001 & setsid sleep 1002 & wait"}, LimitMS: 60000,
				Environment: map[string]string{"MARK": filepath.Base(c.folder)}})
			await(t, "the controller to run", func() bool { return marked(mark) >= 3 })
			test.end(c)
			c.process.Wait()
			await(t, "all to end", func() bool { return marked(mark) == 0 })
			if _, err := os.Stat(c.folder); err == nil && strings.HasPrefix(name, "left") {
				t.Error("its worlds are still there")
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
