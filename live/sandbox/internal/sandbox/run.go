package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	"stopgap.dev/sandbox/internal/health"
	"stopgap.dev/sandbox/internal/idle"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/proxy"
	"stopgap.dev/sandbox/internal/snapshot"
)

// run is one execution of the controller from a snapshot. It implements proxy.Host.
type run struct {
	sandbox   *sandbox
	fault     *protocol.Fault
	began     time.Time
	from      string // ID of the starting snapshot
	deadline  time.Time
	processes []*process.Process
	second    func() (*process.Process, error) // starts the second process; nil if none is pending
	secondBy  time.Time                        // deadline for the second process's first connection
	tree      *process.Tree
	detector  *idle.Detector
	requests  *idle.Requests
	session   *proxy.Session
	errors    *health.Errors
	readiness *health.Readiness
	unmet     []string // expectations

	sync.Mutex                     // serializes the writes of all writers
	state       *protocol.Snapshot // the part of the state that is not in etcd
	name        string             // ID of the snapshot after the last write
	terminating bool               // SIGTERM was sent
	recent      []string           // the controller's writes, for hints
	err         error
}

func (r *run) injects(kind protocol.Fault_Kind) bool { return r.fault.GetKind() == kind }

// begin restores the snapshot, injects any startup fault, and starts the controller.
func (s *sandbox) begin(q *protocol.RunRequest) (*run, error) {
	r := &run{sandbox: s, fault: q.Fault, began: time.Now(), from: q.Snapshot, name: q.Snapshot}
	r.deadline = r.began.Add(time.Duration(q.TimeoutMs) * time.Millisecond)
	r.errors, r.readiness = health.NewErrors(s.allowErrors), health.NewReadiness(s.allowUnready)
	clear(s.cluster.failed)
	staleVersion, err := r.restoreStale()
	if err != nil {
		return nil, err
	}
	if err := r.restore(q.Snapshot); err != nil {
		return nil, err
	}
	r.tree = process.NewTree(s.auxiliaryPIDs)
	r.requests = idle.NewRequests()
	r.detector = &idle.Detector{Requests: r.requests, Tree: r.tree, HasUnreadData: r.hasUnreadData}
	r.session = s.proxy.NewSession(r, s.kinds, r.requests, r.fault, staleVersion)
	if r.injects(protocol.Fault_EARLY_STEP) {
		if err := r.applyNextStep(); err != nil {
			return nil, err
		}
	}
	if err := errors.Join(s.temporary.Reset(), os.RemoveAll(s.home()), os.Mkdir(s.home(), 0o700)); err != nil {
		return nil, err
	}
	if s.isolated && (r.injects(protocol.Fault_SECOND_PROCESS) || s.interceptDependency) {
		if err := s.openNetwork(); err != nil {
			return nil, err
		}
	}
	s.proxy.SetSession(r.session)
	first, second := process.DefaultThread, process.DefaultThread
	if s.network != nil && s.interceptDependency {
		first = s.network.Thread
	} else if s.network != nil {
		second = s.network.Thread
	}
	p, err := process.StartOn(first, q.Command, s.environment(q.Environment), r.errors.Logged)
	if err != nil {
		r.end()
		return nil, notStarted(q.Command[0], err)
	}
	r.processes = []*process.Process{p}
	if r.injects(protocol.Fault_SECOND_PROCESS) {
		r.second = func() (*process.Process, error) {
			return process.StartOn(second, q.Command, s.environment(q.Environment), nil)
		}
	}
	return r, nil
}

// hasUnreadData scans the second network namespace only if there is one, since scanning is slow.
func (r *run) hasUnreadData() bool {
	if r.sandbox.network == nil {
		return process.HasUnreadData(r.sandbox.ports, nil)
	}
	return process.HasUnreadData(r.sandbox.ports, r.processes)
}

func (r *run) awaitsSecond() bool {
	return time.Now().Before(r.secondBy) && !r.sandbox.relayUsed.Load() && !r.processes[len(r.processes)-1].Exited()
}

// followElection starts the second process once the first has accessed a Lease. A controller
// without leader election is not meant to run twice.
func (r *run) followElection() error {
	if r.second == nil || !r.session.AccessedLease() {
		return nil
	}
	if r.sandbox.network != nil && !r.sandbox.interceptDependency {
		r.sandbox.relayUsed.Store(false)
		r.secondBy = time.Now().Add(idle.StartupGrace)
	}
	p, err := r.second()
	r.second = nil
	if err != nil {
		return err
	}
	r.Lock()
	defer r.Unlock()
	r.processes = append(r.processes, p)
	return nil
}

