// The list of the manager's entry points. The real manager and the simulator both read it.
//
// See: lifecycle/api/entry.h, docs/gate/add-a-handler.md.

#ifndef LIFECYCLE_ENTRIES_H_
#define LIFECYCLE_ENTRIES_H_

#include "absl/types/span.h"
#include "lifecycle/api/entry.h"

namespace lifecycle {

// Returns every entry point, including those that are off.
absl::Span<const api::EntryPoint> Entries();

// Returns the reconciler of a PtahSchema or PtahMigration. Aborts for any other kind.
const api::EntryPoint& ReconcilerOf(api::Kind kind);

}  // namespace lifecycle

#endif  // LIFECYCLE_ENTRIES_H_
