#include "operator/runner/operations.h"

#include "base/status_macros.h"
#include "lifecycle/api/database_identity.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/plan_content.h"
#include "operator/runner/migrations.h"
#include "operator/runner/report.h"
#include "operator/runner/schema.h"
#include "operator/runner/session.h"

namespace ptah_runner {
namespace {

namespace operation = api::runner_operation;

absl::StatusOr<Database> OpenDatabase(const Settings& settings, api::FramePayload& frame) {
  ASSIGN_OR_RETURN(Database database, OpenSession(settings));
  ASSIGN_OR_RETURN(*frame.mutable_target_identity_digest(), database.Identity());
  frame.set_observed_dialect(api::DialectOfEngine(settings.engine));
  if (const std::string& planned = settings.expected_target; !planned.empty()) {
    if (!api::IsStoredDatabase({.stored = planned, .found = frame.target_identity_digest()})) {
      return Failure(api::error_code::kWrongDatabase,
                     "the URL leads to another database than the plan's, or takes another route");
    }
    // The manager expects the plan's own identity, even if that has no route.
    frame.set_target_identity_digest(planned);
  }
  RETURN_IF_ERROR(TakeLock(settings, database));
  return database;
}

void ReportSource(const Settings& settings, const Artifact& artifact, api::FramePayload& frame) {
  frame.set_resolved_digest(artifact.digest);
  const std::string& reference = settings.artifact_reference;
  frame.set_resolved_reference(reference.substr(0, reference.find('@')) + "@" + artifact.digest);
  frame.set_resolved_media_type("inode/directory");
  for (const auto& [name, content] : artifact.files) {
    frame.set_resolved_size(frame.resolved_size() + std::ssize(content));
  }
  if (settings.operation != operation::kVerify) return;
  frame.set_verification_policy_digest(settings.policy_digest);
  frame.set_observed_artifact_type("inode/directory");
  frame.add_verification_requirements("digest");
}

absl::Status Read(const Settings& settings, api::FramePayload& frame) {
  const std::string& name = settings.operation;
  ASSIGN_OR_RETURN(const Artifact artifact, FetchArtifact(settings));
  if (name == operation::kResolve || name == operation::kVerify) {
    ReportSource(settings, artifact, frame);
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(Database database, OpenDatabase(settings, frame));
  if (name == operation::kMigrationHistory) {
    ASSIGN_OR_RETURN(*frame.mutable_migration_history(), ReadHistory(artifact.files, database));
    for (api::PlannedMigration& file : *frame.mutable_migration_history()->mutable_pending()) {
      file.set_transaction_mode(settings.transaction_mode);
    }
    return absl::OkStatus();
  }
  if (name != operation::kPlan && name != operation::kObserve) {
    return Failure("UnknownOperation", "unknown operation '" + name + "'");
  }
  ASSIGN_OR_RETURN(const SchemaComparison comparison,
                   CompareSchema(settings, artifact.files, database));
  if (name == operation::kPlan) return ReportPlan(settings, comparison, frame);
  ReportDrift(comparison.changes, frame);
  return absl::OkStatus();
}

api::FramePayload AsUnknown(api::FramePayload frame) {
  frame.set_mutation_started(true);
  frame.set_uncertain(true);
  if (frame.operation() == operation::kMigrationApply) {
    frame.mutable_migration_run()->set_outcome(api::report_outcome::kUnknown);
  }
  return WithResult(frame,
                    Failure("RunUncertain", "the run was killed before it reported a result"));
}

absl::Status Apply(const Settings& settings, SaveFrame save, api::FramePayload& frame) {
  ASSIGN_OR_RETURN(Database database, OpenDatabase(settings, frame));
  RETURN_IF_ERROR(CheckStartIsInTime(settings));
  save(AsUnknown(frame));
  if (settings.operation == operation::kApply) return ApplyPlan(settings, database, frame);
  ASSIGN_OR_RETURN(const Artifact artifact, FetchArtifact(settings));
  return ApplyMigrations(settings, artifact.files, database, frame);
}

}  // namespace

void Perform(const Settings& settings, SaveFrame save) {
  api::FramePayload frame = NewFrame(settings);
  const absl::Status result =
      settings.IsApply() ? Apply(settings, save, frame) : Read(settings, frame);
  save(WithResult(frame, result));
}

}  // namespace ptah_runner
