#include "operator/runner/report.h"

#include "absl/strings/cord.h"
#include "lifecycle/api/frame.h"

namespace ptah_runner {
namespace {

constexpr char kCodePayload[] = "ptah.run/error-code";
constexpr int kNotStarted = -1;

}  // namespace

absl::Status Failure(absl::string_view code, absl::string_view message) {
  absl::Status status = absl::AbortedError(message);
  status.SetPayload(kCodePayload, absl::Cord(code));
  return status;
}

api::FramePayload NewFrame(const Settings& settings) {
  api::FramePayload frame;
  frame.set_protocol_version(kProtocolVersion);
  frame.set_operation(settings.operation);
  frame.set_operation_id(settings.operation_id);
  frame.set_coordination_digest(settings.coordination_digest);
  return frame;
}

api::FramePayload WithResult(api::FramePayload frame, const absl::Status& result) {
  if (result.ok()) return frame;
  frame.mutable_error()->set_code(
      std::string(result.GetPayload(kCodePayload).value_or(absl::Cord("RunFailed"))));
  frame.mutable_error()->set_message(std::string(result.message()));
  frame.set_child_exit_code(frame.mutation_started() ? 1 : kNotStarted);
  return frame;
}

std::string SummaryOf(const api::FramePayload& frame) {
  api::TerminationSummary summary;
  summary.set_protocol_version(frame.protocol_version());
  summary.set_operation(frame.operation());
  summary.set_operation_id(frame.operation_id());
  summary.set_frame_digest(api::FrameDigestOf(frame));
  summary.set_mutation_started(frame.mutation_started());
  summary.set_uncertain(frame.uncertain());
  summary.set_error_code(frame.error().code());
  summary.set_coordination_digest(frame.coordination_digest());
  summary.set_target_identity_digest(frame.target_identity_digest());
  const api::MigrationRunReport& run = frame.migration_run();
  if (frame.has_migration_run()) summary.mutable_migration()->set_outcome(run.outcome());
  if (!run.applied().empty()) {
    summary.mutable_migration()->set_applied_count(run.applied_size());
    summary.mutable_migration()->set_first_applied(run.applied(0));
    summary.mutable_migration()->set_last_applied(*run.applied().rbegin());
  }
  return api::RenderSummary(summary);
}

}  // namespace ptah_runner
