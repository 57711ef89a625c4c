#include "lifecycle/migration/receiver.h"

#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/upload.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/dispatch/fence.h"
#include "lifecycle/migration/result_records.h"

namespace lifecycle::migration {
namespace {

const api::ExecutorRequest& RequestIn(const api::Input& input) {
  return static_cast<const api::ExecutorRequest&>(*input.request);
}

absl::Status RequireClaim(const api::PtahMigrationStatus& status,
                          const api::ExecutorRequest& request) {
  const api::ActiveOperation& claim = status.active_operation();
  if (claim.id() != request.operation_id() ||
      claim.execution_binding_id() != status.execution_binding().epoch())
    return absl::FailedPreconditionError("the operation is not the current claim");
  if (claim.job_uid().empty()) return absl::UnavailableError("the Job is not recorded yet");
  if (claim.job_uid() != request.job_uid())
    return absl::FailedPreconditionError("the claim records another Job");
  return absl::OkStatus();
}

absl::Status RequirePinnedPod(api::Client& client, const api::PtahMigration& migration,
                              const api::ExecutorRequest& request) {
  const api::ActiveOperation& claim = migration.status().active_operation();
  ASSIGN_OR_RETURN(const auto pods, dispatch::PodsOf(client, {migration.metadata().namespace_(),
                                                              claim.job_name(), claim.job_uid()}));
  ASSIGN_OR_RETURN(const auto pin, ReadResultRecord(client, migration, api::upload::kPin));
  const bool is_alone = pods.size() == 1 && pods[0]->metadata().uid() == request.pod_uid();
  const bool is_another_pod = !is_alone || (pin && pin->pod_uid() != request.pod_uid());
  if (is_another_pod) return absl::FailedPreconditionError("the Pod is not the Job's only one");
  return pin ? absl::OkStatus() : absl::UnavailableError("no Pod is pinned yet");
}

// Returns the migration if its claim is that of the sender.
absl::StatusOr<api::Stored<api::PtahMigration>> AuthorizeSender(const dispatch::Context& context,
                                                                const api::Input& input) {
  api::Client& client = context.client;
  auto read = client.Get<api::PtahMigration>(input.resource.namespace_, input.resource.name);
  if (api::IsNotFound(read.status())) return absl::FailedPreconditionError("the migration is gone");
  RETURN_IF_ERROR(read.status());
  const api::PtahMigration& migration = **read;
  // A newer manager may answer the retry.
  if (const absl::Status fenced = dispatch::FencePass(migration, context); !fenced.ok())
    return absl::UnavailableError(fenced.message());
  RETURN_IF_ERROR(RequireClaim(migration.status(), RequestIn(input)));
  RETURN_IF_ERROR(RequirePinnedPod(client, migration, RequestIn(input)));
  ASSIGN_OR_RETURN(const auto retired, ReadResultRecord(client, migration, api::upload::kRetired));
  if (retired) return absl::FailedPreconditionError("the operation is retired");
  return read;
}

}  // namespace

api::PassResult GiveClearance(const dispatch::Context& context, const api::Input& input) {
  return AuthorizeSender(context, input).status();
}

api::PassResult ReceiveResult(const dispatch::Context& context, const api::Input& input) {
  const api::ExecutorRequest& request = RequestIn(input);
  ASSIGN_OR_RETURN(const auto migration, AuthorizeSender(context, input));
  api::PtahResultRecord record = RecordOfClaim(*migration, api::upload::kResult, request.pod_uid());
  record.mutable_spec()->set_data(request.data());
  RETURN_IF_ERROR(EnsureResultRecord(context.client, std::move(record)));
  ASSIGN_OR_RETURN(const auto stored,
                   ReadResultRecord(context.client, *migration, api::upload::kResult));
  if (!stored) return absl::UnavailableError("the record is gone");
  if (stored->data() != request.data())
    return absl::FailedPreconditionError("another result is stored");
  return api::PassResult::Done();
}

}  // namespace lifecycle::migration
