package sandbox

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"stopgap.dev/sandbox/internal/idle"
	"stopgap.dev/sandbox/internal/process"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/snapshot"
)

// dependency manages state outside the cluster, such as a database, through the commands of
// --dependency, --dependency-dump and --dependency-restore.
type dependency struct {
	snapshots                   *snapshot.Store
	process                     *process.Process
	dumpCommand, restoreCommand string
}

func (o *dependency) processes() []int {
	if o.process == nil {
		return nil
	}
	return []int{o.process.PID()}
}

// auxiliaryPIDs returns the child processes that do not belong to the controller.
func (s *sandbox) auxiliaryPIDs() []int { return append(s.dependency.processes(), s.helpers...) }

// start launches the dependency and waits until it can be dumped. It also waits up to five seconds
// for it to become idle.
func (o *dependency) start(command string) error {
	if command != "" {
		p, err := process.Start([]string{"sh", "-c", command}, nil, nil)
		if err != nil {
			return err
		}
		o.process = p
	}
	began := time.Now()
	for {
		if o.process != nil && o.process.Exited() {
			return protocol.InputErrorf("--dependency exited during startup with code %d: %s", o.process.ExitCode(), o.process.Output.LastLine())
		}
		_, err := o.save()
		if err == nil && (o.process == nil || o.isIdle() || time.Since(began) > 5*time.Second) {
			return nil
		}
		if time.Since(began) > 30*time.Second {
			return protocol.InputErrorf("--dependency-dump failed: %v", err)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// isIdle reports whether all of the dependency's threads are blocked.
func (o *dependency) isIdle() bool {
	return idle.AuxiliaryIsIdle(process.NewTree(o.processes))
}

// save stores a dump and returns its digest, or "" if there is no dump command.
func (o *dependency) save() (string, error) {
	if o.dumpCommand == "" {
		return "", nil
	}
	command := exec.Command("sh", "-c", o.dumpCommand)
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
	command := exec.Command("sh", "-c", o.restoreCommand)
	command.Stdin = bytes.NewReader(state)
	if output, err := command.CombinedOutput(); err != nil {
		return protocol.InputErrorf("--dependency-restore failed: %v: %s", err, bytes.TrimSpace(output))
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
	return protocol.InputErrorf("--dependency-restore did not restore the output of --dependency-dump: %s", firstDifference(string(state), string(found)))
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
	o := r.sandbox.dependency
	if o.dumpCommand == "" || r.err != nil {
		return
	}
	for _, p := range r.processes {
		p.Signal(syscall.SIGSTOP)
		defer p.Signal(syscall.SIGCONT)
	}
	state, err := o.save()
	if err != nil {
		r.err = protocol.InputErrorf("--dependency-dump failed: %v", err)
		return
	}
	if state != r.state.External {
		r.state.External = state
		r.report(&protocol.WriteRecord{By: protocol.WriteRecord_EXTERNAL, Verb: "change", Code: 200})
	}
}
