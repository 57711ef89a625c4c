package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/tier"
)

func TestEachFaultOfAListHasItsOwnResult(t *testing.T) {
	c := given(t)
	const delay = "action: 'delayed-watch' group_kind: '/ConfigMap'"
	for _, test := range []struct {
		faults []string
		want   []string // "fired", or the obstacle
		writes []string
	}{
		{
			faults: []string{"action: 'lost-request' " + beforeSecret, "action: 'lost-request' " + beforeSecret, "action: 'crash' " + afterSecret},
			want:   []string{"fired", "fired", "fired"},
			writes: []string{"create Secret 0", "create Secret 0", "create Secret 201", "create Secret 409", "update ConfigMap 200"},
		},
		{
			faults: []string{"action: 'early-step' steps: 1 " + afterSecret, "action: 'lost-response' " + afterSecret},
			want:   []string{"fired", "fired"},
			writes: []string{"create Secret 201", "create Secret 409", "update ConfigMap 200"},
		},
		{
			faults: []string{"action: 'lost-request' " + beforeSecret, "action: 'early-step' steps: 1 trigger {moment: WHILE_HELD_UP}"},
			want:   []string{"fired", "fired"},
		},
		{
			faults: []string{delay, "action: 'failed-read' group_kind: '/Pod' code: 403", "action: 'disconnected-watch'", idleCrash, delay + atRestart},
			want: []string{
				"fired", "the controller made no such read of Pod", "an earlier fault was withholding watch events", "fired", "fired",
			},
		},
		{
			faults: []string{"action: 'crash'", "action: 'lost-request'", "action: 'downtime'" + atRestart, idleCrash},
			want: []string{
				"the controller was already down", "its trigger was no write of the controller",
				"the controller did not restart after lost-request", "the fault before it did not begin",
			},
		},
		{
			faults: []string{"action: 'api-outage' seconds: 20", "action: 'pending-pods'", idleCrash, "action: 'race' order: 1"},
			want:   []string{"fired", "an earlier fault had hit the cluster", "fired", "the controller had started before crash"},
		},
		{
			faults: []string{"action: 'busy-cluster' trigger {moment: WHILE_IDLE}", "action: 'crash' " + afterSecret},
			want:   []string{"", "its moment had passed before busy-cluster"},
		},
	} {
		s := finished(t, c.run(t, parseFaults(t, test.faults...), "follow"))
		var got []string
		for _, one := range s.ended.Injections {
			got = append(got, map[bool]string{true: "fired"}[one.Fired]+one.Obstacle)
		}
		expect(t, fmt.Sprint("results of ", test.faults), got, test.want)
		if test.writes != nil {
			expect(t, fmt.Sprint("writes with ", test.faults), writes(s), test.writes)
		}
	}
}

func TestAnEarlyStepFollowsAWriteOfAnyWriterAtOnce(t *testing.T) {
	c := given(t)
	first := c.run(t, nil, "hurry")
	for by, text := range map[protocol.WriteRecord_Writer]string{protocol.WriteRecord_CLUSTER: "hurried", protocol.WriteRecord_USER: "wanted-too"} {
		w := firstWrite(t, first, by, text)
		s := finished(t, c.run(t, parseFaults(t, "action: 'early-step' steps: 1"+after(w)), "hurry"))
		expectFired(t, "the step after "+text, s, true)
		next := s.writes[slices.Index(first.writes, w)+1]
		expectEqual(t, "next writer", next.By, protocol.WriteRecord_USER)
		expectEqual(t, "time of the step", next.Ms, w.Ms)
	}
}

// keepsAPod is a controller that polls, and replaces its Pod.
var keepsAPod = "while sleep 100; do api pods/p -o /dev/null || { " + postPod("p", "containers: [{name: a, image: b}]") + "}; done"