func notStarted(command string, err error) error {
	switch {
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return protocol.InputErrorf("%s: no such program; build the controller and pass its path after --", command)
	case errors.Is(err, fs.ErrPermission):
		return protocol.InputErrorf("%s is not executable; run chmod +x on it", command)
	case errors.Is(err, syscall.ENOEXEC):
		return protocol.InputErrorf("%s: exec format error; build it for linux/amd64, or start the script with #!", command)
	}
	return &protocol.Failure{Source: protocol.Failure_CONTROLLER, Message: fmt.Sprintf("cannot start %s: %v", command, err)}
}

// restoreStale puts a STALE_STATE fault's older snapshot into etcd's history and returns its
// resourceVersion. It returns 0 for other faults.
func (r *run) restoreStale() (uint64, error) {
	if !r.injects(protocol.Fault_STALE_STATE) {
		return 0, nil
	}
	older, err := r.sandbox.snapshots.Load(r.fault.Snapshot)
	if err != nil {
		return 0, err
	}
	return older.Version, r.sandbox.snapshots.Restore(older, nil)
}

func (r *run) restore(name string) error {
	w := r.sandbox.snapshots
	saved, err := w.Load(name)
	if err != nil {
		return err
	}
	var change func([]byte) []byte
	if r.injects(protocol.Fault_DOWNTIME) {
		change = func(text []byte) []byte { return snapshot.Age(text, time.Duration(r.fault.Seconds)*time.Second) }
	}
	if err := w.Restore(saved, change); err != nil {
		return err
	}
	r.state = saved
	if r.injects(protocol.Fault_NO_CLUSTER_FAULTS) {
		r.state.ClusterFaults = append([]string{}, r.sandbox.cluster.faults...)
	}
	return r.sandbox.dependency.load(saved.External)
}

// follow drives the run and serves the client's requests until the run ends.
func (r *run) follow(requests <-chan *protocol.Request) {
	s := r.sandbox
	for {
		reason := r.awaitIdle()
		if reason == protocol.Ended_UNSPECIFIED && r.terminating {
			reason = protocol.Ended_TERMINATED // it ignored SIGTERM
		}
		if reason != protocol.Ended_UNSPECIFIED {
			r.reportEnd(reason)
			return
		}
		if r.advance() {
			continue
		}
		r.reportIdle()
		select {
		case <-r.processes[0].Done:
			continue
		case q := <-requests:
			switch {
			case q.GetNextStep() != nil:
				if err := r.applyNextStep(); err != nil {
					s.out.Fail(err)
				}
			case q.GetWait() != nil:
				r.wait(time.Duration(q.GetWait().Ms) * time.Millisecond)
			case q.GetFinish() != nil:
				r.reportEnd(protocol.Ended_FINISHED)
				return
			default:
				s.out.Fail(protocol.InputErrorf("only next_step, wait and finish are valid during a run"))
			}
		}
	}
}

// advance takes the next pending action while the controller is idle, and reports whether there was
// one. It ends a rejection, runs the built-in controllers, or releases held watch events. Releasing
// comes last to maximize the delay.
func (r *run) advance() bool {
	r.Lock()
	isLifted := r.session.EndRejection()
	name := r.name
	r.Unlock()
	if isLifted {
		r.sandbox.out.Send(&protocol.RejectionEnded{Snapshot: name})
		return true
	}
	return r.clusterActs() || r.session.ReleaseHeld()
}

// awaitIdle returns UNSPECIFIED once the controller is idle, or the reason why the run has ended.
func (r *run) awaitIdle() protocol.Ended_Reason {
	r.detector.Reset(time.Now())
	for {
		if err := r.followElection(); err != nil {
			r.err = err
			return protocol.Ended_TIMEOUT
		}
		if r.ended() {
			if r.terminating {
				return protocol.Ended_TERMINATED
			}
			return protocol.Ended_EXITED
		}
		if time.Now().After(r.deadline) {
			return protocol.Ended_TIMEOUT
		}
		if isIdle, _ := r.detector.Poll(); isIdle && !r.awaitsSecond() {
			return protocol.Ended_UNSPECIFIED
		}
		time.Sleep(idle.PollInterval)
	}
}

func (r *run) ended() bool {
	return !slices.ContainsFunc(r.processes, func(p *process.Process) bool { return !p.Exited() })
}

// wait lets time pass without counting it towards the timeout.
func (r *run) wait(d time.Duration) {
	r.deadline = r.deadline.Add(d)
	select {
	case <-r.processes[0].Done:
	case <-time.After(d):
	}
}

