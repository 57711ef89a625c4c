// Test fixture that runs the PtahSchema controller against an in-memory API server. It starts with
// a published plan, and simulates approvals, Jobs, Pod logs and the clock.

#ifndef LIFECYCLE_TESTING_SCHEMA_FIXTURE_H_
#define LIFECYCLE_TESTING_SCHEMA_FIXTURE_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "lifecycle/api/client.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/api/memory.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/design.h"
#include "lifecycle/testing/memory_env.h"

namespace lifecycle::schema {

class SchemaFixture {
 public:
  static constexpr char kNamespace[] = "default";
  static constexpr char kName[] = "orders";
  static constexpr char kApproval[] = "approve-orders";

  // `policy` is spec.policy.apply. No approval is created.
  explicit SchemaFixture(const char* policy = "OnApproval");

  // Calls Reconcile once and advances the clocks by the requeue delay.
  api::PassResult Pass();
  // Simulates a controller restart by clearing its in-process memory.
  void Restart() { memory = api::Memory(); }
  // Alternates passes and RunJobs until `done` returns true. Returns false at the pass limit.
  bool RunUntil(const std::function<bool()>& done);
  // Like RunUntil, but does not run Jobs.
  bool PassUntil(const std::function<bool()>& done);

  const api::PtahSchema& schema() const { return env.At<api::PtahSchema>(kNamespace, kName); }
  const api::PtahSchemaStatus& status() const { return schema().status(); }
  bool HasClaim(const char* type) const {
    return status().has_active_operation() && status().active_operation().type() == type;
  }
  // Returns true if no claim, proof, pending release or finalizer remains.
  bool IsSettled() const {
    return !status().has_active_operation() && !status().has_pending_observation() &&
           !status().has_pending_lock_release() && schema().metadata().finalizers().empty();
  }
  // Edits the spec and increments metadata.generation.
  void EditSpec(const std::function<void(api::PtahSchemaSpec&)>& edit);
  void Suspend(bool suspend = true);
  // Sets the schema's deletion timestamp.
  void Delete();
  void EditStatus(const std::function<void(api::PtahSchemaStatus&)>& edit);
  // Returns the Lease of the schema's realm.
  const api::Lease& lease() const;
  bool RealmIsFree() const { return lease().spec().holder_identity().empty(); }
  // Gives the Lease to another holder, even if it is held.
  void RivalTakesRealm();
  // Returns true if any pass journaled `rule`.
  bool Followed(const char* rule) const;
  // Stores an approval of status.plan under `name`, bypassing admission.
  void Approve(const char* name = kApproval);
  // Returns whether `condition` is True on the approval kApproval. Aborts if that is missing.
  bool ApprovalIs(const char* condition) const;

  // Runs until an Apply claim records its Job, and leaves that Job running. Returns false at the
  // pass limit.
  bool RunToRecordedApply();
  // Edits the Pod of the named Job.
  void EditPod(const std::string& job, const std::function<void(api::Pod&)>& edit);

  // Runs every unfinished Job to completion.
  void RunJobs();
  // Returns the number of Jobs created for a runner operation.
  int JobsMade(const std::string& operation) const;

  testing::MemoryEnv env;
  api::Memory memory;
  api::Configuration configuration = api::DefaultConfiguration();
  api::Timing timing;
  dispatch::Design design;
  // True if the database matches the desired schema. An Apply sets it.
  bool declared = false;
  // Hook that edits each result frame before it is logged.
  std::function<void(api::FramePayload&)> report = [](api::FramePayload&) {};
  // If true, Apply Pods have no log.
  bool lose_apply_log = false;
  // How many passes ended in an error.
  int failed_passes = 0;

 private:
  void RunJob(const api::Job& job);
  api::FramePayload FrameOf(const api::Job& job);

  std::vector<std::string> operations_;
};

// The namespace of the fixture's objects.
inline constexpr const char* kNamespace = SchemaFixture::kNamespace;

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_TESTING_SCHEMA_FIXTURE_H_
