// Checks that a Job matches the claim it was created for.
//
// The controller uses this after creating a Job and when adopting, supervising or cleaning one up.
// The admission webhook uses it too, so the two always agree.
//
// The built modes compare the Job with one rebuilt from the claim. Envelope mode is for callers
// that cannot rebuild it because the inputs have changed; it checks only the fields that the claim
// determines. All modes check the Pod template against the admission snapshot.
//
// See: docs/lifecycle/objects.md#job.

#ifndef LIFECYCLE_RULES_JOB_CLAIM_H_
#define LIFECYCLE_RULES_JOB_CLAIM_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/rules/admission_snapshot.h"
#include "lifecycle/rules/operation.h"

namespace lifecycle::api {
class ExecutionBinding;
class Job;
class ObjectMeta;
}  // namespace lifecycle::api

namespace lifecycle::rules {

// The plan a schema Apply carries out, from status.plan or the pending observation.
struct PlanIdentity {
  absl::string_view name = "";
  absl::string_view uid = "";
  absl::string_view fingerprint = "";
  absl::string_view content_digest = "";
  absl::string_view epoch = "";
  int64_t controller_state_version = 0;
  absl::string_view ptah_version = "";
};

// The values that a Job must match, from a claim or the record that replaced it. The views and
// pointers are not owned and must outlive the call to Match.
struct ClaimIdentity {
  Family family = Family::kSchema;
  absl::string_view owner_namespace = "";
  absl::string_view owner_name = "";
  absl::string_view owner_uid = "";
  absl::string_view operation_type = "";
  absl::string_view operation_id = "";
  absl::string_view job_name = "";
  absl::string_view recorded_uid = "";  // Empty when none was recorded.
  absl::string_view epoch = "";         // The claim's execution binding epoch.
  // If empty, any well-formed digest matches.
  absl::string_view input_fingerprint = "";
  const api::AdmissionSnapshot* snapshot = nullptr;
  // The claim's start time. If nullopt, it is derived from the Pod template.
  std::optional<int64_t> started_at_ms = std::nullopt;
  const PlanIdentity* plan = nullptr;  // Schema Apply only.
};

// The only value allowed for a Job's ttlSecondsAfterFinished (docs/lifecycle/objects.md#constants).
inline constexpr int32_t kCleanupTtlSeconds = api::Timing().cleanup_ttl_seconds;

enum class MatchMode {
  kBuiltSubmitted,  // The Job in a create request, as the webhook receives it.
  kBuiltStored,
  kEnvelope,
};

struct MatchInputs {
  const ClaimIdentity& claim;
  const api::Job& job;
  MatchMode mode = MatchMode::kEnvelope;
  const api::Job* built = nullptr;                 // The rebuilt Job. Required in the built modes.
  const api::ExecutionBinding* binding = nullptr;  // The current binding; null skips its checks.
};

// The first failed check. `check` is its number in job_claim.cc, or 0 if the claim itself is
// invalid.
struct Mismatch {
  int check = 0;
  std::string why;
  friend bool operator==(const Mismatch&, const Mismatch&) = default;
};

// Returns nullopt if the Job matches the claim, and the first failed check otherwise.
std::optional<Mismatch> Match(const MatchInputs& inputs);

// Returns true if the Job's only owner reference identifies `resource` by API version, kind, name
// and UID, and sets controller and blockOwnerDeletion.
bool OwnedExactly(Family family, const api::ObjectMeta& resource, const api::Job& job);

// Returns true if `job` has the recorded UID or, if none is recorded, if `resource` owns it. A Job
// that has lost its owner can still start a Pod.
bool MayBeClaimedJob(Family family, const api::ObjectMeta& resource, absl::string_view recorded_uid,
                     const api::Job& job);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_JOB_CLAIM_H_
