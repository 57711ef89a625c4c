#include "lifecycle/entries.h"

#include "base/check.h"
#include "lifecycle/migration/reconciler.h"
#include "lifecycle/schema/schema_reconciler.h"

namespace lifecycle {
namespace {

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
