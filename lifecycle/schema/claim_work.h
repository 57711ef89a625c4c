// ClaimWork implements the PtahSchema-specific steps of Job dispatch. The overridden methods are
// documented in lifecycle/dispatch/driver.h and lifecycle/dispatch/claim_holder.h.
//
// See: authorize-the-claim, stage-the-plan, build-the-job, spend-the-approval,
// lifecycle/rules/dispatch_failure.h, lifecycle/rules/approval_selection.h.

#ifndef LIFECYCLE_SCHEMA_CLAIM_WORK_H_
#define LIFECYCLE_SCHEMA_CLAIM_WORK_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/dispatch/driver.h"
#include "lifecycle/schema/pass.h"
#include "lifecycle/schema/plan_object.h"

namespace lifecycle::schema {

class ClaimWork final : public dispatch::FamilyDispatch {
 public:
  // `pass` must have a claim and outlive this object.
  explicit ClaimWork(Pass& pass) : pass_(pass) {}

  rules::Family family() const override { return rules::Family::kSchema; }
  const api::ObjectMeta& metadata() const override { return pass_.metadata(); }
  const api::ActiveOperation& claim() const override { return *pass_.claim(); }
  const api::ExecutionBinding& binding() const override {
    return pass_.status().execution_binding();
  }
  const api::PlanRecord* plan_record() const override {
    return operation().mutating ? pass_.plan() : nullptr;
  }
  const api::PendingObservation* proof() const override { return pass_.proof(); }

  absl::Status WriteClaim(dispatch::ClaimEdit edit, api::Site site = api::Site::Here()) override;
  absl::Status WriteLeaseEpoch(const std::string& epoch, const rules::LeaseUse& use,
                               api::Site site = api::Site::Here()) override;
  absl::Status ShowLeaseWait(bool waiting) override;

  dispatch::StepResult Authorize() override;
  dispatch::StepResult Stage() override;
  dispatch::StepResult Build(api::Job& job) override;
  absl::StatusOr<api::AdmissionSnapshot> ResolveSnapshot(const api::Job& job) override;
  api::PassResult Refuse(rules::JobRefusal refusal, const absl::Status& why) override;
  dispatch::StepResult Consume() override;
  absl::Status ShowRejection(const absl::Status& refusal) override;
  api::PassResult Unaccounted(const api::Stored<api::Job>* job, absl::string_view why) override;
  api::PassResult RetryReadOnly(const api::Stored<api::Job>* job, absl::string_view why) override;

  // Rebuilds the claim's Job for comparison with the stored one (hold-the-job-to-its-claim). Sets
  // `rebuilt` to the Job, or to FailedPrecondition if it cannot be built, and returns nullopt. If
  // an API read fails, returns a result that ends the pass.
  dispatch::StepResult Rebuild(absl::StatusOr<api::Job>& rebuilt);
  // Returns true if a Pod of the claim's Job may still read the database, even if the Job was
  // deleted. Uses the UID of `existing`, which may be null, if the claim recorded none. Fails if
  // the Pods cannot be listed.
  absl::StatusOr<bool> MayStillRead(const api::Job* existing = nullptr);

  // Returns whether `job`, which has the claim's Job name, may be the one created for the claim. A
  // Job that lost its owner before its UID was recorded is known by its operation ID.
  bool MayHaveCreated(const api::Job& job) const;

 private:
  dispatch::StepResult AuthorizeVerify();
  dispatch::StepResult AuthorizeApply();
  dispatch::StepResult WaitForPodsOfLostJob();
  // Loads `plan_` once per pass. Leaves it nullopt if the plan does not exist.
  absl::Status ReadPlanOnce();
  // Loads `chunks_` once per pass. Leaves it nullopt if the chunks fail verification.
  absl::Status ReadChunksOnce();

  Pass& pass_;
  bool plan_read_ = false;
  std::optional<StoredPlan> plan_;
  bool chunks_read_ = false;
  std::optional<std::vector<StoredChunk>> chunks_;
};

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_CLAIM_WORK_H_
