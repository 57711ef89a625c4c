package sandbox

import (
	"fmt"
	"time"

	"stopgap.dev/sandbox/internal/cluster/webhooks"
	"stopgap.dev/sandbox/internal/node/replicas"
	"stopgap.dev/sandbox/internal/protocol"
)

// webhookRunTimeout is the real time that the controller gets to admit the initial objects.
const webhookRunTimeout = time.Minute

// webhookRun is a run without the loop, in which the controller only serves its webhooks. It implements
// webhooks.Controller.
type webhookRun struct{ run *run }

func startForWebhooks(s *sandbox, q *protocol.OpenRequest, snapshot string) (webhooks.Controller, error) {
	r, err := begin(s, &protocol.RunRequest{
		Snapshot:    snapshot,
		Command:     q.Campaign.GetProcesses()[0].Command,
		Environment: q.Environment,
		TimeoutMs:   webhookRunTimeout.Milliseconds(),
		Seed:        uint64(q.Campaign.GetSeed()),
	}, runOptions{onlyWrites: s.bootstrap.Permits})
	if err != nil {
		return nil, err
	}
	return webhookRun{r}, nil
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
