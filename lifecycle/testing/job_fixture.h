// Test fixture with a claim and a matching Job, for lifecycle/rules/job_claim.h.

#ifndef LIFECYCLE_TESTING_JOB_FIXTURE_H_
#define LIFECYCLE_TESTING_JOB_FIXTURE_H_

#include <optional>
#include <string>

#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/rules/job_claim.h"

namespace lifecycle::rules {

// Owns the values that a ClaimIdentity refers to. Tests change one and match again.
struct JobFixture {
  Family family = Family::kSchema;
  std::string owner_namespace, owner_name, owner_uid;
  std::string type, id, job_name, recorded_uid, epoch, input_fingerprint;
  api::AdmissionSnapshot snapshot;
  std::optional<int64_t> started_at_ms;
  bool has_plan = false;
  std::string plan_name, plan_uid, plan_fingerprint, plan_content, plan_epoch, plan_ptah_version;
  int64_t plan_state_version = 0;
  api::ExecutionBinding binding;
  bool binding_given = true;
  api::Job built;      // Before the create request.
  api::Job submitted;  // As the admission webhook receives it.
  api::Job stored;     // As read back from the API server.

  // Matches `job` against this claim. Returns the mismatch, or nullopt if it matches.
  std::optional<Mismatch> MatchJob(MatchMode mode, const api::Job& job) const;
  // Matches `submitted` or `stored`, depending on `mode`, against this claim.
  std::optional<Mismatch> MatchOwn(MatchMode mode) const;
  const api::Job& JobOf(MatchMode mode) const;
};

// Returns a fixture for a dispatched claim of the given family and operation type.
JobFixture FixtureOf(Family family, const std::string& type);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_TESTING_JOB_FIXTURE_H_
