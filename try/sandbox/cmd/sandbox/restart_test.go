package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/tier"
)

const (
	idleCrash = "action: 'crash' trigger {moment: WHILE_IDLE}"
	atRestart = " trigger {moment: AT_RESTART}"
)

// triggerAt returns a trigger in text format for an occurrence of a write.
func triggerAt(moment protocol.Trigger_Moment, w *protocol.WriteRecord, occurrence uint32) string {
	target := &protocol.WriteTarget{
		By: w.By, Verb: w.Verb, Group: w.Group, Kind: w.Kind, Namespace: w.Namespace, Name: w.Name,
		Subresource: w.Subresource, Step: w.Step, Occurrence: occurrence,
	}
	if w.GenerateName != "" {
		target.Name = w.GenerateName + "*"
	}
	return " trigger {" + prototext.Format(&protocol.Trigger{Moment: moment, Write: target}) + "}"
}

// after is for the first write of its sort.
func after(w *protocol.WriteRecord) string { return triggerAt(protocol.Trigger_AFTER_WRITE, w, 1) }

func crashAfter(w *protocol.WriteRecord) string { return "action: 'crash'" + after(w) }

// firstWrite returns the first write of a writer that has a text in "VERB KIND NAME SUBRESOURCE".
func firstWrite(t *testing.T, s *transcript, by protocol.WriteRecord_Writer, text string) *protocol.WriteRecord {
	t.Helper()
	for _, w := range s.writes {
		if w.By == by && strings.Contains(strings.Join([]string{w.Verb, w.Kind, w.Name, w.Subresource}, " "), text) {
			return w
		}
	}
	t.Fatalf("writes: got %v, want %q by %v\nend: %v\nfailure: %v", s.writes, text, by, s.ended, s.failed)
	return nil
}

func (c *client) log(t *testing.T, s *transcript) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(c.dir, "logs", s.ended.GetLog()))
	if err != nil {
		t.Fatalf("%v; failure: %v", err, s.failed)
	}
	return string(text)
}

// expectSamePrefix checks a run against that without its last fault, up to that fault's trigger.
func (c *client) expectSamePrefix(t *testing.T, s, without *transcript) {
	t.Helper()
	position := s.ended.Injections[len(s.ended.Injections)-1].Position
	visible := func(id string) string { // the API server's own records have random UIDs
		saved := c.load(t, id)
		saved.Hidden = ""
		text, _ := proto.MarshalOptions{Deterministic: true}.Marshal(saved)
		return fmt.Sprintf("%.8x", sha256.Sum256(text))
	}
	comparable := func(w *protocol.WriteRecord) proto.Message {
		w = proto.CloneOf(w)
		w.Faulted, w.Periodic, w.Snapshot = false, false, visible(w.Snapshot)
		return w
	}
	for i := range position.GetWrites() {
		if got, want := comparable(s.writes[i]), comparable(without.writes[i]); !proto.Equal(got, want) {
			t.Fatalf("write %d:\n got %v\nwant %v", i, got, want)
		}
	}
	for i := range position.GetConverged() {
		got, want := proto.CloneOf(s.converged[i]), proto.CloneOf(without.converged[i])
		if got.Snapshot, want.Snapshot = visible(got.Snapshot), visible(want.Snapshot); !proto.Equal(got, want) {
			t.Fatalf("convergence point %d:\n got %v\nwant %v", i, got, want)
		}
	}
}

