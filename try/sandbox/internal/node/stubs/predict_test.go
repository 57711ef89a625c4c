package stubs

import (
	"errors"
	"os"
	"testing"

	"stopgap.dev/sandbox/internal/node/postgres"
	"stopgap.dev/sandbox/internal/testing/fake"
)

// commit sends a transaction that leaves the given rows.
func (f *fixture) commit(transaction, rows string) {
	f.beforeRequest(transaction)
	f.writeRows(rows)
	f.recordCommit(postgres.Outcome{Transaction: transaction})
}

// newPredictingFixture knows that "add a" and "add b" lead from no rows to "a" and "ab". It returns a fixture
// without rows, and the place for the run's failure.
func newPredictingFixture(t *testing.T) (f *fixture, failure *error) {
	f = newFixture(t, `dependency_dump: "printf . >>dumps; cat rows"`)
	f.commit("clear", "")
	f.commit("add a", "a")
	f.commit("add b", "ab")
	f.commit("clear", "")
	digest, err := f.SaveKnownCommits()
	fake.Check(t, err)

	config := f.config
	config.Known, err = LoadKnownCommits(f.store, digest)
	fake.Check(t, err)
	failure = new(error)
	config.MaySkipDumps, config.Fail = true, func(err error) { *failure = err }
	f.Run = f.stubs.NewRun(config)
	f.Attach(f)
	f.records = 0
	fake.Check(t, os.WriteFile("dumps", nil, 0o644))
	return f, failure
}

func (f *fixture) expectDumps(want int) {
	f.t.Helper()
	if marks, err := os.ReadFile("dumps"); err != nil || len(marks) != want {
		f.t.Errorf("dumps: got %d (error %v), want %d", len(marks), err, want)
	}
}

func TestOneDumpConfirmsSeveralKnownCommits(t *testing.T) {
	f, failure := newPredictingFixture(t)
	f.commit("add a", "a")
	f.expectExternal("a")
	f.commit("add b", "ab")
	f.expectExternal("ab")
	f.expectDumps(0)

	f.RecordExternal()
	f.expectDumps(1)
	if *failure != nil || f.records != 2 {
		t.Errorf("got the failure %v and %d records, want no failure and 2 records", *failure, f.records)
	}
}

func TestAnUnknownCommitIsDumped(t *testing.T) {
	f, _ := newPredictingFixture(t)
	f.commit("add b", "b") // it is known only after "add a"
	f.expectExternal("b")
}

func TestAWrongPredictionFailsTheRun(t *testing.T) {
	for name, next := range map[string]func(*fixture){
		"before a write to the cluster": func(f *fixture) { f.RecordExternal() },
		"before a jump":                 func(f *fixture) { f.Poll(false) },
		"before a request hides it":     func(f *fixture) { f.commit("repair", "a") },
	} {
		t.Run(name, func(t *testing.T) {
			f, failure := newPredictingFixture(t)
			f.commit("add a", "something else")
			next(f)
			if !errors.Is(*failure, ErrMispredicted) || !f.WasMispredicted() {
				t.Errorf("failure: got %v, want %v", *failure, ErrMispredicted)
			}
		})
	}
}
