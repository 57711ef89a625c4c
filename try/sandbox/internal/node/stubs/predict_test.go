package stubs

import (
	"errors"
	"os"
	"testing"

	"stopgap.dev/sandbox/internal/node/postgres"
	"stopgap.dev/sandbox/internal/testing/fake"
)

// commit sends a transaction that leaves the given rows. Its bytes are all the traffic that a fixture has.
func (f *fixture) commit(transaction, rows string) {
	f.stubs.dependency.traffic.NewConnection().Request([]byte(transaction))
	f.beforeRequest()
	f.writeRows(rows)
	f.recordCommit(postgres.Outcome{Transaction: transaction})
}

// commitAlone is like commit, but closes its connection.
func (f *fixture) commitAlone(transaction, rows string) {
	connection := f.stubs.dependency.traffic.NewConnection()
	defer connection.Close()
	connection.Request([]byte(transaction))
	f.beforeRequest()
	f.writeRows(rows)
	f.recordCommit(postgres.Outcome{Transaction: transaction})
}

// nextRun begins a run without rows, which knows the commits of the last one.
func (f *fixture) nextRun(maySkipDumps bool) (failure *error) {
	digest, err := f.SaveKnownCommits()
	fake.Check(f.t, err)
	config := f.config
	config.Known, err = LoadKnownCommits(f.store, digest)
	fake.Check(f.t, err)
	failure = new(error)
	config.MaySkipDumps, config.Fail = maySkipDumps, func(err error) { *failure = err }

	f.writeRows("")
	fake.Check(f.t, f.stubs.Save(f.state))
	f.stubs.dependency.traffic = postgres.Traffic{}
	f.Run = f.stubs.NewRun(config)
	f.Attach(f)
	f.records = 0
	fake.Check(f.t, os.WriteFile("dumps", nil, 0o644))
	return failure
}

// newLearningFixture has seen that "add a" and then "add b" lead to the rows "a" and "ab".
func newLearningFixture(t *testing.T) *fixture {
	f := newFixture(t, `dependency_dump: "printf . >>dumps; cat rows"`)
	f.nextRun(false)
	f.commit("add a", "a")
	f.commit("add b", "ab")
	return f
}

func (f *fixture) expectDumps(want int) {
	f.t.Helper()
	if marks, err := os.ReadFile("dumps"); err != nil || len(marks) != want {
		f.t.Errorf("dumps: got %d (error %v), want %d", len(marks), err, want)
	}
}

func TestOneDumpConfirmsSeveralKnownCommits(t *testing.T) {
	f := newLearningFixture(t)
	failure := f.nextRun(true)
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

func TestNothingIsPredictedAfterOtherTraffic(t *testing.T) {
	f := newLearningFixture(t)
	f.nextRun(true)
	f.commit("select the tenant b", "")
	f.commit("add a", "a of tenant b")
	f.expectExternal("a of tenant b")
}

func TestPredictionResumesOnceAllConnectionsHaveEnded(t *testing.T) {
	f := newLearningFixture(t)
	failure := f.nextRun(true)
	f.commitAlone("select the tenant b", "")
	f.expectDumps(1)
	f.commit("add a", "a")
	f.commit("add b", "ab")
	f.expectExternal("ab")
	f.expectDumps(1)
	fake.Check(t, *failure)
}

func TestNothingIsPredictedWhileAnUnknownConnectionIsOpen(t *testing.T) {
	f := newLearningFixture(t)
	f.nextRun(true)
	f.commit("lock the table", "")
	f.commitAlone("look", "")
	f.commit("add a", "a after the lock")
	f.expectExternal("a after the lock")
}

func TestACommitWithTwoResultsIsNotPredicted(t *testing.T) {
	f := newFixture(t, `dependency_dump: "printf . >>dumps; cat rows"`)
	for _, maySkipDumps := range []bool{false, true} {
		failure := f.nextRun(maySkipDumps)
		for _, number := range []string{"1", "2"} {
			f.commitAlone("add the next number", number)
			f.expectExternal(number)
			f.commitAlone("clear", "")
		}
		fake.Check(t, *failure)
	}
}

func TestTheKnownCommitsEndWhereTwoRunsDiffer(t *testing.T) {
	f := newLearningFixture(t)
	f.nextRun(false)
	f.commit("add a", "a")
	f.commit("add b", "ab at noon")

	failure := f.nextRun(true)
	f.commit("add a", "a")
	f.expectDumps(0)
	f.commit("add b", "ab at night")
	f.expectExternal("ab at night")
	fake.Check(t, *failure)
}

func TestAWrongPredictionFailsTheRun(t *testing.T) {
	for name, next := range map[string]func(*fixture){
		"before a write to the cluster": func(f *fixture) { f.RecordExternal() },
		"before a jump":                 func(f *fixture) { f.Poll(false) },
		"before a restart":              func(f *fixture) { f.RecordChange() },
		"before a request hides it":     func(f *fixture) { f.commit("repair", "a") },
	} {
		t.Run(name, func(t *testing.T) {
			f := newLearningFixture(t)
			failure := f.nextRun(true)
			f.commit("add a", "something else")
			next(f)
			if !errors.Is(*failure, ErrMispredicted) || !f.WasMispredicted() {
				t.Errorf("failure: got %v, want %v", *failure, ErrMispredicted)
			}
		})
	}
}
