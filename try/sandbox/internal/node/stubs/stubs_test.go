package stubs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/kubelet"
	"stopgap.dev/sandbox/internal/observe/convergence"
	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/testing/fake"
)

// fixture runs stubs in real time. It implements Journal and Session.
type fixture struct {
	Session // the methods that only the application stub needs
	*Run
	t       *testing.T
	store   *fake.Store
	state   *protocol.Snapshot
	changes []convergence.Change
	records int

	hasNewObject bool
}

func (f *fixture) Note(string, ...[]byte)         {}
func (f *fixture) AddChange(c convergence.Change) { f.changes = append(f.changes, c) }
func (f *fixture) Count() uint32                  { return 0 }
func (f *fixture) HasChanges() bool               { return len(f.changes) > 0 }

func (f *fixture) Matches(map[string]*unstructured.Unstructured) bool { return !f.hasNewObject }

// newFixture opens the stubs of a campaign in the text format, in an empty working directory.
func newFixture(t *testing.T, settings string) *fixture {
	t.Chdir(t.TempDir())
	t.Setenv("HOME", t.TempDir())
	campaign := &protocol.Campaign{}
	fake.Check(t, prototext.Unmarshal([]byte(settings), campaign))
	world := lockstep.Real()
	fake.Check(t, world.Reset(time.Time{}, 0))
	t.Cleanup(world.Close)
	f := &fixture{t: t, store: fake.NewStore(), state: &protocol.Snapshot{}}
	shell := kubelet.New(kubelet.Config{World: world, Seed: func() uint64 { return 0 }, Dir: t.TempDir()})
	s, err := Open(campaign, Config{World: world, Shell: shell, Store: f.store, Dir: t.TempDir()})
	fake.Check(t, err)
	f.Run = s.NewRun(RunConfig{
		State:   f.state,
		Journal: f,
		Exclude: func(time.Time) {},
		Fail:    func(err error) { t.Error(err) },
		Record: func(*protocol.WriteRecord) {
			f.records++
			f.changes = nil
		},
	})
	f.Attach(f)
	return f
}

func (f *fixture) expectExternal(want string) {
	f.t.Helper()
	if got, err := External(f.store, f.state); err != nil || strings.TrimSpace(got) != want {
		f.t.Errorf("external state: got %q (error %v), want %q", got, err, want)
	}
}

func (f *fixture) writeRows(text string) { fake.Check(f.t, os.WriteFile("rows", []byte(text), 0o644)) }

func TestACommandIsAChangeThatIncludesItsEffectOnTheFiles(t *testing.T) {
	f := newFixture(t, `exec_stub: 'cat >$STUB_DIR/input; echo "$EXEC"; exit 4'`)
	result := f.Exec("shop/db-0", "main", []string{"psql", "-q"}, []byte("one\ntwo\n"))
	if result.ExitCode != 4 {
		t.Errorf("exit code: got %d, want 4", result.ExitCode)
	}
	const want = `{"command":["psql","-q"],"container":"main","pod":"shop/db-0"}` + "\n"
	if got := string(result.Stdout); got != want {
		t.Errorf("output: got %q, want %q", got, want)
	}
	f.expectExternal(`{"exec/input":["one","two"]}`)
	f.RecordExternal()
	if len(f.state.Execs) != 1 {
		t.Errorf("recorded commands: got %v, want one", f.state.Execs)
	}
	if len(f.changes) != 2 || f.changes[0].Path != "exec:psql -q" {
		t.Errorf("changes: got %+v, want two, the first at exec:psql -q", f.changes)
	}
	if f.records != 0 {
		t.Errorf("records: got %d, want 0", f.records)
	}
}

func TestLoadRestoresExactlyTheSavedFiles(t *testing.T) {
	f := newFixture(t, `exec_stub: "true"`)
	s := f.stubs
	shell := func(script string) {
		_, err := s.dependency.mustRun("cd $STUB_DIR/../exec && "+script, nil)
		fake.Check(t, err)
	}
	shell(`mkdir d empty && echo '{"a": 1}' >d/json && printf '\0' >binary && chmod 700 binary && ln -s d/json link`)
	fake.Check(t, s.Save(f.state))
	f.expectExternal(`{"exec/binary":` +
		`"binary sha256:6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d",` +
		`"exec/d/json":{"a":1},"exec/empty":"","exec/link":"d/json"}`)
	saved := s.files
	shell("rm -r d; touch new ../dependency/unsaved; chmod 600 binary")
	if !s.haveFilesChanged() {
		t.Error("haveFilesChanged after a change: got false, want true")
	}
	fake.Check(t, s.Load(f.state))
	if found, err := s.directories.read(); err != nil || !found.equal(saved) {
		t.Errorf("files after Load: got %v (error %v), want %v", found, err, saved)
	}
	if _, err := os.Stat(filepath.Join(s.directories.root, "dependency/unsaved")); err == nil {
		t.Error("dependency/unsaved after Load: got a file, want none")
	}
}

