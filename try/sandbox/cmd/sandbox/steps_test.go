package main

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"

	"stopgap.dev/sandbox/internal/protocol"
)

// campaignWith returns a campaign with the objects of task and with steps in protobuf text format.
func campaignWith(t *testing.T, steps string) *protocol.OpenRequest {
	t.Helper()
	campaign := &protocol.Campaign{}
	if err := prototext.Unmarshal([]byte(steps), campaign); err != nil {
		t.Fatal(err)
	}
	campaign.Apply, campaign.Horizon = []string{write(t, "task.yaml", task)}, new("2m")
	return &protocol.OpenRequest{Campaign: campaign}
}

const editTask = `patch {object: "ConfigMap/task" merge: '{"data": {"a": "b"}}'}`

func TestAStepFollowsTheWriteAfterWhichItsExpressionHolds(t *testing.T) {
	c := reused(t)
	c.open(t, campaignWith(t, `steps {`+editTask+` when: "Secret: object.metadata.name == 'made'"}
		steps {delete: "Pod/worker" when: "ConfigMap: has(object.data) && !has(oldObject.data)"}
		steps {delete: "Secret/made" when: "!objects.exists(o, o.kind == 'Pod')"}`))
	s := finished(t, c.run(t, nil, "follow"))
	expect(t, "the controller's first writes", writes(s)[:2], []string{"create Secret 201", "update ConfigMap 409"})
	expectEqual(t, "the write after the Secret", s.writes[1], firstWrite(t, s, protocol.WriteRecord_USER, "patch"))
	expectEqual(t, "the write after the patch", s.writes[2], firstWrite(t, s, protocol.WriteRecord_USER, "delete Pod"))
	removal := firstWrite(t, s, protocol.WriteRecord_CLUSTER, "delete Pod")
	expectEqual(t, "the write after the Pod's removal", s.writes[slices.Index(s.writes, removal)+1].Kind, "Secret")
	expectEqual(t, "convergence points", len(s.converged), 1)

	crashed := finished(t, c.run(t, parseFaults(t, crashAfter(s.writes[1])), "follow"))
	expectFired(t, "the crash after the step", crashed, true)
	c.expectSamePrefix(t, crashed, s)

	t.Run("an expression that never holds blocks only a run without faults", func(t *testing.T) {
		blocked := c.script(t, nil, "").ended.Observations.BlockedStep
		expectEqual(t, "number of the blocked step", blocked.GetNumber(), 1)
		expectEqual(t, "its error", blocked.GetError(), "its `when` never held")
		late := finished(t, c.script(t, parseFaults(t, "action: 'busy-cluster'"), ""))
		expectEqual(t, "writes before the first convergence point", late.converged[0].Writes, 0)
		early := finished(t, c.script(t, parseFaults(t, "action: 'early-step' steps: 1"), ""))
		expectFired(t, "the early step", early, true)
		expectEqual(t, "steps before the first convergence point", early.converged[0].Step, 2) // the Secret never exists
	})
}

func TestAnInvalidStepIsAnInputError(t *testing.T) {
	for steps, want := range map[string]string{
		`steps {advance: "1s"} steps {expect: "true"} steps {advance: "1s" when: "1 +"}`: "step 2: invalid when",
		`steps {advance: "1s" when: "Unknown: true"}`:                                    "step 1: invalid when",
		`steps {expect: "true" when: "true"}`:                                            "cannot have `when`",
		`steps {run {command: "true"} when: "true"}`:                                     "cannot have `when`",
		`steps {advance: "1s" propagation: "orphan"}`:                                    "only a step with `delete`",
		`steps {delete: "Pod/worker" propagation: "cascade"}`:                            "expected background, foreground or orphan",
	} {
		c, s := reused(t), &transcript{}
		c.send(t, campaignWith(t, steps))
		c.receive(t, s, "opened")
		expectInputError(t, s, want)
	}
}

func TestADeletionHasItsPropagationPolicy(t *testing.T) {
	const adopt = `uid=$(api configmaps/task | grep -o '"uid": *"[^"]*"')
		api secrets -o /dev/null -d '{"metadata": {"name": "child", "ownerReferences": [
			{"apiVersion": "v1", "kind": "ConfigMap", "name": "task", "blockOwnerDeletion": true, '"$uid"'}]}}'`
	for propagation, want := range map[string][]string{
		"background": {"child", "neither"},
		"foreground": {"task child", "task", "neither"},
		"orphan":     {"task child", "child"},
	} {
		c := reused(t)
		c.open(t, campaignWith(t, fmt.Sprintf(`steps {delete: "ConfigMap/task" propagation: %q}`, propagation)))
		s := finished(t, c.script(t, nil, adopt))
		var got []string
		for _, w := range s.writes[s.converged[0].Writes:] {
			objects := c.load(t, w.Snapshot).Objects
			exist := [2]bool{objects["/registry/configmaps/default/task"] != "", objects["/registry/secrets/default/child"] != ""}
			got = append(got, map[[2]bool]string{{true, true}: "task child", {true, false}: "task", {false, true}: "child", {}: "neither"}[exist])
		}
		expect(t, "objects after a deletion with "+propagation, slices.Compact(got), want)
	}
}

func TestAStepUpgradesTheController(t *testing.T) {
	c := reused(t)
	c.oldCommand = []string{"bash", "-c", hello + shellTools + "echo old; trap 'sleep 5; echo bye; exit' TERM; " +
		"sleep 9; api secrets -o /dev/null -d '{\"metadata\": {\"name\": \"a\"}}'; sleep infinity & wait"}
	run := func(faults ...string) (s *transcript, versions []string) {
		s = finished(t, c.script(t, parseFaults(t, faults...), "echo new"))
		expectFired(t, fmt.Sprint(faults), s, true)
		for _, start := range s.ended.Starts {
			versions = append(versions, map[bool]string{true: "old", false: "new"}[start.OldVersion])
		}
		return s, versions
	}
	c.open(t, campaignWith(t, "steps {upgrade: true}"))
	s, versions := run()
	expect(t, "versions", versions, []string{"old", "new"})
	expectEqual(t, "log", c.log(t, s), "old\nbye\nnew\n")
	step := firstWrite(t, s, protocol.WriteRecord_USER, "upgrade Controller")
	expectEqual(t, "seconds from the step to the start", (s.ended.Starts[1].Ms-step.Ms)/1000, 5)

	for _, test := range []struct {
		faults, versions []string
		log              string
	}{
		{[]string{idleCrash}, []string{"old", "old", "new"}, "old\nold\nbye\nnew\n"},
		{[]string{"action: 'early-step' steps: 1"}, []string{"new"}, "new\n"},
		{[]string{idleCrash, "action: 'early-step' steps: 1" + atRestart}, []string{"old", "new"}, "old\nnew\n"},
		{[]string{"action: 'crash'" + triggerAt(protocol.Trigger_AFTER_WRITE, step, 0)}, []string{"old", "new"}, "old\nnew\n"},
	} {
		s, versions := run(test.faults...)
		expect(t, fmt.Sprint("versions with ", test.faults), versions, test.versions)
		expectEqual(t, fmt.Sprint("log with ", test.faults), c.log(t, s), test.log)
	}

	c.open(t, campaignWith(t, `steps {upgrade: true when: "Secret: true"} steps {`+editTask+`}`))
	s, versions = run()
	expect(t, "versions with `when`", versions, []string{"old", "new"})
	expectEqual(t, "steps before the first convergence point", s.converged[0].Step, 1)
	expectEqual(t, "replaced Pods at the end", c.load(t, s.ended.Snapshot).PodReplacements, 1)
}