func TestACrashFollowsAWriteOfAnyWriter(t *testing.T) {
	c := given(t)
	script := postPod("p", "containers: [{name: a, image: b}]") + "echo has responded"
	first := c.script(t, nil, script)
	for by, text := range map[protocol.WriteRecord_Writer]string{
		protocol.WriteRecord_CONTROLLER: "create Pod",
		protocol.WriteRecord_CLUSTER:    "Pod p",
		protocol.WriteRecord_USER:       "apply ConfigMap wanted-too",
	} {
		w := firstWrite(t, first, by, text)
		s := finished(t, c.script(t, parseFaults(t, crashAfter(w)), script))
		expectFired(t, "the crash after "+text, s, true)
		c.expectSamePrefix(t, s, first)
		at, restart := uint32(slices.Index(first.writes, w)+1), s.ended.Starts[1]
		expectEqual(t, "writes before the trigger", s.ended.Injections[0].Position.Writes, at)
		expectEqual(t, "writes before the restart", restart.Position.Writes, at)
		expectEqual(t, "snapshot of the restart", restart.Snapshot, w.Snapshot)
		expectEqual(t, "Faulted", s.writes[at-1].Faulted, false)
		expectEqual(t, "the first process had its response", restart.LogLines == 1, by != protocol.WriteRecord_CONTROLLER)
		expectEqual(t, "number of the new process's write", s.writes[at].Number, 2)
		expectEqual(t, "restarts after an exit", s.ended.Restarts, 0)
	}
}

func TestAnIdleCrashConvergesAgainInItsStep(t *testing.T) {
	c := given(t)
	s := finished(t, c.script(t, parseFaults(t, idleCrash, idleCrash+" seconds: 86400"), "echo $SRANDOM $[EPOCHSECONDS / 86400]"))
	var steps []string
	for _, point := range s.converged {
		steps = append(steps, fmt.Sprint(point.Step))
	}
	expect(t, "steps at the convergence points", steps, []string{"0", "0", "0", "1", "2"})
	var random, days [3]int
	fmt.Sscan(c.log(t, s), &random[0], &days[0], &random[1], &days[1], &random[2], &days[2])
	if random[0] == random[1] || random[1] == random[2] || days != [3]int{days[0], days[0], days[0] + 1} {
		t.Errorf("random numbers and days: got %v and %v, want distinct ones, and a later day at the end", random, days)
	}
}

func TestOccurrencesCountFromTheLatestStart(t *testing.T) {
	c := given(t)
	script := "for i in 1 2; do " + post("configmaps", "{metadata: {generateName: a-}}") + "done"
	w := c.script(t, nil, script).writes[0]
	second := "action: 'crash'" + triggerAt(protocol.Trigger_AFTER_WRITE, w, 2)
	s := finished(t, c.script(t, parseFaults(t, second, second, crashAfter(w)), script))
	var positions []string
	for _, start := range s.ended.Starts {
		positions = append(positions, fmt.Sprint(start.Position.Writes))
	}
	expect(t, "writes before each start", positions, []string{"0", "2", "4", "5"})
}

func TestFaultsAtARestart(t *testing.T) {
	c := given(t)
	restarted := func(fault string) []string {
		s := finished(t, c.run(t, parseFaults(t, idleCrash, fault+atRestart), "follow"))
		expectFired(t, fault, s, true)
		return writes(s)[2:]
	}
	expect(t, "writes on the initial state", restarted("action: 'stale-state'"), []string{"create Secret 409", "update ConfigMap 409"})
	expect(t, "writes on the last state", restarted("action: 'stale-state' stale_writes: 2"), nil)
	expect(t, "writes after a slow list", restarted("action: 'slow-list' group_kind: '/ConfigMap' seconds: 9"), nil)

	random := func(fault string) []string {
		return strings.Fields(c.log(t, c.script(t, parseFaults(t, idleCrash, fault), "echo $SRANDOM")))
	}
	plain, raced := random(""), random("action: 'race' order: 1"+atRestart)
	if plain[0] != raced[0] || plain[1] == raced[1] {
		t.Errorf("random numbers without and with a race: got %q and %q, want a difference only after the restart", plain, raced)
	}
}

func TestOnlyAnUpgradeEndsTheOldVersion(t *testing.T) {
	c := given(t)
	c.oldCommand = []string{"bash", "-c", hello + "echo old; sleep infinity"}
	defer func() { c.oldCommand = nil }()
	const upgrade = "action: 'upgrade' trigger {moment: WHILE_IDLE}"
	s := finished(t, c.script(t, parseFaults(t, idleCrash, upgrade, upgrade, idleCrash), "echo new"))
	expectEqual(t, "log", c.log(t, s), "old\nold\nnew\nnew\n")
	expectEqual(t, "OldVersion after the crash", s.ended.Starts[1].OldVersion, true)
	expectEqual(t, "OldVersion after the upgrade", s.ended.Starts[2].OldVersion, false)
	expectEqual(t, "obstacle of the second upgrade", s.ended.Injections[2].Obstacle, "the old version was not running")
}

