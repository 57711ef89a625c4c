#include "lifecycle/entries.h"

#include "base/check.h"
#include "lifecycle/api/upload.h"
#include "lifecycle/migration/collector.h"
#include "lifecycle/migration/receiver.h"
#include "lifecycle/migration/reconciler.h"
#include "lifecycle/schema/schema_reconciler.h"

namespace lifecycle {
namespace {

bool UploadsResults(const api::Configuration& configuration) {
  return configuration.uploads_results;
}

// The search tries the entries in this order, so append a new one.
constexpr api::EntryPoint kEntries[] = {
    {.name = "pass",
     .worker = "schema",
     .subject = api::Kind::kPtahSchema,
     .is_reconciler = true,
     .run = schema::Reconcile},
    {.name = "pass",
     .worker = "migration",
     .subject = api::Kind::kPtahMigration,
     .is_reconciler = true,
     .run = migration::Reconcile},
    {.name = api::upload::kClearanceEntry,
     .worker = "clearance",
     .subject = api::Kind::kPtahMigration,
     .trigger = api::Trigger::kRequest,
     .is_on = UploadsResults,
     .run = migration::GiveClearance},
    {.name = api::upload::kUploadEntry,
     .worker = "receiver",
     .subject = api::Kind::kPtahMigration,
     .trigger = api::Trigger::kRequest,
     .is_on = UploadsResults,
     .run = migration::ReceiveResult},
    {.name = "collect",
     .worker = "collector",
     .subject = api::Kind::kPtahMigration,
     .is_on = UploadsResults,
     .run = migration::CollectRecords},
};

}  // namespace

absl::Span<const api::EntryPoint> Entries() { return kEntries; }

const api::EntryPoint& ReconcilerOf(api::Kind kind) {
  for (const api::EntryPoint& entry : kEntries) {
    if (entry.is_reconciler && entry.subject == kind) return entry;
  }
  STOPGAP_UNREACHABLE("no reconciler for this kind");
}

}  // namespace lifecycle
