// The PtahSchema controller.
//
// Each Reconcile call handles, in priority order: a pending Lease release, deletion, a binding
// rotation, the active claim, an outstanding proof, and new work. New work therefore cannot start
// before the previous Apply is settled.
//
// See: docs/lifecycle/overview.md#passes.

#ifndef LIFECYCLE_SCHEMA_SCHEMA_RECONCILER_H_
#define LIFECYCLE_SCHEMA_SCHEMA_RECONCILER_H_

#include "lifecycle/api/entry.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::schema {

// Runs one pass for a PtahSchema, which may no longer exist.
api::PassResult Reconcile(const dispatch::Context& context, const api::Input& input);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_SCHEMA_RECONCILER_H_