func TestAHeartbeatBeforeACrashIsPeriodic(t *testing.T) {
	c := given(t)
	first := c.run(t, nil, "timed", "heartbeat")
	beat := first.writes[0]
	s := finished(t, c.run(t, parseFaults(t, "action: 'crash'"+triggerAt(protocol.Trigger_AFTER_WRITE, beat, 4)), "timed", "heartbeat"))
	for i := range 4 {
		expectEqual(t, fmt.Sprint("Periodic of write ", i), s.writes[i].Periodic, first.writes[i].Periodic)
	}
	expectEqual(t, "Periodic of the last write before the crash", s.writes[3].Periodic, true)
}

func TestANewLeaderThatNeedsShortJumpsRepeatsNoResult(t *testing.T) {
	c := given(t)
	c.oldCommand = []string{"bash", "-c", hello + "sleep infinity"}
	defer func() { c.oldCommand = nil }()
	s := finished(t, c.run(t, parseFaults(t, "action: 'upgrade' trigger {moment: WHILE_IDLE step: 1}"), "timed", "strict-leader"))
	expectEqual(t, "restarts", s.ended.Restarts, 0)
	expectEqual(t, "convergence points", len(s.converged), 4)
	expectEqual(t, "writes", uint32(len(s.writes)), s.converged[3].Writes)
}

func TestAStubKeepsItsMemoryInACrash(t *testing.T) {
	const counter = `exec perl -e 'socket(S, 2, 1, 0); setsockopt(S, 1, 2, 1); bind(S, pack("SnNx8", 2, 7000, 0x7f000001));
		listen(S, 9); while (accept(C, S)) { syswrite(C, ++$count . "\n"); close(C) }'`
	for _, isRealTime := range []bool{false, true} {
		c := reused(t)
		if isRealTime {
			c = launchAlone(t)
		}
		c.open(t, &protocol.OpenRequest{Campaign: &protocol.Campaign{
			Dependency: new(counter), RealTime: &isRealTime, RealHorizon: new("1s"),
		}})
		s := finished(t, c.script(t, parseFaults(t, idleCrash), "head -n 1 </dev/tcp/127.0.0.1/7000"))
		expectEqual(t, fmt.Sprint("log with real-time=", isRealTime), c.log(t, s), "1\n2\n")
		expectEqual(t, "the state without a dump is hidden", c.load(t, s.ended.Snapshot).HiddenState != "", true)
	}
}

func TestPostgreSQLAndPersistentFilesSurviveACrashInRealTime(t *testing.T) {
	tier.Nightly(t)
	if _, err := exec.LookPath("psql"); err != nil {
		t.Skip(err)
	}
	c := launchAlone(t)
	bundle := strings.NewReplacer("KIND", "Deployment", "emptyDir: {}", "hostPath: {path: /data}").Replace(scratchOperator)
	c.open(t, &protocol.OpenRequest{Bundle: []string{write(t, "bundle.yaml", bundle)}, Campaign: &protocol.Campaign{
		Processes: []*protocol.Process{{Command: []string{"bash"}}}, ServiceAccount: new("none"),
		Postgres: &protocol.Postgres{Setup: new("CREATE TABLE a (n int)")}, RealTime: new(true), RealHorizon: new("5s"),
	}})
	const script = `echo started >>/tmp/log; sql() { psql -qAt -h 127.0.0.1 -U postgres -c "$1"; }
		sql 'INSERT INTO a VALUES (1)'; echo $(sql 'SELECT count(*) FROM a') $(cat /tmp/log); `
	insertion := &protocol.WriteRecord{By: protocol.WriteRecord_EXTERNAL, Verb: "change", Subresource: "INSERT"}
	s := finished(t, c.run(t, parseFaults(t, crashAfter(insertion)), "bash", "-c", script+hello+"sleep infinity"))
	expectFired(t, "the crash", s, true)
	expectEqual(t, "rows and lines", c.log(t, s), "2 started started\n")
}
