// Reads and creates the PtahResultRecords of an Apply that uploads its result.
//
// See: lifecycle/api/upload.h.

#ifndef LIFECYCLE_MIGRATION_RESULT_RECORDS_H_
#define LIFECYCLE_MIGRATION_RESULT_RECORDS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/migration.pb.h"

namespace lifecycle::migration {

// Returns a record about the migration's claim and its recorded Job.
api::PtahResultRecord RecordOfClaim(const api::PtahMigration& migration, absl::string_view type,
                                    const std::string& pod_uid);

// Returns a record with this spec that the migration owns. It does not delay the owner's deletion.
api::PtahResultRecord NewResultRecord(const api::PtahMigration& migration,
                                      api::PtahResultRecordSpec spec);

// Returns the spec of the claim's record of this type, or nullopt if there is none. Errors:
// FailedPrecondition if a record of another Job has its name; any API error.
absl::StatusOr<std::optional<api::PtahResultRecordSpec>> ReadResultRecord(
    api::Client& client, const api::PtahMigration& migration, absl::string_view type,
    api::Site site = api::Site::Here());

// Creates the record, unless one has its name.
absl::Status EnsureResultRecord(api::Client& client, api::PtahResultRecord record,
                                api::Site site = api::Site::Here());

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_RESULT_RECORDS_H_
