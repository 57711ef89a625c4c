package sandbox

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"stopgap.dev/sandbox/internal/cluster/controllers"
	"stopgap.dev/sandbox/internal/faults/proxy"
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/application"
	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/node/stubs"
	"stopgap.dev/sandbox/internal/protocol"
)

// These methods connect a run to the Pods whose containers are programs.
// See docs/internals/try.md#pods.

func (s *sandbox) hasImages() bool { return len(s.kubelet.Images) > 0 }

// attachKubelet passes the Pods' output and failures to the run.
func (r *run) attachKubelet() {
	s := r.sandbox
	s.kubelet.Attach(kubelet.Run{Logs: r.state.Logs, OnLine: r.log.add, Fail: r.stop})
	s.world.AfterPodTurn = r.excuse
	if s.hasImages() {
		s.world.AfterTurn = r.captureCommands
	}
}

// containers implements proxy.Stubs. A real container takes the place of the stubs.
type containers struct {
	*stubs.Run
	run *run
}

// Exec implements proxy.Stubs.
func (c containers) Exec(pod, container string, command []string, stdin []byte) proxy.Result {
	r := c.run
	result := r.sandbox.kubelet.Exec(pod, container, command, stdin)
	if result == nil {
		return r.stubs.Exec(pod, container, command, stdin)
	}
	r.stubs.Executed(pod, command)
	return proxy.Result(*result)
}

// RecordExternal implements proxy.Stubs. It also makes a crash point between a change to the controller's
// volumes and its next write. A controller may record "done" in a file before it does the work.
func (c containers) RecordExternal() {
	r := c.run
	r.stubs.RecordExternal()
	record := func(where string) {
		r.recordCrashPoint(&protocol.WriteRecord{By: protocol.WriteRecord_EXTERNAL, Verb: "change", Subresource: where, Code: http.StatusOK})
	}
	switch {
	case r.journal.HasChanges():
	case r.sandbox.kubelet.NoteControllerFiles():
		record("volume")
	case r.hasNewPodFiles():
		record("emptyDir")
	}
}

// PodLog implements proxy.Stubs.
func (c containers) PodLog(namespace, name, container string, isPrevious bool) (log []byte, found bool) {
	s := c.run.sandbox
	for _, o := range s.snapshots.Objects() {
		if o.GetKind() == "Pod" && o.GetNamespace() == namespace && o.GetName() == name {
			return s.kubelet.Log(o, container, isPrevious), true
		}
	}
	return nil, false
}

// sendVerb is that of a command to a container.
const sendVerb = "send"

// commands follows the controller's messages to real containers in one workload step.
type commands map[commandKey]*commandUse

type commandKey struct {
	to           application.Target
	label, shape string
}

type commandUse struct {
	record *protocol.WriteRecord // of the first
	sent   []time.Time
}

// captureCommands implements lockstep.World.AfterTurn. The first command of each kind that arrives is a crash point.
func (r *run) captureCommands(p *lockstep.Process) {
	s := r.sandbox
	if hasOwnNetwork := p.Container != nil && p.Role == lockstep.Pod; hasOwnNetwork {
		return
	}
	for _, command := range s.network.Node.Commands() {
		to, isKnown := s.network.Router.TargetAt(command.To)
		if !isKnown || p.Role != lockstep.Controller {
			continue
		}
		r.short.Active(r.Now())
		if r.session.LosesCommand(proxy.Command{Label: command.Label, To: to.String()}, "") {
			s.world.LoseInput(command.From)
			continue
		}
		key := commandKey{to, command.Label, command.Shape}
		if r.commands[key] == nil {
			w := &protocol.WriteRecord{
				By: protocol.WriteRecord_EXTERNAL, Verb: sendVerb, Group: proxy.CallGroup, Kind: to.Kind,
				Namespace: to.Namespace, Name: to.Name, Subresource: command.Label, Code: http.StatusOK,
			}
			r.commands[key] = &commandUse{record: w}
			s.world.Go(nil, func() { r.recordCrashPoint(w) })
		}
		r.commands[key].sent = append(r.commands[key].sent, r.Now())
	}
}

// recordCrashPoint takes a snapshot after a command or a change to a file. Neither restarts the horizon, because
// nothing shows whether it is progress.
func (r *run) recordCrashPoint(w *protocol.WriteRecord) {
	if r.isOver() {
		return
	}
	r.sandbox.kubelet.Disturb()
	r.Observe(w)
	w.Changed = true
	r.Record(w)
}