func TestAFaultOfTheClusterGoesOnAcrossARestart(t *testing.T) {
	c := given(t)
	const lostNode = "action: 'lost-node' pod: 'default/p' seconds: 200 trigger {moment: WHILE_IDLE}"
	first := c.script(t, parseFaults(t, lostNode), keepsAPod)
	first.writes = first.writes[first.ended.Injections[0].Position.Writes:]
	marked := firstWrite(t, first, protocol.WriteRecord_CLUSTER, "Node")
	for _, fault := range []string{"", "action: 'pruned-job' seconds: 3600" + atRestart} {
		s := finished(t, c.script(t, parseFaults(t, lostNode, crashAfter(marked), fault), keepsAPod))
		expectFired(t, "the crash during the loss", s, true)
		end := s.ended.Observations.Impact.WritesAtEnd
		expectAtLeast(t, "writes before the node returns", end, s.ended.Starts[1].Position.Writes+2)
		expectEqual(t, "the write after that", s.writes[end].Kind, "Node")
		expectEqual(t, "seconds from the node's mark to its return", (s.writes[end].Ms-marked.Ms+5000)/10000*10, 150)
	}
}

// occurrenceOf counts as the client does.
func occurrenceOf(s *transcript, index int) (count uint32) {
	w, from := s.writes[index], 0
	for _, start := range s.ended.Starts {
		if int(start.Position.Writes) <= index {
			from = int(start.Position.Writes)
		}
	}
	for _, other := range s.writes[from : index+1] {
		if other.Changed && after(other) == after(w) {
			count++
		}
	}
	return count
}

// furtherFault draws a fault whose trigger follows that of the last one in a run.
func furtherFault(random *rand.Rand, s *transcript) string {
	pick := func(texts string) string {
		all := strings.Split(texts, ", ")
		return "seconds: 40 code: 403 steps: 1 order: 2 group_kind: '/ConfigMap' pod: '*' action: " + all[random.IntN(len(all))]
	}
	const lasting = "'crash', 'crash', 'shutdown', 'early-step', 'api-outage', 'lost-lease', 'disconnected-watch', 'delayed-watch', " +
		"'second-process', 'paused-leader', 'busy-cluster', 'evicted-pod', 'lost-node', 'unready-pod', 'race'"
	from := &protocol.Position{}
	if all := s.ended.Injections; len(all) > 0 {
		from = all[len(all)-1].Position
		if last := s.ended.Starts[len(s.ended.Starts)-1]; len(s.ended.Starts) > 1 && last.Position.Writes >= from.Writes && random.IntN(2) == 0 {
			return pick("'downtime', 'pruned-job', 'stale-state', 'early-step', 'slow-list', 'race', 'paused-leader', 'failed-pod'") + atRestart
		}
	}
	at := int(from.Writes) + random.IntN(4)
	if at >= len(s.writes) || !s.writes[at].Changed {
		return pick(lasting) + fmt.Sprintf(" trigger {moment: WHILE_IDLE step: %d}", s.converged[min(int(from.Converged), len(s.converged)-1)].Step)
	}
	w, occurrence := s.writes[at], occurrenceOf(s, at)
	switch {
	case w.By != protocol.WriteRecord_CONTROLLER || random.IntN(2) == 0:
		return pick(lasting) + triggerAt(protocol.Trigger_AFTER_WRITE, w, occurrence)
	case random.IntN(2) == 0:
		return pick("'lost-response', 'deleted-child', 'undone-write'") + triggerAt(protocol.Trigger_AFTER_WRITE, w, occurrence)
	}
	return pick("'lost-request', 'rejected-write', 'conflict'") + triggerAt(protocol.Trigger_BEFORE_WRITE, w, occurrence)
}

func TestARandomListOfFaultsExtendsTheRunOfItsPrefix(t *testing.T) {
	tier.Nightly(t)
	c := given(t)
	const walks, length = 3, 6
	first, begun := c.run(t, nil, "curious"), 0
	for seed := range uint64(walks) {
		random, s := rand.New(rand.NewPCG(seed, 0)), first
		var faults []string
		for range length {
			longer := append(slices.Clone(faults), furtherFault(random, s))
			next := c.run(t, parseFaults(t, longer...), "curious")
			if reason := next.ended.GetReason(); reason != protocol.Ended_FINISHED && reason != protocol.Ended_CUT {
				t.Fatalf("run with %q: got the end %v and the failure %v, want convergence", longer, next.ended, next.failed)
			}
			if next.ended.Injections[len(faults)].Position != nil {
				c.expectSamePrefix(t, next, s)
				faults, s, begun = longer, next, begun+1
			}
		}
	}
	expectAtLeast(t, "faults that have begun", begun, walks*length/2)
}