func TestADumpIsRecordedWhenItChangesAndIsRestored(t *testing.T) {
	f := newFixture(t, `dependency_dump: "cat rows" dependency_restore: "cat >rows"`)
	f.writeRows("a")
	if first, second := f.Poll(false), f.Poll(true); !first || second {
		t.Errorf("two polls after one change: got %t and %t, want true and false", first, second)
	}
	if f.records != 1 {
		t.Errorf("records: got %d, want 1", f.records)
	}
	f.expectExternal("a")
	f.writeRows("b")
	fake.Check(t, f.stubs.Load(f.state))
	if f.Poll(true) {
		t.Error("Poll after Load: got a change, want none")
	}
}

func TestAFailingOrIncompleteRestoreIsAnInputError(t *testing.T) {
	for restore, want := range map[string]string{
		"head -n 1 >rows":       `did not restore the output of dependency-dump: line 2 is "" and not "b"`,
		"echo full >&2; exit 1": "dependency-restore failed: exit status 1: full",
	} {
		f := newFixture(t, `dependency_dump: "cat rows" dependency_restore: "`+restore+`"`)
		f.writeRows("a\nb\n")
		fake.Check(t, f.stubs.Save(f.state))
		fake.CheckInputError(t, f.stubs.Load(f.state), want)
	}
}

func TestDumpsOfARestingDependencyAreSkippedOnlyIfPermitted(t *testing.T) {
	for _, maySkip := range []bool{false, true} {
		f := newFixture(t, `dependency_dump: "cat rows"`)
		f.config.MaySkipDumps = maySkip
		f.stubs.dependency.process = &lockstep.Process{} // it has no turns
		f.writeRows("a")
		if got := f.Poll(false); got == maySkip {
			t.Errorf("Poll with MaySkipDumps=%t: got %t, want %t", maySkip, got, !maySkip)
		}
		if f.Observe() {
			t.Errorf("Observe with MaySkipDumps=%t: got true, want false", maySkip)
		}
		if got := f.NeedsAllDumps(); got == maySkip {
			t.Errorf("NeedsAllDumps with MaySkipDumps=%t: got %t, want %t", maySkip, got, !maySkip)
		}
		f.Poll(true)
		f.expectExternal("a")
	}
}

func TestAnObjectThatARunningDependencyWritesIsRecorded(t *testing.T) {
	f := newFixture(t, `dependency: "exec sleep infinity"`)
	fake.Check(t, f.stubs.Load(f.state))
	if f.Supervise() {
		t.Error("Supervise without a change: got true, want false")
	}
	f.hasNewObject = true
	if got := f.Supervise(); !got || f.records != 1 {
		t.Errorf("Supervise with a new object: got %t and %d records, want true and 1", got, f.records)
	}
}

func TestADependencyThatExitsIsAnInputError(t *testing.T) {
	f := newFixture(t, `dependency: "echo no licence; exit 7" dependency_dump: "false"`)
	fake.CheckInputError(t, f.stubs.Load(f.state), "dependency exited with code 7: no licence")
}

func TestOnlyAnAcceptedCallIsAChangeAndNeedsFilesToBeCompared(t *testing.T) {
	f := newFixture(t, "")
	f.Called(&protocol.WriteRecord{Verb: "POST", Kind: "Service", Code: 409}, "/a")
	if f.HasChanges() {
		t.Errorf("changes after a rejected call: got %+v, want none", f.changes)
	}
	if f.AppHasNoFiles() {
		t.Error("AppHasNoFiles after a rejected call: got true, want false")
	}
	f.Called(&protocol.WriteRecord{Verb: "POST", Kind: "Service", Code: 201}, "/a?b")
	if !f.HasChanges() {
		t.Fatal("changes after an accepted call: got none, want at least one")
	}
	if got, want := f.state.Execs[0].Command, "POST /a?b"; got != want {
		t.Errorf("recorded call: got %q, want %q", got, want)
	}
	if !f.AppHasNoFiles() {
		t.Error("AppHasNoFiles after an accepted call: got false, want true")
	}
}
