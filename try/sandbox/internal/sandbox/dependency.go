package sandbox

import (
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/convergence"
	"stopgap.dev/sandbox/internal/lockstep"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
)

// dependency manages state outside the cluster, such as a database, through the commands of
// dependency, dependency-dump and dependency-restore.
type dependency struct {
	server
	sandbox                     *sandbox
	dumpCommand, restoreCommand string
}

// start launches the dependency, and waits until it is idle and can be dumped. It returns the digest of
// the dump.
func (o *dependency) start() (digest string, err error) {
	err = o.sandbox.startServer(&o.server, func([]netip.AddrPort) (err error) {
		if digest, err = o.save(); err != nil {
			return protocol.InputErrorf("dependency-dump failed: %v", err)
		}
		return nil
	})
	return digest, err
}

// shell returns the standard output of a command that must succeed.
func (o *dependency) shell(command string, stdin []byte) ([]byte, error) {
	stderr := &process.Tail{}
	output, code, err := o.sandbox.shell(command, lockstep.Program{Environment: o.sandbox.stubs.environment(dependencyKind), Stdin: stdin, Stderr: stderr})
	if err == nil && code != 0 {
		err = fmt.Errorf("exit status %d: %s", code, stderr.LastLine())
	}
	return output, err
}

// save stores a dump and returns its digest, or "" if there is no dump command.
func (o *dependency) save() (string, error) {
	if o.dumpCommand == "" {
		return "", nil
	}
	state, err := o.shell(o.dumpCommand, nil)
	if err != nil {
		return "", err
	}
	return o.sandbox.snapshots.SaveBlob(state)
}

// load starts the dependency, and restores the dump with the given digest, if that is not empty.
func (o *dependency) load(digest string) error {
	var now string
	if o.command != "" { // without one, the state is whatever the previous run has left
		var err error
		if now, err = o.start(); err != nil {
			return err
		}
	}
	if o.restoreCommand == "" || digest == "" || now == digest {
		return nil
	}
	state, err := o.sandbox.snapshots.Blob(digest)
	if err != nil {
		return err
	}
	if _, err := o.shell(o.restoreCommand, state); err != nil {
		return protocol.InputErrorf("dependency-restore failed: %v", err)
	}
	return o.verifyRestored(digest, state)
}

// verifyRestored checks the restored state. An incomplete restore would look like a controller bug.
func (o *dependency) verifyRestored(digest string, state []byte) error {
	now, err := o.save()
	if err != nil || now == digest {
		return err
	}
	found, err := o.sandbox.snapshots.Blob(now)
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

// dumps holds the dependency's counters at the last dump.
type dumps struct {
	turns, inputs int
	areNeeded     bool // the state has changed although the dependency did not run
}

func (d *dumps) note(p *lockstep.Process) {
	if p != nil {
		d.turns, d.inputs = p.Turns, p.Inputs
	}
}

// RecordExternal implements proxy.Host.
func (r *run) RecordExternal() {
	if len(r.journal.changes) == 0 { // otherwise Exec has just dumped it
		r.recordExternal()
	}
}

// pollExternal is recordExternal for an idle system, and reports whether there was a change. Unless
// isRequired, it skips the dump of a dependency that has had only timers.
func (r *run) pollExternal(isRequired bool) bool {
	o, before := r.sandbox.dependency, r.state.External
	if o.dumpCommand == "" { // superviseStubs has recorded any other change
		return false
	}
	if isRequired {
		r.dumps.turns = -1
	}
	if isRequired || o.process == nil || o.process.Inputs > r.dumps.inputs || r.request.LongestWaitMs == 0 {
		r.recordExternal()
	}
	return r.state.External != before
}

// superviseStubs attends to the stubs in an idle system, and reports whether it has acted.
func (r *run) superviseStubs() bool {
	s := r.sandbox
	if s.app != nil && !r.check(s.app.check()) {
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
	defer r.watchdog.exclude(time.Now())
	s, before, dump := r.sandbox, r.state.External, r.sandbox.dump
	p := s.dependency.process
	hasRested := p != nil && p.Turns == r.dumps.turns
	if !r.check(s.saveExternal(r.state, !hasRested || r.request.LongestWaitMs == 0)) {
		return false
	}
	r.dumps.note(p)
	r.dumps.areNeeded = r.dumps.areNeeded || hasRested && s.dump != dump
	if r.hasAppFiles = r.hasAppFiles || r.sandbox.stubs.last.has(appKind); r.state.External == before {
		return false
	}
	r.session.Note("a change of the external state", []byte(r.state.External))
	r.journal.changes = append(r.journal.changes, convergence.Change{
		Object: convergence.Object{GroupKind: "external"}, Path: "dump", Value: r.expressionState().External,
	})
	return true
}
