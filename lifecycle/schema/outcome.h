// Records the outcome of a PtahSchema Apply in status.pendingObservation, which starts the proof.
//
// One status patch replaces the claim with the record, so exactly one of them exists after any
// crash. The Lease is not released; the record takes it over.
//
// See: account-for-a-schema-run, leave-a-schema-run-to-its-proof, job-cleanup-set, apply-succeeded,
// apply-unknown, claim-or-record, result-ends-its-claim, realm-held-through-the-proof,
// docs/lifecycle/objects.md#pending-observation.

#ifndef LIFECYCLE_SCHEMA_OUTCOME_H_
#define LIFECYCLE_SCHEMA_OUTCOME_H_

#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Sets the Job's cleanup TTL, records ApplySucceeded and ends the pass (account-for-a-schema-run).
// The caller must have read a successful result for the claim's database from the Job's only Pod.
PassResult RecordApplied(Pass& pass, api::Stored<api::Job>& job,
                         const dispatch::PodEvidence& evidence);

// Information about an Apply with an unknown outcome.
struct Uncertain {
  // The Job, if it matched the claim and may get a cleanup TTL. Otherwise null.
  const api::Stored<api::Job>* job = nullptr;
  // Pod evidence already collected in this pass. If null, RecordUnknownOutcome collects it.
  const dispatch::PodEvidence* evidence = nullptr;
  absl::string_view why;  // The condition message.
};

// Collects Pod evidence for the claim's recorded Job UID, falling back to `job`, which may be null.
// Returns nullopt if neither supplies a UID. Fails if the Pods cannot be listed.
absl::StatusOr<std::optional<dispatch::PodEvidence>> ApplyEvidence(
    Pass& pass, const api::Stored<api::Job>* job);

// Records OutcomeUnknown and ends the pass (leave-a-schema-run-to-its-proof). `also` adds edits to
// the same patch (record-the-run-and-rotate). Returns an error and keeps the claim if listing Pods,
// setting the TTL or building the record fails.
PassResult RecordUnknownOutcome(
    Pass& pass, const Uncertain& uncertain, StatusEdit also = [](api::PtahSchemaStatus&) {});

// Inputs to PendingObservationFor.
struct OutcomeFacts {
  bool succeeded = false;                           // ApplySucceeded; false is OutcomeUnknown.
  bool executor_end_proven = false;                 // Exactly one Pod terminated or was refused.
  const api::Job* job = nullptr;                    // May be null.
  const dispatch::PodEvidence* evidence = nullptr;  // Null when no Pod can be attributed.
};
// Builds the pending observation for the Apply claim in `status`. Returns FailedPrecondition if the
// claim is incomplete or disagrees with the plan, or the Pod evidence is inconsistent.
absl::StatusOr<api::PendingObservation> PendingObservationFor(const api::PtahSchemaStatus& status,
                                                              const OutcomeFacts& facts);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_OUTCOME_H_
