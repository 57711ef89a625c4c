#include "lifecycle/migration/collector.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/upload.h"
#include "lifecycle/dispatch/fence.h"
#include "lifecycle/migration/result_records.h"

namespace lifecycle::migration {
namespace {

using ResultRecords = std::vector<api::Stored<api::PtahResultRecord>>;

bool NeedsRecords(const api::PtahMigration& migration, const api::PtahResultRecordSpec& run) {
  const api::PtahMigrationStatus& status = migration.status();
  const std::string& id = run.operation_id();
  if (status.unresolved_run().operation_id() == id) return true;
  // After a restore, only the annotation names an unresolved run.
  const auto& annotations = migration.metadata().annotations();
  const auto copy = annotations.find(api::annotation::kUnresolvedRun);
  if (copy != annotations.end() && absl::StrContains(copy->second, id)) return true;
  return status.active_operation().id() == id ||
         status.pending_lock_release().operation_id() == id ||
         status.resolved_run().operation_id() == id || status.last_run().job_uid() == run.job_uid();
}

bool IsRetiredRecord(const api::Stored<api::PtahResultRecord>& record) {
  return record->spec().type() == api::upload::kRetired;
}

// Handles the records of one Apply. Returns how long to wait for their deletion, if it needs time.
absl::StatusOr<std::optional<int64_t>> CollectRun(const dispatch::Context& context,
                                                  const api::PtahMigration& migration,
                                                  ResultRecords records) {
  api::Client& client = context.client;
  std::ranges::stable_sort(records, {}, IsRetiredRecord);
  api::PtahResultRecordSpec last = records.back()->spec();
  if (!IsRetiredRecord(records.back())) {
    last.set_type(api::upload::kRetired);
    last.clear_pod_uid();
    last.clear_data();
    last.set_delete_after_ms(client.WallMs() + context.configuration.record_retention_ms);
    RETURN_IF_ERROR(EnsureResultRecord(client, NewResultRecord(migration, std::move(last))));
    return context.configuration.record_retention_ms;
  }
  if (const int64_t left_ms = last.delete_after_ms() - client.WallMs(); left_ms > 0) return left_ms;
  const auto job = client.Get<api::Job>(migration.metadata().namespace_(), last.job_name());
  if (job.ok()) return std::nullopt;  // Its deletion is a watch event.
  if (!api::IsNotFound(job.status())) return job.status();
  for (const auto& record : records) {
    const absl::Status deleted = client.Delete(record);
    if (!api::IsNotFound(deleted)) RETURN_IF_ERROR(deleted);
  }
  return std::nullopt;
}

}  // namespace

api::PassResult CollectRecords(const dispatch::Context& context, const api::Input& input) {
  const api::Key& key = input.resource;
  // The list comes first: a status that is older than a record may not name its claim yet.
  ASSIGN_OR_RETURN(const ResultRecords all,
                   context.client.List<api::PtahResultRecord>(key.namespace_));
  const auto read = context.client.Get<api::PtahMigration>(key.namespace_, key.name);
  if (api::IsNotFound(read.status())) return api::PassResult::Done();
  RETURN_IF_ERROR(read.status());
  const api::PtahMigration& migration = **read;
  // The garbage collector deletes the records of a deleted migration.
  if (migration.metadata().deletion_timestamp_ms() != 0) return api::PassResult::Done();
  RETURN_IF_ERROR(dispatch::FencePass(migration, context));
  const api::ActiveOperation& claim = migration.status().active_operation();
  std::optional<int64_t> wait_ms;
  std::map<std::string, ResultRecords> unneeded;  // By Job name.
  for (const auto& record : all) {
    const auto& owners = record->metadata().owner_references();
    const bool is_own = owners.size() == 1 && owners[0].uid() == migration.metadata().uid();
    if (!is_own) continue;
    if (!NeedsRecords(migration, record->spec())) {
      unneeded[record->spec().job_name()].push_back(record);
    } else if (claim.type() == api::operation::kApply &&
               claim.id() != record->spec().operation_id()) {
      wait_ms = context.timing.supervision_poll_ms;
    }
  }
  for (auto& [job_name, records] : unneeded) {
    ASSIGN_OR_RETURN(const auto left_ms, CollectRun(context, migration, std::move(records)));
    if (left_ms) wait_ms = std::min(*left_ms, wait_ms.value_or(*left_ms));
  }
  return wait_ms ? api::PassResult::After(*wait_ms) : api::PassResult::Done();
}

}  // namespace lifecycle::migration
