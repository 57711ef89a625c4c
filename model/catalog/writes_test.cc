#include "model/catalog/writes.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "model/catalog/objects.h"

namespace model {
namespace {

using namespace lifecycle::api;  // Used on almost every line. NOLINT(*-using-namespace)

// A status, a decision or a Job as it was stored before; a test changes a copy of it.
class WritesTest : public testing::Test {
 protected:
  template <class T>
  std::string Status(const T& before, const T& after, WriteContext context = {}) {
    return Of(Verb::kPatch, Subresource::kStatus, &before, &after, context);
  }
  template <class T>
  std::string Main(const T& before, const T& after) {
    return Of(Verb::kPatch, Subresource::kMain, &before, &after, {});
  }
  template <class T>
  std::string Created(const T& object) {
    return Of<T>(Verb::kCreate, Subresource::kMain, nullptr, &object, {});
  }
  template <class T>
  std::string Gone(const T& before) {
    return Of<T>(Verb::kPatch, Subresource::kMain, &before, nullptr, {});
  }

 private:
  template <class T>
  std::string Of(Verb verb, Subresource subresource, const T* before, const T* after,
                 WriteContext context) {
    Request request;
    request.verb = verb;
    request.key = Key{KindOf<T>(), "team", "a"};
    request.subresource = subresource;
    if (after != nullptr) request.body = Stored(after)->message;
    const WriteSet writes = WritesOf(request, Stored(before), Stored(after), context);
    return WriteNames(writes);
  }
  template <class T>
  sim::Handle Stored(const T* object) {
    if (object == nullptr) return nullptr;
    T whole = *object;
    whole.mutable_metadata()->set_namespace_("team");
    whole.mutable_metadata()->set_name("a");
    return interner_.Intern(KindOf<T>(), std::make_shared<const T>(whole));
  }

