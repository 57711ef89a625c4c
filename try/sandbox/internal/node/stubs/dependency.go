package stubs

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/host/process"
	"stopgap.dev/sandbox/internal/node/postgres"
	"stopgap.dev/sandbox/internal/protocol"
)

// dependency manages state outside the cluster, such as a database, through the commands of
// dependency, dependency-dump and dependency-restore. Each may be empty.
type dependency struct {
	server
	store          Store
	dumpCommand    string
	restoreCommand string
	directory      string // its $STUB_DIR
	isDumping      bool

	// Since the last start.
	journal          *journalWatch // nil if it has none
	traffic          postgres.Traffic
	initialPasswords int // the value of traffic.Unknown before any request
}

// title names the dependency within a sentence.
func (d *dependency) title() string {
	if d.setting == postgresTitle {
		return postgresTitle
	}
	return "the dependency"
}

// checkListening fails if the server has died below its command, as in `server & sleep infinity`. Call it during a run.
func (d *dependency) checkListening() error {
	if len(d.addresses) == 0 {
		return nil
	}
	isOwn := func(address netip.AddrPort) bool { return slices.Contains(d.addresses, address) }
	if !slices.ContainsFunc(process.ListeningAddresses(), isOwn) {
		return protocol.InputErrorf("%s no longer listens at %v: %s", d.setting, d.addresses[0], d.lastOutput())
	}
	return nil
}

// dumpFailure prefers the exit of the server, which is the cause.
func (d *dependency) dumpFailure(err error) error {
	if d.setting == postgresTitle {
		err = protocol.InputErrorf("cannot read the state of %s: %v; its output: %s", d.setting, err, d.lastOutput())
	} else {
		err = protocol.InputErrorf("dependency-dump failed: %v", err)
	}
	return cmp.Or(d.checkAlive(), err)
}

// start launches the dependency, and waits until it is idle and can be dumped. It returns the digest of
// the dump.
func (d *dependency) start() (digest string, err error) {
	d.journal.close()
	d.journal, d.traffic = nil, postgres.Traffic{}
	err = d.server.start(func() (err error) {
		if digest, err = d.save(); err != nil {
			return d.dumpFailure(err)
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	d.initialPasswords = d.traffic.Unknown
	d.journal, err = watchJournal(filepath.Join(d.directory, journalName))
	return digest, err
}

// mustRun returns the standard output of a command that must succeed.
func (d *dependency) mustRun(command string, stdin []byte) ([]byte, error) {
	stderr := &process.Tail{}
	output, code, err := d.shell.RunShell(command, lockstep.Program{Environment: d.environment, Stdin: stdin, Stderr: stderr})
	if err == nil && code != 0 {
		err = fmt.Errorf("exit status %d: %s", code, stderr.LastLine())
	}
	return output, err
}

// save stores a dump and returns its digest, or "" if there is no dump command.
func (d *dependency) save() (string, error) {
	if d.dumpCommand == "" {
		return "", nil
	}
	d.journal.forget()
	d.isDumping = true
	defer func() { d.isDumping = false }()
	dump, err := d.mustRun(d.dumpCommand, nil)
	if err != nil {
		return "", err
	}
	if d.restoreCommand == "" {
		dump = d.traffic.WithoutSalts(dump)
	}
	return d.store.SaveBlob(dump)
}

// load starts the dependency, and restores the dump with the given digest, if that is not empty.
func (d *dependency) load(digest string) (err error) {
	var current string
	if d.command != "" { // without one, the state is whatever the previous run has left
		if current, err = d.start(); err != nil {
			return err
		}
	}
	if d.journal != nil && current != digest {
		d.journal.wasWritten = true
	}
	canRestore := d.restoreCommand != "" && digest != ""
	if !canRestore || current == digest {
		return nil
	}
	dump, err := d.store.Blob(digest)
	if err != nil {
		return fmt.Errorf("reading the dump to restore: %w", err)
	}
	if _, err := d.mustRun(d.restoreCommand, dump); err != nil {
		return protocol.InputErrorf("dependency-restore failed: %v", err)
	}
	return d.verifyRestored(digest, dump)
}

// verifyRestored checks the restored state. An incomplete restore would look like a controller bug.
func (d *dependency) verifyRestored(digest string, expected []byte) error {
	current, err := d.save()
	if err != nil {
		return fmt.Errorf("dumping the restored dependency: %w", err)
	}
	if current == digest {
		return nil
	}
	found, err := d.store.Blob(current)
	if err != nil {
		return fmt.Errorf("reading the dump of the restored dependency: %w", err)
	}
	return protocol.InputErrorf("dependency-restore did not restore the output of dependency-dump: %s",
		firstDifferentLine(string(expected), string(found)))
}

func firstDifferentLine(expected, found string) string {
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
