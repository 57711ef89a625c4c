package stubs

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"stopgap.dev/sandbox/internal/node/postgres"
)

// A dump of PostgreSQL costs several times as much as the statement before it, and most runs repeat the same SQL.
// The result of a commit is therefore predicted if the reference runs had the same state, and the same traffic since
// the server last had no client. The server's clock, its random numbers and what a dump omits, such as a sequence, can
// make that wrong, so a real dump must confirm it.
//
// See: docs/internals/try.md#external-state.

// KnownCommits has the beginning of a run's traffic with PostgreSQL. The keys are those of keyOf.
type KnownCommits struct {
	Requests map[string]bool
	Results  map[string]string // the digest of the dump after a response
}

// predictedName is the file in $STUB_DIR from which a dump takes the parts that it cannot read, such as a locked table.
const predictedName = "predicted"

// ErrMispredicted means that a dump has contradicted KnownCommits. The run's records are invalid.
var ErrMispredicted = errors.New("the same SQL has had another effect than in the reference run; `whole-runs` does not rely on that")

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

// SaveKnownCommits stores the commits of a run without shortcuts, as far as they agree with those of
// RunConfig.Known, if that has any. It returns their digest, or "" if there is none.
func (r *Run) SaveKnownCommits() (digest string, err error) {
	if len(r.observed.Results) == 0 {
		return "", nil
	}
	return r.stubs.saveJSON(r.observed)
}

// WasMispredicted reports whether the run has failed with ErrMispredicted, even if it was over by then.
func (r *Run) WasMispredicted() bool { return r.wasMispredicted }

// keyOf identifies the traffic that may still have an effect, and the state that it has met.
func (r *Run) keyOf() string {
	return fmt.Sprintf("%.16x", sha256.Sum256(append(r.stubs.dependency.traffic.History(), r.stubs.dump...)))
}

func (r *Run) isLearning() bool { return !r.config.MaySkipDumps && !r.hasDeparted }

// beforeRequest is called when the traffic has a request that the server has not got yet.
func (r *Run) beforeRequest() {
	key := r.keyOf()
	if r.isLearning() {
		r.observed.Requests[key], r.lastRequest = true, key
	}
	if r.isUnconfirmed && !r.config.Known.Requests[key] {
		r.RecordChange()
	}
}

// recordCommit records a write if the response has changed the state.
func (r *Run) recordCommit(outcome postgres.Outcome) {
	key := r.keyOf()
	result, isKnown := r.config.Known.Results[key]
	if isKnown && r.config.MaySkipDumps {
		if hasRested, _ := r.hasRested(); !hasRested {
			r.recordChangeBy("", outcome.Command, func() error { return r.predict(result) })
		}
		return
	}
	r.recordChangeBy("", outcome.Command, r.save)
	if !r.isLearning() {
		return
	}
	isOtherProtocol := outcome.Transaction == ""
	earlier, isRepeated := r.observed.Results[key]
	isAmbiguous := isRepeated && earlier != r.stubs.dump
	r.hasDeparted = isOtherProtocol || isAmbiguous || r.config.Known.Results != nil && result != r.stubs.dump
	if r.hasDeparted {
		delete(r.observed.Results, key)
		delete(r.observed.Requests, r.lastRequest) // a dump must precede it
	} else {
		r.observed.Results[key] = r.stubs.dump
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

// saveAfterPrediction is Stubs.Save for a state that is a prediction.
func (r *Run) saveAfterPrediction() error {
	s := r.stubs
	predicted := s.dump
	text, err := s.store.Blob(predicted)
	if err != nil {
		return fmt.Errorf("reading the predicted dump: %w", err)
	}
	file := filepath.Join(s.dependency.directory, predictedName)
	defer os.Remove(file)
	if err := errors.Join(os.WriteFile(file, text, 0o644), os.Chmod(file, 0o644)); err != nil { // whatever the umask is
		return fmt.Errorf("passing on the predicted dump: %w", err)
	}
	if err := s.Save(r.config.State); err != nil {
		return err
	}
	if r.wasMispredicted = r.wasMispredicted || s.dump != predicted; r.wasMispredicted {
		return ErrMispredicted
	}
	r.isUnconfirmed, r.isDumpReal = false, true
	r.noteDump()
	return nil
}
