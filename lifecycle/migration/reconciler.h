// The PtahMigration controller.
//
// Each Reconcile call handles, in priority order: a pending Lease release, deletion, the unresolved
// run's annotation, a binding rotation, the active claim, acknowledgments, and new work.
//
// See: docs/lifecycle/overview.md#passes.

#ifndef LIFECYCLE_MIGRATION_RECONCILER_H_
#define LIFECYCLE_MIGRATION_RECONCILER_H_

#include <string>

#include "lifecycle/api/client.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/memory.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/context.h"
#include "lifecycle/dispatch/design.h"

namespace lifecycle::migration {

class MigrationReconciler final : public api::Reconciler {
 public:
  // All arguments must outlive the reconciler.
  MigrationReconciler(api::Client& client, api::Memory& memory,
                      const api::Configuration& configuration, const api::Timing& timing,
                      const dispatch::Design& design)
      : context_{client, memory, configuration, timing, design} {}

  api::PassResult Reconcile(const std::string& namespace_, const std::string& name) override;

 private:
  dispatch::Context context_;
};

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_RECONCILER_H_