  sim::Interner interner_;
};

template <class Conditions>
void SetTrue(const char* type, Conditions& conditions) {
  auto* condition = conditions.Add();
  condition->set_type(type);
  condition->set_status(condition_status::kTrue);
}

void Bind(ExecutionBinding* binding, const std::string& epoch) { binding->set_epoch(epoch); }

void Claim(ActiveOperation* claim, const char* type) {
  claim->set_type(type);
  claim->set_id("op");
  claim->set_job_name("job");
}

// An idle resource with the binding "one".
PtahSchema Schema() {
  PtahSchema schema;
  Bind(schema.mutable_status()->mutable_execution_binding(), "one");
  schema.mutable_status()->set_phase(phase::kAwaitingApproval);
  return schema;
}

PtahMigration Migration() {
  PtahMigration migration;
  Bind(migration.mutable_status()->mutable_execution_binding(), "one");
  migration.mutable_status()->set_phase(phase::kAwaitingApproval);
  return migration;
}

template <class T>
T WithClaim(T resource, const char* type) {
  Claim(resource.mutable_status()->mutable_active_operation(), type);
  return resource;
}

template <class T>
T Deleting(T resource) {
  resource.mutable_metadata()->set_deletion_timestamp_ms(1);
  resource.mutable_metadata()->add_finalizers("held");
  return resource;
}

template <class T>
T WithoutClaim(T resource) {
  resource.mutable_status()->clear_active_operation();
  return resource;
}

PtahSchema WithProof(PtahSchema schema, const char* outcome) {
  PendingObservation& proof = *schema.mutable_status()->mutable_pending_observation();
  proof.set_outcome(outcome);
  proof.set_apply_job_name("job");
  return schema;
}

PtahSchema WithRetirement(PtahSchema schema, bool plan, const char* operation) {
  PendingBindingRetirement& record = *schema.mutable_status()->mutable_pending_binding_retirement();
  record.set_retired_epoch("zero");
  if (plan) record.mutable_plan()->set_name("plan");
  if (operation != nullptr) {
    record.mutable_job()->set_operation(operation);
    record.mutable_job()->set_name("job");
  }
  return schema;
}

TEST_F(WritesTest, EveryEntryHasATitleOfItsOwn) {
  std::set<absl::string_view> titles;
  for (const Write write : AllWrites()) {
    const WriteInfo& info = InfoOf(write);
    EXPECT_FALSE(info.title.empty()) << info.name;
    EXPECT_TRUE(titles.insert(info.title).second) << info.title;
    EXPECT_EQ(WriteByName(info.name), write);
  }
  EXPECT_EQ(WriteByName("no-such-write"), std::nullopt);
}

TEST_F(WritesTest, AFinalizerOnAndOff) {
  PtahSchema with = Schema();
  with.mutable_metadata()->add_finalizers(kSchemaFinalizer);
  EXPECT_EQ(Main(Schema(), with), "finalizer-added");
  EXPECT_EQ(Main(with, Schema()), "finalizer-removed");
  EXPECT_EQ(Gone(with), "finalizer-removed");
  PtahMigration migration = Migration();
  migration.mutable_metadata()->add_finalizers(kMigrationFinalizer);
  EXPECT_EQ(Main(Migration(), migration), "finalizer-added");
  EXPECT_EQ(Main(migration, Migration()), "finalizer-removed");
}

TEST_F(WritesTest, AClaimIsWritten) {
  EXPECT_EQ(Status(Schema(), WithClaim(Schema(), operation::kApply)), "claim-written");
  EXPECT_EQ(Status(Migration(), WithClaim(Migration(), operation::kHistory)), "claim-written");
}

TEST_F(WritesTest, AnObserveThatStoresTheSameValuesIsRecorded) {
  const PtahSchema observing = WithClaim(Schema(), operation::kObserve);
  PtahSchema after = Schema();
  after.mutable_status()->set_phase(phase::kPlanning);
  EXPECT_EQ(Status(observing, after), InfoOf(Write::kSchemaReadingRecorded).name);
  after.mutable_status()->set_phase(phase::kObserving);
  EXPECT_EQ(Status(observing, after), "claim-discarded");
}

TEST_F(WritesTest, ClaimUpdates) {
  const PtahSchema before = WithClaim(Schema(), operation::kApply);
  const auto change = [&](auto edit) {
    PtahSchema after = before;
    edit(*after.mutable_status()->mutable_active_operation());
    return Status(before, after);
  };
  EXPECT_EQ(change([](ActiveOperation& claim) { claim.set_lease_epoch("e"); }),
            "lease-epoch-recorded");
  EXPECT_EQ(change([](ActiveOperation& claim) {
              claim.set_lease_epoch("e");
              claim.set_lease_continuity_lost(true);
            }),
            "lease-loss-recorded");
  EXPECT_EQ(change([](ActiveOperation& claim) { claim.mutable_admission_snapshot(); }),
            "snapshot-stored");
  EXPECT_EQ(change([](ActiveOperation& claim) { claim.set_dispatch_started(true); }),
            "dispatch-mark");
  EXPECT_EQ(change([](ActiveOperation& claim) { claim.set_job_uid("uid"); }), "job-adopted");
  EXPECT_EQ(change([](ActiveOperation& claim) { claim.set_attempt(1); }), "reading-retried");
}

TEST_F(WritesTest, TheUidIsRecordedByThePassThatCreatedTheJob) {
  const PtahMigration before = WithClaim(Migration(), operation::kApply);
  PtahMigration after = before;
  after.mutable_status()->mutable_active_operation()->set_job_uid("uid");
  EXPECT_EQ(Status(before, after, {.created_in_this_pass = true}), "job-recorded");
  EXPECT_EQ(Status(before, after), "job-adopted");
}

TEST_F(WritesTest, ASnapshotThatIsTakenBackAndAMarkThatIsWithdrawn) {
  PtahMigration before = WithClaim(Migration(), operation::kApply);
  before.mutable_status()->mutable_active_operation()->mutable_admission_snapshot();
  EXPECT_EQ(Status(before, WithClaim(Migration(), operation::kApply)), "snapshot-dropped");
  before = WithClaim(Migration(), operation::kApply);
  before.mutable_status()->mutable_active_operation()->set_dispatch_started(true);
  EXPECT_EQ(Status(before, WithClaim(Migration(), operation::kApply)), "mark-withdrawn");
}

TEST_F(WritesTest, AnApplysOutcomeAndTheProofOfIt) {
  const PtahSchema apply = WithClaim(Schema(), operation::kApply);
  const PtahSchema read = WithProof(Schema(), proof_outcome::kApplySucceeded);
  const PtahSchema unknown = WithProof(Schema(), proof_outcome::kOutcomeUnknown);
  EXPECT_EQ(Status(apply, read), "apply-succeeded");
  EXPECT_EQ(Status(apply, unknown), "apply-unknown");
  PtahSchema more = unknown;
  more.mutable_status()->mutable_pending_observation()->set_apply_pod_count(2);
  EXPECT_EQ(Status(unknown, more), "pod-evidence-merged");
  PtahSchema retaken = unknown;
  retaken.mutable_status()->mutable_pending_observation()->set_lease_epoch("e");
  EXPECT_EQ(Status(unknown, retaken), "proof-lease-lost");
  EXPECT_EQ(Status(WithClaim(unknown, operation::kPlan), Schema()), "proof-settled");
  EXPECT_EQ(Status(Deleting(unknown), Deleting(Schema())), "proof-abandoned");
  EXPECT_EQ(Status(unknown, Schema()), "proof-waived");
}

TEST_F(WritesTest, TheFirstBindingIsNoRotation) {
  PtahSchema schema;
  PtahSchema bound;
  Bind(bound.mutable_status()->mutable_execution_binding(), "one");
  EXPECT_EQ(Status(schema, bound), "first-binding-recorded");
  PtahMigration migration;
  PtahMigration also;
  Bind(also.mutable_status()->mutable_execution_binding(), "one");
  EXPECT_EQ(Status(migration, also), "first-binding-recorded");
}

TEST_F(WritesTest, ABindingOverNothingReadYetIsTheFirst) {
  PtahSchema before = Schema();
  before.mutable_status()->clear_phase();
  PtahSchema after = before;
  Bind(after.mutable_status()->mutable_execution_binding(), "two");
  EXPECT_EQ(Status(before, after), "first-binding-recorded");
}

TEST_F(WritesTest, ASchemasRotationWhateverItFinds) {
  const auto rotated = [&](const PtahSchema& before, PtahSchema after) {
    Bind(after.mutable_status()->mutable_execution_binding(), "two");
    return Status(before, after);
  };
  PtahSchema planned = Schema();
  planned.mutable_status()->mutable_plan()->set_name("plan");
  EXPECT_EQ(rotated(planned, WithRetirement(Schema(), true, nullptr)), "schema-binding-rotated");
  const PtahSchema reading = WithClaim(Schema(), operation::kPlan);
  EXPECT_EQ(rotated(reading, WithRetirement(reading, false, operation::kPlan)),
            "schema-binding-rotated");
  const PtahSchema apply = WithClaim(Schema(), operation::kApply);
  EXPECT_EQ(rotated(apply, Schema()), "schema-binding-rotated")
      << "an undispatched one goes with it";
  EXPECT_EQ(rotated(apply, WithRetirement(WithProof(Schema(), proof_outcome::kOutcomeUnknown), true,
                                          operation::kApply)),
            "apply-unknown+schema-binding-rotated")
      << "the account of a dispatched one is in the same patch";
}

TEST_F(WritesTest, ARetirementRecordIsWorkedOffPieceByPiece) {
  EXPECT_EQ(Status(WithRetirement(Schema(), true, nullptr), Schema()), "retired-plan-cleared");
  const PtahSchema reading =
      WithRetirement(WithClaim(Schema(), operation::kPlan), false, operation::kPlan);
  PtahSchema adopted = reading;
  adopted.mutable_status()->mutable_active_operation()->set_job_uid("uid");
  adopted.mutable_status()->mutable_pending_binding_retirement()->mutable_job()->set_uid("uid");
  EXPECT_EQ(Status(reading, adopted), "retired-reading-found");
  EXPECT_EQ(Status(adopted, Schema()), "retired-reading-ended");
}

TEST_F(WritesTest, ARetiredApplyIsNamedByItsProof) {
  const PtahSchema proof =
      WithRetirement(WithProof(Schema(), proof_outcome::kOutcomeUnknown), false, operation::kApply);
  PtahSchema adopted = proof;
  adopted.mutable_status()->mutable_pending_observation()->set_apply_job_uid("uid");
  adopted.mutable_status()->mutable_pending_binding_retirement()->mutable_job()->set_uid("uid");
  EXPECT_EQ(Status(proof, adopted), "retired-apply-found");
  EXPECT_EQ(Status(adopted, WithProof(Schema(), proof_outcome::kOutcomeUnknown)),
            "retired-apply-ended");
  EXPECT_EQ(Status(WithRetirement(Schema(), false, operation::kApply), Schema()),
            "stray-retirement-dropped")
      << "nothing carries the Job it names";
}

TEST_F(WritesTest, AMigrationsRotationIsOneWrite) {
  PtahMigration planned = Migration();
  planned.mutable_status()->mutable_plan()->set_name("plan");
  PtahMigration after = Migration();
  Bind(after.mutable_status()->mutable_execution_binding(), "two");
  EXPECT_EQ(Status(planned, after), "migration-binding-rotated");
  EXPECT_EQ(Status(WithClaim(planned, operation::kApply), after), "migration-binding-rotated");
}

TEST_F(WritesTest, AnUnresolvedRunFromItsRecordToItsEnd) {
  const PtahMigration apply = WithClaim(Migration(), operation::kApply);
  PtahMigration unresolved = Migration();
  unresolved.mutable_status()->mutable_last_run()->set_outcome(run_outcome::kUnknown);
  unresolved.mutable_status()->mutable_unresolved_run()->set_operation_id("op");
  EXPECT_EQ(Status(apply, unresolved), "run-accounted");
  PtahMigration lost = unresolved;
  lost.mutable_status()->clear_unresolved_run();
  EXPECT_EQ(Status(lost, unresolved), "record-restored") << "restored from its copy";
  EXPECT_EQ(Status(unresolved, lost), "run-acknowledged") << "acknowledged";
  PtahMigration read = lost;
  read.mutable_status()->mutable_history()->set_applied_count(2);
  EXPECT_EQ(Status(WithClaim(unresolved, operation::kHistory), read), "history-recorded");
}

TEST_F(WritesTest, TheCopyOfAnUnresolvedRun) {
  const auto with = [](PtahMigration migration, const char* copy) {
    (*migration.mutable_metadata()->mutable_annotations())[annotation::kUnresolvedRun] = copy;
    return migration;
  };
  PtahMigration recorded = Migration();
  recorded.mutable_status()->mutable_unresolved_run()->set_operation_id("op");
  EXPECT_EQ(Main(WithClaim(Migration(), operation::kApply),
                 with(WithClaim(Migration(), operation::kApply), "{}")),
            "copy-written");
  EXPECT_EQ(Main(recorded, with(recorded, "{}")), "copy-rewritten");
  EXPECT_EQ(Main(with(recorded, "{}"), with(recorded, "{ }")), "copy-rewritten");
  EXPECT_EQ(Main(with(Migration(), "{}"), Migration()), "copy-removed");
}

TEST_F(WritesTest, AMigrationsPlanInItsStatus) {
  PtahMigration planned = Migration();
  planned.mutable_status()->mutable_plan()->set_name("plan");
  EXPECT_EQ(Status(Migration(), planned), "migration-plan-recorded");
  EXPECT_EQ(Status(planned, Migration()), "migration-plan-dropped");
}

TEST_F(WritesTest, AClaimThatGoesWithoutAResult) {
  EXPECT_EQ(Status(WithClaim(Schema(), operation::kApply), Schema()), "claim-discarded");
  EXPECT_EQ(Status(WithClaim(Migration(), operation::kApply), Migration()), "claim-discarded");
  PtahMigration failed = Migration();
  failed.mutable_status()->set_phase(phase::kFailed);
  EXPECT_EQ(Status(WithClaim(Migration(), operation::kApply), failed),
            "claim-discarded+failure-shown");
  PtahSchema suspended = Schema();
  suspended.mutable_status()->set_phase(phase::kSuspended);
  EXPECT_EQ(Status(WithClaim(Schema(), operation::kPlan), suspended), "claim-discarded");
  PtahSchema planned = Schema();
  planned.mutable_status()->set_phase(phase::kAwaitingApproval);
  EXPECT_EQ(Status(WithClaim(Schema(), operation::kPlan), planned), "schema-plan-recorded");
}

TEST_F(WritesTest, AClaimEndedByDeletion) {
  for (const char* type : {operation::kApply, operation::kResolve, "Unsupported"}) {
    EXPECT_EQ(Status(WithClaim(Deleting(Schema()), type), Deleting(Schema())),
              "schema-claim-ended-by-deletion")
        << type;
    EXPECT_EQ(Status(WithClaim(Deleting(Migration()), type), Deleting(Migration())),
              "migration-claim-ended-by-deletion")
        << type;
  }
  PtahMigration unresolved = Deleting(Migration());
  unresolved.mutable_status()->mutable_last_run()->set_outcome(run_outcome::kUnknown);
  unresolved.mutable_status()->mutable_unresolved_run()->set_operation_id("op");
  EXPECT_EQ(Status(WithClaim(Deleting(Migration()), operation::kApply), unresolved),
            "run-accounted+migration-claim-ended-by-deletion");
  EXPECT_EQ(Status(WithClaim(Deleting(Schema()), operation::kApply),
                   WithProof(Deleting(Schema()), proof_outcome::kOutcomeUnknown)),
            "apply-unknown")
      << "every dispatched Apply leaves its record";
}

TEST_F(WritesTest, DecisionStatusUpdates) {
  PtahMigrationRunAcknowledgment evaluated;
  SetTrue(condition::kConsumed, *evaluated.mutable_status()->mutable_conditions());
  EXPECT_EQ(Status(PtahMigrationRunAcknowledgment(), evaluated), "acknowledgment-evaluated");
  PtahSchemaApproval spent;
  SetTrue(condition::kConsumed, *spent.mutable_status()->mutable_conditions());
  EXPECT_EQ(Status(PtahSchemaApproval(), spent), "approval-spent");
  PtahMigrationApproval stale;
  SetTrue(condition::kStale, *stale.mutable_status()->mutable_conditions());
  EXPECT_EQ(Status(PtahMigrationApproval(), stale), "approval-marked-stale");
  PtahSchema reserved = Schema();
  reserved.mutable_status()->mutable_plan()->mutable_approval()->set_name("yes");
  PtahSchema planned = Schema();
  planned.mutable_status()->mutable_plan();
  EXPECT_EQ(Status(planned, reserved), "approval-reserved");
}

TEST_F(WritesTest, NoWriteCatchesAnUnknownChange) {
  PtahMigration changed = Migration();
  changed.mutable_status()->mutable_last_run()->set_message("later");
  EXPECT_EQ(Status(Migration(), changed), "undeclared");
  PtahSchema verified = Schema();
  verified.mutable_status()->mutable_source()->set_verified(true);
  PtahSchema unverified = verified;
  unverified.mutable_status()->mutable_source()->set_verified(false);
  EXPECT_EQ(Status(verified, unverified), "verification-dropped");
  EXPECT_EQ(Status(WithClaim(Migration(), operation::kHistory), Migration()), "history-recorded");
}

TEST_F(WritesTest, AWriteMayChangeOnlyItsOwnFields) {
  PtahSchema before, after;
  before.mutable_metadata()->set_name("a");
  after = before;
  after.mutable_metadata()->add_finalizers(kSchemaFinalizer);
  (*after.mutable_metadata()->mutable_labels())["x"] = "y";
  after.mutable_status()->set_phase(phase::kBlocked);
  Request patch;
  patch.changed = Diff(before, after);
  using Paths = std::vector<std::string>;
  const auto undeclared = [&](const WriteSet& writes) {
    Paths paths;
    for (const FieldPath& path : UndeclaredFields(writes, patch, nullptr, nullptr))
      paths.push_back(path.ToString());
    return paths;
  };
  EXPECT_EQ(undeclared(Write::kFinalizerAdded), (Paths{"metadata.labels[x]", "status.phase"}));
  EXPECT_EQ(undeclared(WriteSet(Write::kFinalizerAdded) | Write::kWaitingShown),
            Paths{"metadata.labels[x]"});
}

TEST_F(WritesTest, AnAnnotationOnAHeldLeaseIsNoRenewal) {
  Lease held;
  held.mutable_spec()->set_holder_identity("holder");
  Lease annotated = held;
  (*annotated.mutable_metadata()->mutable_annotations())["example.com/note"] = "x";
  EXPECT_EQ(Main(held, annotated), "undeclared");
  annotated.mutable_spec()->set_renew_time_ms(1000);
  EXPECT_EQ(Main(held, annotated), "lease-held");
}

TEST(WriteSetTest, HoldsAnyNumberOfWrites) {
  WriteSet writes;
  for (uint32_t number = 300; number > 0; --number) writes |= static_cast<Write>(number);
  EXPECT_EQ(writes.end() - writes.begin(), 300);
  EXPECT_TRUE(writes.Has(static_cast<Write>(299)));
  EXPECT_FALSE(writes.Has(static_cast<Write>(0)));
}

TEST_F(WritesTest, ObjectsThatAreMade) {
  Lease held;
  held.mutable_spec()->set_holder_identity("holder");
  EXPECT_EQ(Created(held), "lease-held");
  EXPECT_EQ(Created(Lease()), "lease-fenced");
  ConfigMap projection;
  projection.mutable_metadata()->add_owner_references()->set_kind("PtahSchemaPlan");
  EXPECT_EQ(Created(projection), "plan-projected");
  EXPECT_EQ(Created(ConfigMap()), "undeclared");
  EXPECT_EQ(Created(Job()), "job-created");
  EXPECT_EQ(Created(PtahSchemaPlan()), "schema-plan-created");
  EXPECT_EQ(Created(PtahSchemaPlanChunk()), "plan-chunk-created");
  EXPECT_EQ(Created(PtahMigrationPlan()), "migration-plan-created");
}

}  // namespace
}  // namespace model
