package sandbox

import (
	"fmt"
	"time"

	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/node/replicas"
	"stopgap.dev/sandbox/internal/protocol"
)

// setUpTimeout is the least real time that a run of the set-up gets.
const setUpTimeout = time.Minute

// webhookRun is a run without the loop, in which the controller only serves its webhooks. It implements
// webhooks.Controller.
type webhookRun struct{ run *run }

func startForWebhooks(s *sandbox, q *protocol.OpenRequest, snapshot string) (webhooks.Controller, error) {
	r, err := begin(s, setUpRequest(q), runOptions{snapshot: snapshot, onlyWrites: s.bootstrap.Permits})
	if err != nil {
		return nil, err
	}
	if err := r.awaitCompanions(s.companions.pods); err != nil { // they may serve webhooks too
		return nil, webhookRun{r}.End(err)
	}
	return webhookRun{r}, nil
}

// setUpRequest describes a run that precedes the initial snapshot.
func setUpRequest(q *protocol.OpenRequest) *protocol.RunRequest {
	timeout, _ := time.ParseDuration(q.Campaign.GetTimeout())
	request := &protocol.RunRequest{
		Environment: q.Environment,
		TimeoutMs:   max(timeout, setUpTimeout).Milliseconds(),
		Seed:        uint64(q.Campaign.GetSeed()),
	}
	if processes := q.Campaign.GetProcesses(); len(processes) > 0 {
		request.Command = processes[0].Command
	}
	return request
}

func (w webhookRun) Settle() bool               { return w.run.settle() }
func (w webhookRun) FireShortTimer() bool       { return w.run.fireShortTimer() }
func (w webhookRun) Advance(d time.Duration)    { w.run.advance(d) }
func (w webhookRun) Elapsed() time.Duration     { return w.run.Now().Sub(w.run.began) }
func (w webhookRun) Replica() *replicas.Replica { return w.run.replicas.All()[0] }
func (w webhookRun) Restart()                   { w.run.check(w.run.replicas.RestartNow(w.Replica())) }
func (w webhookRun) ListensAt(port int64) bool  { return w.run.sandbox.network.IsListening(0, port) }

func (w webhookRun) End(err error) error {
	if err == nil {
		if _, err = w.run.sandbox.snapshots.Refresh(); err != nil {
			err = fmt.Errorf("reading the objects that the webhooks have admitted: %w", err)
		}
	}
	w.run.end()
	return w.run.withLog(w.run.withOwnStuckPods(err))
}