func (r *run) reportIdle() {
	_, due := r.detector.Poll() // before RecordExternal, whose SIGSTOP interrupts blocked system calls
	r.Lock()
	r.RecordExternal()
	name := r.name
	r.Unlock()
	q := protocol.Idle{
		Snapshot: name, StepsLeft: int32(len(r.sandbox.workload)) - r.state.StepsDone,
		Watched: r.session.Watched(), Violations: r.sandbox.violations(), Unfinished: r.observeHealth(),
	}
	if due < farthestTimer {
		ms := max(0, due.Milliseconds())
		q.NextTimerMs = &ms
	}
	r.sandbox.out.Send(&q)
}

// Timers due after farthestTimer are not reported.
const farthestTimer = 61 * time.Second

// Terminate implements proxy.Host. Like a kubelet, it signals only the main process.
func (r *run) Terminate() {
	r.terminating = true
	for _, p := range r.processes {
		syscall.Kill(p.PID(), syscall.SIGTERM)
	}
}

func (r *run) reportEnd(reason protocol.Ended_Reason) {
	r.end()
	code, lines := r.processes[0].ExitCode(), r.processes[0].Output.Lines(20)
	if reason == protocol.Ended_FINISHED && r.isStuck(lines) {
		reason = protocol.Ended_TIMEOUT
	}
	if r.err != nil {
		r.sandbox.out.Fail(r.err)
		return
	}
	r.sandbox.out.Send(&protocol.Ended{
		Reason: reason, Code: int32(code), Snapshot: r.name, Ms: time.Since(r.began).Milliseconds(),
		Output: lines, Hint: r.hintAt(reason, code, lines), Health: r.healthAt(reason),
	})
}

// end kills the controller, ends its proxy session, and waits for any write in progress.
func (r *run) end() {
	for _, p := range r.processes {
		p.Signal(syscall.SIGKILL)
	}
	r.sandbox.proxy.SetSession(nil)
	for _, p := range r.processes {
		p.Kill(r.tree)
	}
	r.Lock()
	defer r.Unlock()
	r.RecordExternal()
}

// Record implements proxy.Host.
func (r *run) Record(write *protocol.WriteRecord) {
	changed, err := r.sandbox.snapshots.Refresh()
	if err != nil {
		r.err = err
		return
	}
	for _, o := range changed {
		kind := o.Parsed.GroupVersionKind()
		if kind.Kind == write.Kind && kind.Group == write.Group && (write.Name == "" || write.Name == o.Parsed.GetName()) {
			write.Name, write.GenerateName = o.Parsed.GetName(), o.Parsed.GetGenerateName()
		}
	}
	if write.Code < http.StatusMultipleChoices {
		r.requests.StateChanged()
	}
	r.report(write)
}

func (r *run) report(write *protocol.WriteRecord) {
	name, err := r.sandbox.snapshots.Save(r.state)
	if err != nil {
		r.err = err
		return
	}
	if write.By == protocol.WriteRecord_CONTROLLER {
		r.recent = append(r.recent, write.Verb+" "+write.Kind+" "+write.Name)
	}
	r.errors.Wrote(write, name != r.name)
	r.name = name
	write.Snapshot, write.Ms = name, time.Since(r.began).Milliseconds()
	r.sandbox.out.Send(write)
}

// applyNextStep applies the next workload step.
func (r *run) applyNextStep() error {
	if int(r.state.StepsDone) == len(r.sandbox.workload) {
		return protocol.InputErrorf("no workload steps are left")
	}
	r.Lock()
	defer r.Unlock()
	next := r.sandbox.workload[r.state.StepsDone]
	for i, request := range next {
		code, response, err := r.sandbox.send(request)
		if err != nil {
			return err
		}
		if isWebhookUnavailable(code, response) { // the step is retried later
			return nil
		}
		if i == len(next)-1 { // after an earlier crash, the whole step is repeated
			r.state.StepsDone++
		}
		r.Record(&protocol.WriteRecord{
			By: protocol.WriteRecord_USER, Verb: request.verb, Group: request.kind.Group, Kind: request.kind.Kind, Namespace: request.namespace, Name: request.name, Code: int32(code),
		})
		if code >= http.StatusBadRequest && code != http.StatusNotFound {
			return request.rejection(response)
		}
	}
	return nil
}

// latest returns the controller's last three writes.
func (r *run) latest() []string { return r.recent[max(0, len(r.recent)-3):] }
