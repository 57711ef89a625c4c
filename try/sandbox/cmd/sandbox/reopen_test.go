package main

import (
	"os"
	"testing"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/tier"
)

// spare is the sandbox of the tests that open their own campaign.
var spare *client

// reused returns that sandbox, with an empty directory for snapshots.
func reused(t *testing.T) *client {
	tier.Full(t)
	if spare == nil {
		spare = launch(t)
	}
	dir, err := os.MkdirTemp(spare.dir, "campaign")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() && spare != nil { // it may be in the middle of a run
			spare.close()
			spare = nil
		}
	})
	return &client{process: spare.process, input: spare.input, output: spare.output, dir: dir, isReused: true}
}

func TestACampaignDoesNotDependOnEarlierOnes(t *testing.T) {
	campaign := func() *protocol.OpenRequest {
		return &protocol.OpenRequest{Campaign: &protocol.Campaign{
			Processes: []*protocol.Process{{Files: []string{"/var/run/secrets/stopgap:/private"}}},
			Crds:      []string{write(t, "crd.yaml", versioned)},
			Apply:     []string{write(t, "task.yaml", task)},
		}}
	}
	// Few lines, because Ended.output has only the last ones.
	const look = `hostname; env | sort | cksum; find "$HOME" "$TMPDIR" /private/stubs -xdev | sort | cksum`
	fresh := launchAlone(t)
	fresh.open(t, campaign())
	_, wantRun := fresh.record(t, nil)
	wantView := fresh.run(t, nil, "sh", "-c", look).ended.GetOutput()

	earlier := reused(t)
	openHooked(t, earlier, versioned, plan, hooks, task, permissions)
	earlier.run(t, nil, "follow")
	earlier.open(t, &protocol.OpenRequest{Environment: map[string]string{"EARLIER": "1"}, Campaign: &protocol.Campaign{
		Apply:   []string{write(t, "task.yaml", task)},
		PodStub: new(`touch "$STUB_DIR/earlier"`),
	}})
	earlier.record(t, parseFaults(t, "action: 'second-process'"))

	later := reused(t)
	later.open(t, campaign())
	if later.start != fresh.start {
		t.Errorf("initial snapshot after other campaigns:\ngot %v\nwant %v",
			later.load(t, later.start), fresh.load(t, fresh.start))
	}
	if _, got := later.record(t, nil); got != wantRun {
		t.Errorf("run after other campaigns:\ngot %s\nwant %s", got, wantRun)
	}
	expect(t, "output", later.run(t, nil, "sh", "-c", look).ended.GetOutput(), wantView)

	// The seed has decided the API server's certificate.
	other, s := campaign(), &transcript{}
	other.Campaign.Seed = new(uint32(2))
	fresh.send(t, other)
	if fresh.receive(t, s, "opened"); s.failed.GetSource() != protocol.Failure_USED {
		t.Errorf("failure with another seed: got %v, want the source USED", s.failed)
	}
}

func TestOtherStepsKeepTheInstallation(t *testing.T) {
	crd, sample := write(t, "crd.yaml", versioned), write(t, "task.yaml", task)
	campaign := func(steps ...*protocol.Step) *protocol.OpenRequest {
		return &protocol.OpenRequest{Campaign: &protocol.Campaign{
			Crds: []string{crd}, Apply: []string{sample}, Steps: steps,
		}}
	}
	again := &protocol.Step{Action: &protocol.Step_Apply{Apply: sample}}
	wait := &protocol.Step{Action: &protocol.Step_Advance{Advance: "1h"}}
	whole := reused(t)
	whole.open(t, campaign(wait, again))
	_, want := whole.record(t, nil)

	c := reused(t)
	c.open(t, campaign())
	c.record(t, nil)
	if err := os.Remove(crd); err != nil { // a whole set-up would now fail
		t.Fatal(err)
	}
	c.open(t, campaign(wait, again))
	expectEqual(t, "initial snapshot", c.start, whole.start)
	if _, got := c.record(t, nil); got != want {
		t.Errorf("run with the kept installation:\ngot %s\nwant %s", got, want)
	}
}
