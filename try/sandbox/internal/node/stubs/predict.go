package stubs

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"

	"stopgap.dev/sandbox/internal/node/postgres"
)

// A dump of PostgreSQL costs several times as much as the statement before it, and most runs send the same
// statements to the same state. The run without shortcuts therefore lists the result of each commit, and later runs
// take it from that list. Such a prediction is never trusted: a real dump must confirm it before the controller does
// anything that the list lacks, before its next write to the cluster, and before the clock jumps.

// KnownCommits has what one run has observed of PostgreSQL. The keys are those of keyOf.
type KnownCommits struct {
	Requests map[string]bool   // the beginnings of all transactions
	Results  map[string]string // the digest of the dump after a response
}

// ErrMispredicted means that a dump has contradicted KnownCommits, as after an INSERT of the current time.
// The run's records are invalid.
var ErrMispredicted = errors.New("the same SQL has had another effect than in the reference run")

// LoadKnownCommits reads the result of Run.SaveKnownCommits. It returns no commits for "".
func LoadKnownCommits(store Store, digest string) (known KnownCommits, err error) {
	if digest == "" {
		return known, nil
	}
	text, err := store.Blob(digest)
	if err == nil {
		err = json.Unmarshal(text, &known)
	}
	if err != nil {
		return known, fmt.Errorf("reading the known commits: %w", err)
	}
	return known, nil
}

// SaveKnownCommits stores what the run has observed, and returns its digest. That is "" if the run has had no
// commit, or has taken shortcuts.
func (r *Run) SaveKnownCommits() (digest string, err error) {
	if len(r.observed.Results) == 0 {
		return "", nil
	}
	return r.stubs.saveJSON(r.observed)
}

// WasMispredicted reports whether the run has failed with ErrMispredicted, even if it was over by then.
func (r *Run) WasMispredicted() bool { return r.wasMispredicted }

// keyOf identifies some traffic, together with the state that it meets.
func (r *Run) keyOf(traffic ...any) string {
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q %q", r.stubs.dump, traffic)))
}

// beforeRequest takes postgres.Connection.Transaction, before the server gets its last request.
func (r *Run) beforeRequest(transaction string) {
	if transaction == "" {
		return
	}
	key := r.keyOf(transaction)
	if !r.config.MaySkipDumps {
		r.observed.Requests[key] = true
	}
	if r.isUnconfirmed && !r.config.Known.Requests[key] {
		r.RecordChange()
	}
}

// recordCommit records a write if the response has changed the state.
func (r *Run) recordCommit(outcome postgres.Outcome) {
	key := r.keyOf(outcome.Transaction, outcome.Command, outcome.Errors)
	result, isKnown := r.config.Known.Results[key]
	if !isKnown {
		r.recordChangeBy(outcome.Command, r.save)
		if !r.config.MaySkipDumps && outcome.Transaction != "" {
			r.observed.Results[key] = r.stubs.dump
		}
		return
	}
	if hasRested, _ := r.hasRested(); !hasRested {
		r.recordChangeBy(outcome.Command, func() error { return r.predict(result) })
	}
}

// predict is like save, but takes the digest of the dump.
func (r *Run) predict(dump string) error {
	r.stubs.dump = dump
	r.isUnconfirmed, r.isDumpReal = true, false
	r.stubs.dependency.journal.forget()
	r.noteDump()
	return r.stubs.saveFiles(r.config.State)
}
