#include "lifecycle/dispatch/unconfirmed_apply.h"

#include "absl/strings/str_cat.h"
#include "lifecycle/api/database_identity.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/conditions.h"

namespace lifecycle::dispatch {
namespace {

constexpr char kHadNoEffect[] =
    "an Apply of this artifact succeeded, but the database still shows work to do; the SQL runs "
    "again only after a new release or a new approval";

// Another route may lead to the same database, on which the SQL must not run again.
bool IsAbout(const api::UnconfirmedApply& record, absl::string_view artifact,
             absl::string_view database) {
  return record.artifact_digest() == artifact &&
         api::HaveSameOrigin(record.target_identity_digest(), database);
}

void PointAt(const api::ActiveOperation& claim, api::UnconfirmedApply& record) {
  if (IsAbout(record, claim.source().digest(), claim.target_identity_digest())) return;
  record.Clear();
  record.set_artifact_digest(claim.source().digest());
  record.set_target_identity_digest(claim.target_identity_digest());
}

std::string WarningAboutFailure(absl::string_view why) {
  return why.empty() ? "" : absl::StrCat("the last Apply did not succeed: ", why);
}

}  // namespace

void NoteSuccess(const api::ActiveOperation& claim, api::UnconfirmedApply& record) {
  PointAt(claim, record);
  record.set_succeeded(true);
  record.clear_failure();
}

void NoteFailure(const api::ActiveOperation& claim, absl::string_view why,
                 api::UnconfirmedApply& record) {
  PointAt(claim, record);
  record.set_failure(std::string(Shortened(why)));
}

bool WouldRepeatApply(const api::PtahSchemaStatus& status) {
  const api::UnconfirmedApply& record = status.unconfirmed_apply();
  return record.succeeded() &&
         IsAbout(record, status.source().digest(), status.target().identity_digest());
}

bool WouldRepeatApply(const api::PtahMigrationStatus& status) {
  const api::UnconfirmedApply& record = status.unconfirmed_apply();
  return record.succeeded() &&
         IsAbout(record, status.artifact().digest(), status.history().target_identity_digest());
}

std::string WarningAboutPlan(const api::PtahSchemaStatus& status) {
  if (WouldRepeatApply(status)) return kHadNoEffect;
  return WarningAboutFailure(status.unconfirmed_apply().failure());
}

std::string WarningAboutPlan(const api::PtahMigrationStatus& status) {
  if (WouldRepeatApply(status)) return kHadNoEffect;
  const bool has_failed = status.last_run().outcome() == api::run_outcome::kFailed;
  return has_failed ? WarningAboutFailure(status.last_run().message()) : "";
}

}  // namespace lifecycle::dispatch
