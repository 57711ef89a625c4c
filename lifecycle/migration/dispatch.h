// MigrationDispatch implements the PtahMigration-specific steps of Job dispatch. The overridden
// methods are documented in lifecycle/dispatch/driver.h and lifecycle/dispatch/claim_holder.h.
//
// See: authorize-the-claim, take-the-snapshot, spend-the-approval, set-the-apply-deadlines,
// lifecycle/rules/dispatch_failure.h, lifecycle/rules/approval_selection.h.

#ifndef LIFECYCLE_MIGRATION_DISPATCH_H_
#define LIFECYCLE_MIGRATION_DISPATCH_H_

#include <optional>

#include "lifecycle/dispatch/driver.h"
#include "lifecycle/migration/pass.h"
#include "lifecycle/migration/plan.h"

namespace lifecycle::migration {

class MigrationDispatch final : public dispatch::FamilyDispatch {
 public:
  explicit MigrationDispatch(Pass& pass) : pass_(pass) {}

  // ClaimHolder.
  rules::Family family() const override { return rules::Family::kMigration; }
  const api::ObjectMeta& metadata() const override { return pass_.metadata(); }
  const api::ActiveOperation& claim() const override { return pass_.claim(); }
  const api::ExecutionBinding& binding() const override { return pass_.binding(); }
  absl::Status WriteClaim(dispatch::ClaimEdit edit, api::Site site) override {
    return pass_.WriteClaim(edit, site);
  }
  absl::Status ShowLeaseWait(bool waiting) override { return pass_.ShowLeaseWait(waiting); }

  // FamilyDispatch.
  dispatch::StepResult Authorize() override;
  dispatch::StepResult Build(api::Job& job) override;
  absl::StatusOr<api::AdmissionSnapshot> ResolveSnapshot(const api::Job& job) override;
  api::PassResult Refuse(rules::JobRefusal refusal, const absl::Status& why) override;
  dispatch::StepResult Consume() override;
  absl::Status ShowRejection(const absl::Status& refusal) override;
  api::PassResult Unaccounted(const api::Stored<api::Job>* job, absl::string_view why) override;
  api::PassResult RetryReadOnly(const api::Stored<api::Job>* job, absl::string_view why) override;

 private:
  dispatch::StepResult AuthorizeInputs();
  dispatch::StepResult AuthorizePlan();
  dispatch::StepResult AuthorizeApproval();
  dispatch::StepResult WaitForPods();

  Pass& pass_;
  std::optional<StoredPlan> plan_;  // Set by Authorize for an Apply.
};

// Rebuilds the claim's Job for comparison with the stored one (hold-the-job-to-its-claim). Returns
// FailedPrecondition if it cannot be built, for example because the plan was deleted or replaced.
// Propagates API errors.
absl::StatusOr<api::Job> RebuildJob(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_DISPATCH_H_
