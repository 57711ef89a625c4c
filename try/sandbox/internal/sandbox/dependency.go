package sandbox

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/clock"
	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/idle"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/snapshot"
)

// dependency manages state outside the cluster, such as a database, through the commands of
// dependency, dependency-dump and dependency-restore.
type dependency struct {
	snapshots                   *snapshot.Store
	process                     *process.Process
	dumpCommand, restoreCommand string
	environment                 []string

	isProfiled      bool // whether a whole run has dumped the state at every idle point
	changesSilently bool // whether the state has ever changed without TCP traffic
}

func (o *dependency) processes() []int {
	if o.process == nil {
		return nil
	}
	return []int{o.process.PID()}
}

// lastingPIDs returns the child processes that outlast a run.
func (s *sandbox) lastingPIDs() []int { return append(s.dependency.processes(), s.helpers...) }

// auxiliaryPIDs returns the child processes that do not belong to the controller.
func (s *sandbox) auxiliaryPIDs() []int {
	pids := s.lastingPIDs()
	if p := s.app.process(); p != nil {
		pids = append(pids, p.PID())
	}
	return pids
}

func (o *dependency) shell(text string) *exec.Cmd {
	command := exec.Command("sh", "-c", text)
	command.Env = append(os.Environ(), o.environment...)
	return command
}

// start launches the dependency on the clock, and waits until it is idle and can be dumped.
func (o *dependency) start(command string, c *clock.Clock, detector *idle.Detector) error {
	if command != "" {
		p, err := c.Start(process.DefaultThread, []string{"sh", "-c", command}, o.environment, nil)
		if err != nil {
			return err
		}
		o.process = p
		detector.SetDependency(p.PID())
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for began := c.Now(); ; {
		if _, err := detector.Await(ctx, nil); err != nil {
			return protocol.InputErrorf("dependency did not become idle within a minute")
		}
		if o.process != nil && o.process.Exited() {
			return protocol.InputErrorf("dependency exited during startup with code %d: %s", o.process.ExitCode(), o.process.Output.LastLine())
		}
		_, err := o.save()
		waited := c.Now().Sub(began)
		if err == nil {
			return nil
		} else if waited > 30*time.Second {
			return protocol.InputErrorf("dependency-dump failed: %v", err)
		}
		if err := c.Advance(20*time.Millisecond + waited/10); err != nil {
			return err
		}
	}
}

// save stores a dump and returns its digest, or "" if there is no dump command.
func (o *dependency) save() (string, error) {
	if o.dumpCommand == "" {
		return "", nil
	}
	command := o.shell(o.dumpCommand)
	stderr := &process.Tail{}
	command.Stderr = stderr
	state, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("%v: %s", err, stderr.LastLine())
	}
	return o.snapshots.SaveBlob(state)
}

// load restores the dump with the given digest.
func (o *dependency) load(digest string) error {
	if o.restoreCommand == "" || digest == "" {
		return nil
	}
	if now, err := o.save(); err == nil && now == digest {
		return nil
	}
	state, err := o.snapshots.Blob(digest)
	if err != nil {
		return err
	}
	command := o.shell(o.restoreCommand)
	command.Stdin = bytes.NewReader(state)
	if output, err := command.CombinedOutput(); err != nil {
		return protocol.InputErrorf("dependency-restore failed: %v: %s", err, bytes.TrimSpace(output))
	}
	return o.verifyRestored(digest, state)
}

// verifyRestored checks the restored state. An incomplete restore would look like a controller bug.
func (o *dependency) verifyRestored(digest string, state []byte) error {
	now, err := o.save()
	if err != nil || now == digest {
		return err
	}
	found, err := o.snapshots.Blob(now)
	if err != nil {
		return err
	}
	return protocol.InputErrorf("dependency-restore did not restore the output of dependency-dump: %s", firstDifference(string(state), string(found)))
}

func firstDifference(expected, found string) string {
	a, b := strings.Split(expected, "\n"), strings.Split(found, "\n")
	for i := range max(len(a), len(b)) {
		switch {
		case i >= len(a):
			return fmt.Sprintf("line %d, %q, is new", i+1, b[i])
		case i >= len(b):
			return fmt.Sprintf("line %d, %q, is gone", i+1, a[i])
		case a[i] != b[i]:
			return fmt.Sprintf("line %d is %q and not %q", i+1, b[i], a[i])
		}
	}
	return ""
}

// RecordExternal implements proxy.Host. It pauses the controller during the dump, so that the
// external state is consistent with the cluster's.
func (r *run) RecordExternal() {
	if len(r.journal.changes) > 0 { // Exec has just dumped it
		return
	}
	if r.sandbox.dependency.dumpCommand != "" {
		for _, one := range r.active() {
			one.process.Pause()
			defer one.process.Resume()
		}
	}
	r.recordExternal()
}

// pollExternal is recordExternal for an idle system. Unless isRequired, it skips the dump of an
// unused dependency. See docs/internals/run-loop.md.
func (r *run) pollExternal(isRequired bool) {
	o, detector := r.sandbox.dependency, r.sandbox.detector
	if o.dumpCommand == "" { // superviseStubs has recorded any other change
		return
	}
	isUnused := r.traffic != "" && r.traffic == detector.DependencyTraffic()
	if isUnused && !isRequired && o.isProfiled && !o.changesSilently {
		return
	}
	before := r.state.External
	r.recordExternal()
	r.traffic = detector.DependencyTraffic()
	o.changesSilently = o.changesSilently || isUnused && r.state.External != before
}

// superviseStubs attends to the stubs in an idle system, and reports whether it has acted.
func (r *run) superviseStubs() bool {
	s := r.sandbox
	if !r.check(s.checkApplication()) || s.app != nil && s.app.router.ConnectSilent() {
		return true
	}
	if r.stubWroteObject() || s.app != nil && s.stubs.haveChanged() {
		r.recordExternal()
		return true
	}
	return false
}

// stubWroteObject reports whether a stub that runs on its own has written since the last write.
func (r *run) stubWroteObject() bool {
	s := r.sandbox
	if s.app == nil && s.dependency.process == nil {
		return false
	}
	_, err := s.snapshots.Refresh()
	return r.check(err) && !maps.Equal(r.journal.objects, s.snapshots.ByKey())
}

// recordExternal records a write if the external state has changed, or a stub has written an object.
func (r *run) recordExternal() {
	if r.observeExternal() || r.stubWroteObject() {
		r.Record(&protocol.WriteRecord{By: protocol.WriteRecord_EXTERNAL, Verb: "change", Code: http.StatusOK})
	}
}

// observeExternal adds a change of the external state, if there is one, to the write in progress.
func (r *run) observeExternal() bool {
	defer r.stopwatch.recorded(time.Now())
	defer r.watchdog.exclude(time.Now())
	before := r.state.External
	if !r.check(r.sandbox.saveExternal(r.state)) {
		return false
	}
	if r.hasAppFiles = r.hasAppFiles || r.sandbox.stubs.last.Load().has(appKind); r.state.External == before {
		return false
	}
	r.journal.changes = append(r.journal.changes, convergence.Change{
		Object: convergence.Object{GroupKind: "external"}, Path: "dump", Value: r.expressionState().External,
	})
	return true
}
