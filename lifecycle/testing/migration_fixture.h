// Test fixture that runs the PtahMigration controller against an in-memory API server. Tests finish
// Jobs and advance the clock explicitly.

#ifndef LIFECYCLE_TESTING_MIGRATION_FIXTURE_H_
#define LIFECYCLE_TESTING_MIGRATION_FIXTURE_H_

#include <string>

#include "lifecycle/api/client.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/api/memory.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/design.h"
#include "lifecycle/testing/memory_env.h"

namespace lifecycle::migration {

// Starts with the migration app/m, files 3 and 4 pending, and a published plan for them.
class MigrationFixture {
 public:
  // `policy` is spec.policy.apply. OnApproval also creates an approval named "ok".
  explicit MigrationFixture(const std::string& policy);

  // Calls Reconcile once.
  api::PassResult Pass();
  // Reconciles until the claim records its Job's UID. Aborts after 10 passes.
  void PassUntilRecorded();
  // Reconciles, advancing the clock, until a claim of `type` is stored. Aborts after 20 passes.
  void PassUntilClaimed(const std::string& type);

  const api::PtahMigration& migration() const { return store.At<api::PtahMigration>("app", "m"); }
  const api::PtahMigrationStatus& status() const { return migration().status(); }
  const api::ActiveOperation& claim() const { return status().active_operation(); }
  const api::Job& job() const { return store.At<api::Job>("app", claim().job_name()); }
  const api::PtahMigrationApproval& approval() const {
    return store.At<api::PtahMigrationApproval>("app", "ok");
  }

  // Edits the stored migration directly, bypassing admission.
  template <class Edit>
  void EditMigration(Edit edit) {
    api::PtahMigration next = migration();
    edit(next);
    store.Put(next);
  }

  // Return result frames for the active claim and the planned database.
  api::FramePayload Frame() const;
  api::FramePayload RunFrame(const std::string& outcome, const std::vector<int64_t>& applied) const;
  // Returns a History result with the given pending versions.
  api::FramePayload HistoryFrame(const std::vector<int64_t>& pending) const;

  // Finishes the claim's Job with one Pod whose log is `log`. An empty `log` simulates a lost log.
  void EndJob(bool succeeded, const std::string& log, const std::string& termination_message = "");
  void EndJobWithFrame(const api::FramePayload& payload);
  // Runs Resolve, Verify and History to completion. History reports `pending`.
  void RunReadings(const std::vector<int64_t>& pending);

  testing::MemoryEnv store;
  api::Configuration configuration = api::DefaultConfiguration();
  api::Timing timing;
  dispatch::Design design;
  api::Memory memory;
  std::string plan_name;

 private:
  void SeedMigration(const std::string& policy);
  void SeedPlan();
  void SeedApproval();
};

// Returns a well-formed digest that repeats `digit`.
std::string TestDigest(char digit);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_TESTING_MIGRATION_FIXTURE_H_
