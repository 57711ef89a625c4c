// Decision functions for acquiring, renewing and releasing the Lease that locks a database realm.
//
// The database does not fence Lease holders, so expiry must be conservative. It is measured on the
// local monotonic clock, from when this process first saw the other holder's current record. Remote
// timestamps are never compared with a local clock, and a restarted process waits the full duration
// again.
//
// See: take-the-realm, release-the-realm, docs/lifecycle/objects.md#lease.

#ifndef LIFECYCLE_RULES_LEASE_RULE_H_
#define LIFECYCLE_RULES_LEASE_RULE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/memory.h"

namespace lifecycle::rules {

// Bounds on the Lease duration. A migration with the longest Apply window (24 h) needs 24 h 2 min
// (docs/lifecycle/overview.md#the-longest-lease-is-24-hours-and-two-minutes).
inline constexpr int64_t kLeaseDurationMinSeconds = 5;
inline constexpr int64_t kLeaseDurationMaxSeconds = 24 * 3600 + 120;
// Maximum attempts to acquire or release a Lease when writes conflict.
inline constexpr int kLeaseAttempts = 5;

// Acquire -----------------------------------------------------------------------------------------

// The parts of a stored Lease that the decision needs.
struct StoredLease {
  absl::string_view holder = "";  // Empty: released, or never held.
  absl::string_view epoch = "";   // The annotation, as stored.
  bool timing_valid = true;       // A positive duration, and a timestamp.
};

struct LeaseRequest {
  absl::string_view coordination_digest = "";
  absl::string_view coordination_namespace = "";
  absl::string_view holder = "";
  int64_t duration_ms = 0;
  absl::string_view expected_epoch = "";  // May be empty.
};

// Returns InvalidArgument if a field is malformed or the duration is out of bounds.
absl::Status ValidateLeaseRequest(const LeaseRequest& request);

enum class LeaseStep {
  kCreate,     // Create the Lease with a random epoch and zero transitions.
  kTake,       // Become the holder, set a new random epoch and increment transitions.
  kRenew,      // Update the renew time and duration, and keep the epoch.
  kContended,  // Nothing is written; wait `wait_ms`.
  kMalformed,  // Nothing is written: fail closed with an error.
};

struct LeaseDecision {
  LeaseStep step = LeaseStep::kMalformed;
  bool continuity_lost = false;  // After this step, the epoch will differ from the expected one.
  int64_t wait_ms = 0;
  friend bool operator==(const LeaseDecision&, const LeaseDecision&) = default;
};

// Returns the step for one acquisition attempt. `stored` is nullopt if the Lease does not exist.
// `observed_remaining_ms` comes from ObserveForeign and is used only if the Lease has another
// holder.
LeaseDecision DecideAcquire(const std::optional<StoredLease>& stored, const LeaseRequest& request,
                            int64_t observed_remaining_ms);

// The result of a Lease write. kLostRace covers AlreadyExists, Conflict and NotFound.
enum class LeaseWrite { kOk, kLostRace, kOtherError };
enum class AttemptResult { kDone, kReadAgain, kConcurrentUpdate, kError };

// Decides whether to retry an acquire or release after its write. `attempt` counts from 1. A lost
// race gives kReadAgain, or kConcurrentUpdate once kLeaseAttempts are used up.
AttemptResult AfterLeaseWrite(LeaseWrite write, int attempt);

// Handling the acquisition result -----------------------------------------------------------------

enum class LeasePass { kProceeds, kEndsRequeueNow, kEndsRequeueLater };

struct LeaseUseFacts {
  bool contended = false;
  bool epoch_equal = false;  // The acquired epoch equals the one in status.
  bool continuity_lost = false;
  bool recorded_empty = false;  // The claim has no Lease epoch yet.
  bool may_have_dispatched = false;
  // The claim serves a proof whose pending observation has a different, non-empty epoch.
  bool proof_epoch_differs = false;
};

struct LeaseUse {
  bool write_epoch = false;   // Store the Lease's epoch in the claim and in any proof it serves.
  bool latch = false;         // Set leaseContinuityLost, which invalidates the claim's result.
  bool demote_proof = false;  // Set the proof's outcome to OutcomeUnknown and clear planRequired.
  LeasePass pass = LeasePass::kEndsRequeueLater;
  friend bool operator==(const LeaseUse&, const LeaseUse&) = default;
};

// Returns the status updates for a claim after an acquisition attempt, and whether the pass
// continues.
LeaseUse UseOfLease(const LeaseUseFacts& facts);

// The acquisition result for a proof that has no active claim (renew-for-the-proof).
struct ProofLeaseFacts {
  bool contended = false;
  bool epoch_equal = false;
  bool continuity_lost = false;
};
// Like UseOfLease. A changed epoch or lost continuity makes the proof's outcome unknown.
LeaseUse UseOfProofLease(const ProofLeaseFacts& facts);

// Expiry of another holder's Lease ----------------------------------------------------------------

struct ForeignExpiry {
  int64_t remaining_ms = 0;
  // The observation to pass to the next call, or nullopt to drop it.
  std::optional<api::LeaseObservation> memory = std::nullopt;
  friend bool operator==(const ForeignExpiry&, const ForeignExpiry&) = default;
};

// Returns the time until another holder's Lease expires. `stored` is the record just read
// (first_seen_ms is ignored), or nullopt if the Lease is absent, free or ours. `memory` is the
// previous observation. `now_ms` is this process's monotonic clock.
ForeignExpiry ObserveForeign(const std::optional<api::LeaseObservation>& stored,
                             const std::optional<api::LeaseObservation>& memory, int64_t now_ms);

// Release -----------------------------------------------------------------------------------------

struct ReleaseFacts {
  bool request_has_epoch = false;
  bool stored = false;
  bool holder_equal = false;
  bool epoch_equal = false;
};

enum class ReleaseStep {
  kError,
  kNothingToDo,  // Already released, or acquired again since. Counts as success.
  kEmptyHolder,  // Clear the holder, advance the renew time and keep the epoch.
};

// Releases only if both holder and epoch match. Returns kError if the request has no epoch.
ReleaseStep DecideRelease(const ReleaseFacts& facts);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_LEASE_RULE_H_
