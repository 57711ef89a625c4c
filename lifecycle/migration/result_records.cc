#include "lifecycle/migration/result_records.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"

namespace lifecycle::migration {
namespace {

std::string ResultRecordName(absl::string_view job_name, absl::string_view type) {
  return absl::StrCat(job_name, "-", type);
}

}  // namespace

api::PtahResultRecord RecordOfClaim(const api::PtahMigration& migration, absl::string_view type,
                                    const std::string& pod_uid) {
  const api::ActiveOperation& claim = migration.status().active_operation();
  api::PtahResultRecordSpec spec;
  spec.set_type(std::string(type));
  spec.set_operation_id(claim.id());
  spec.set_job_name(claim.job_name());
  spec.set_job_uid(claim.job_uid());
  spec.set_pod_uid(pod_uid);
  return NewResultRecord(migration, std::move(spec));
}

api::PtahResultRecord NewResultRecord(const api::PtahMigration& migration,
                                      api::PtahResultRecordSpec spec) {
  api::PtahResultRecord record;
  api::ObjectMeta& meta = *record.mutable_metadata();
  meta.set_namespace_(migration.metadata().namespace_());
  meta.set_name(ResultRecordName(spec.job_name(), spec.type()));
  api::OwnerReference& owner = *meta.add_owner_references();
  owner.set_api_version(api::kGroupVersion);
  owner.set_kind(api::KindName(api::Kind::kPtahMigration));
  owner.set_name(migration.metadata().name());
  owner.set_uid(migration.metadata().uid());
  owner.set_controller(true);
  *record.mutable_spec() = std::move(spec);
  return record;
}

absl::StatusOr<std::optional<api::PtahResultRecordSpec>> ReadResultRecord(
    api::Client& client, const api::PtahMigration& migration, absl::string_view type,
    api::Site site) {
  const api::ActiveOperation& claim = migration.status().active_operation();
  const std::string name = ResultRecordName(claim.job_name(), type);
  const auto record = client.Get<api::PtahResultRecord>(migration.metadata().namespace_(), name,
                                                        api::Freshness::kDirect, site);
  if (api::IsNotFound(record.status())) return std::nullopt;
  RETURN_IF_ERROR(record.status());
  if ((*record)->spec().job_uid() != claim.job_uid())
    return absl::FailedPreconditionError(absl::StrCat("the record ", name, " is of another Job"));
  return (*record)->spec();
}

absl::Status EnsureResultRecord(api::Client& client, api::PtahResultRecord record, api::Site site) {
  const absl::Status created = client.Create(std::move(record), site).status();
  return api::IsAlreadyExists(created) ? absl::OkStatus() : created;
}

}  // namespace lifecycle::migration
