#include "lifecycle/migration/uploaded_run.h"

#include <memory>
#include <optional>

#include "base/status_macros.h"
#include "lifecycle/api/frame.h"
#include "lifecycle/api/upload.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/migration/inputs.h"
#include "lifecycle/migration/result_records.h"
#include "lifecycle/migration/run_report.h"

namespace lifecycle::migration {
namespace {

// Returns what is known about the claim's Job after its TTL has expired.
api::Stored<api::Job> CollectedJobOf(const Pass& pass) {
  const auto job = std::make_shared<api::Job>();
  job->mutable_metadata()->set_namespace_(pass.metadata().namespace_());
  job->mutable_metadata()->set_name(pass.claim().job_name());
  job->mutable_metadata()->set_uid(pass.claim().job_uid());
  job->mutable_spec()->set_ttl_seconds_after_finished(0);
  return {job};
}

}  // namespace

bool UploadsItsResult(const Pass& pass) {
  return pass.context().configuration.uploads_results && pass.operation().mutating;
}

absl::Status PinPod(const api::Job& job, Pass& pass) {
  ASSIGN_OR_RETURN(const auto pin,
                   ReadResultRecord(pass.client(), pass.resource(), api::upload::kPin));
  if (pin) return absl::OkStatus();
  const dispatch::JobIdentity identity = {job.metadata().namespace_(), job.metadata().name(),
                                          job.metadata().uid()};
  ASSIGN_OR_RETURN(
      const dispatch::PodEvidence pods,
      dispatch::CollectPodEvidence(pass.client(), identity, pass.claim().admission_snapshot(),
                                   &job.spec().template_()));
  if (pods.pod_uid.empty()) return absl::OkStatus();
  return EnsureResultRecord(pass.client(),
                            RecordOfClaim(pass.resource(), api::upload::kPin, pods.pod_uid));
}

absl::StatusOr<std::string> ReadUploadOf(const std::string& pod_uid, Pass& pass) {
  ASSIGN_OR_RETURN(const auto result,
                   ReadResultRecord(pass.client(), pass.resource(), api::upload::kResult));
  return result && result->pod_uid() == pod_uid ? result->data() : std::string();
}

absl::Status SealResult(const std::string& pod_uid, Pass& pass) {
  return EnsureResultRecord(pass.client(),
                            RecordOfClaim(pass.resource(), api::upload::kSeal, pod_uid));
}

dispatch::StepResult SettleSealedRun(Pass& pass) {
  if (!UploadsItsResult(pass) || pass.claim().job_uid().empty()) return std::nullopt;
  ASSIGN_OR_RETURN(const auto seal,
                   ReadResultRecord(pass.client(), pass.resource(), api::upload::kSeal));
  if (!seal) return std::nullopt;
  ASSIGN_OR_RETURN(const Inputs inputs, InputsOf(pass));
  if (inputs != Inputs::kHold) return std::nullopt;
  ASSIGN_OR_RETURN(const std::string text, ReadUploadOf(seal->pod_uid(), pass));
  const api::FrameResult frame = api::ParseFrame(
      text, {.operation = pass.operation().runner_operation,
             .operation_id = pass.claim().id(),
             .protocol_version = pass.context().configuration.runner_protocol_version});
  if (!frame.ok()) return std::nullopt;
  return SettleRun(CollectedJobOf(pass), frame.payload, "", pass);
}

}  // namespace lifecycle::migration