// polls returns the records of the commands that the controller is still repeating, although nothing has
// changed since lastChange. They are the least likely to have an effect.
func (all commands) polls(lastChange, now time.Time) map[*protocol.WriteRecord]bool {
	polls := map[*protocol.WriteRecord]bool{}
	for _, use := range all {
		polls[use.record] = use.isStillRepeated(lastChange, now)
	}
	return polls
}

// isStillRepeated reports whether the current pause is in line with the others since lastChange. It may be twice
// as long, because of jitter or a back-off.
func (use *commandUse) isStillRepeated(lastChange, now time.Time) bool {
	if pauses := len(use.sent) - 1; pauses < 2 { // one pause shows no period
		return false
	}
	last, longestPause := use.sent[0], time.Duration(0)
	for _, sent := range use.sent[1:] {
		longestPause = max(longestPause, min(sent.Sub(last), sent.Sub(lastChange)))
		last = sent
	}
	return now.Sub(last) < 2*longestPause
}

// letPodsWork lets time pass for a Pod that is not ready, and reports whether there is one. A controller that
// waits for it in a busy loop would otherwise hold the clock.
func (r *run) letPodsWork() bool {
	s := r.sandbox
	if s.kubelet.IsSettled() || !s.world.Virtual() {
		return false
	}
	s.world.Aside(func() { s.world.Advance(time.Second) })
	return true
}

// runClient implements workload.RunConfig.RunClient.
func (r *run) runClient(client *protocol.Client) (failure string) {
	return r.runAside(r.sandbox.kubelet.RunStep, client)
}

// runAside runs a client while the controller is stopped.
func (r *run) runAside(execute func(*protocol.Client, string) (string, error), client *protocol.Client) (failure string) {
	s := r.sandbox
	began := r.Now()
	failure, err := execute(client, s.opened.GetCampaign().GetNamespace())
	r.check(err)
	r.leadership.PrepareJump(r.Now().Sub(began), 0) // for the stopped controller, it was one
	return failure
}

// verify returns the value of protocol.Converged.verify_failure.
func (r *run) verify() string {
	client := r.sandbox.opened.GetCampaign().GetVerify()
	if client == nil {
		return ""
	}
	return r.runAside(r.sandbox.kubelet.Verify, client)
}

// heartbeatPeriod is well below the time for which the client waits.
const heartbeatPeriod = 5 * time.Second

// excuse keeps the real time since began, which the Pods or the dumps have used, from counting against the controller.
func (r *run) excuse(began time.Time) {
	r.watchdog.exclude(began)
	r.sandbox.beat()
}

func (s *sandbox) beat() {
	if time.Since(s.lastBeat) >= heartbeatPeriod {
		s.lastBeat = time.Now()
		s.out.Send(&protocol.Heartbeat{})
	}
}

// podsNamed returns a function that selects the Pods whose names match one of the patterns.
func podsNamed(patterns []string) func(*unstructured.Unstructured) bool {
	return func(pod *unstructured.Unstructured) bool {
		return slices.ContainsFunc(patterns, func(pattern string) bool { return proxy.MatchesPattern(pattern, pod.GetName()) })
	}
}

// runningPods returns the value of protocol.Converged.running_pods.
func (r *run) runningPods() (pods []*protocol.RunningPod) {
	s := r.sandbox
	containers := map[string][]string{}
	for _, real := range s.kubelet.RunningPods() {
		containers[real.Name] = real.Containers
	}
	options := r.builtIn.Options()
	for _, o := range s.snapshots.Objects() {
		if pod := controllers.AsRunningPod(o, options); pod != nil && !s.kubelet.IsOwn(o) {
			pod.Containers, pod.IsGiven = containers[pod.Name], s.given.Has(o)
			pods = append(pods, pod)
		}
	}
	slices.SortFunc(pods, func(a, b *protocol.RunningPod) int { return cmp.Compare(a.Name, b.Name) })
	return pods
}

// describePods adds what only the kubelet knows to a view, and notes the images in use.
func (r *run) describePods(view *protocol.ClusterView) {
	s := r.sandbox
	for _, object := range view.Objects {
		if obstacle := s.kubelet.Obstacle(types.UID(object.Uid)); obstacle != nil {
			object.Obstacle = obstacle
		}
	}
	r.check(r.observeCompanions())
	r.noteImages(s.snapshots.Objects()...)
}

// noteImages also follows each write, because a Job's Pod may be gone before the cluster converges.
func (r *run) noteImages(objects ...*unstructured.Unstructured) {
	real, simulated := r.sandbox.kubelet.ImagesIn(objects)
	r.realImages = sortedSet(r.realImages, real)
	r.simulatedImages = sortedSet(r.simulatedImages, simulated)
}

func sortedSet(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}
