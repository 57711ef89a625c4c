#include "sim/users/edits.h"

#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/realm.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/ptah/database.h"
#include "sim/ptah/runner.h"
#include "sim/testing/actor_testing.h"
#include "sim/users/administrator.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

template <class Object>
std::shared_ptr<Object> Named(const std::string& name) {
  auto object = std::make_shared<Object>();
  object->mutable_metadata()->set_namespace_(api::IsNamespaced(api::KindOf<Object>()) ? "test"
                                                                                      : "");
  object->mutable_metadata()->set_name(name);
  return object;
}

// A schema and a migration, each with a policy and a realm.
struct Edited : ActorWorld {
  explicit Edited(WorldRules rules = {}) : ActorWorld(rules) {
    auto policy = Named<api::ConfigMap>("policy");
    (*policy->mutable_data())["policy.yaml"] = "require: signature";
    Add(policy);
    auto realm = Named<api::PtahRealm>("orders");
    realm->mutable_spec()->set_engine("postgresql");
    realm->mutable_spec()->add_namespaces("test");
    Add(realm);
    auto migration = Named<api::PtahMigration>("m");
    migration->mutable_spec()->mutable_target()->mutable_realm_ref()->set_name("orders");
    migration->mutable_spec()->mutable_artifact()->mutable_verification_policy_from()->set_name(
        "policy");
    migration->mutable_metadata()->add_finalizers(api::kMigrationFinalizer);
    Add(migration);
    Process process;
    process.name = "manager";
    Work work;
    work.resource = {api::Kind::kPtahMigration, "test", "m"};
    work.due.when = Due::When::kNever;
    process.work = {work};
    world.processes = {process};
  }

  const api::PtahMigration& Migration() const {
    return *world.Get<api::PtahMigration>("test", "m");
  }
  void SetStatus(const api::PtahMigrationStatus& status) {
    auto next = std::make_shared<api::PtahMigration>(Migration());
    *next->mutable_status() = status;
    ASSERT_TRUE(Update(server, world, "test", next, api::Subresource::kStatus).status.ok());
    EndStep(world, {});
  }
  void Do(Act act) {
    world.person.Edit(act) = 1;
    Take(act);
  }
  bool Offers(Act act) { return Find(act).has_value(); }
  bool IsWoken() const { return world.processes[0].work[0].due.when == Due::When::kNow; }
};

TEST(EditTest, SuspendsAndResumesAndBothMoveTheGeneration) {
  Edited at;
  const int64_t generation = at.Migration().metadata().generation();
  at.world.person.Edit(Act::kResume) = 1;
  EXPECT_FALSE(at.Offers(Act::kResume));
  at.Do(Act::kSuspend);
  EXPECT_TRUE(at.Migration().spec().suspend());
  EXPECT_EQ(at.Migration().metadata().generation(), generation + 1);
  EXPECT_TRUE(at.IsWoken());
  EXPECT_EQ(at.Find(Act::kResume)->cost, 0);
  at.Take(Act::kResume);
  EXPECT_FALSE(at.Migration().spec().suspend());
}

TEST(EditTest, SpecEditChangesGenerationAndLockTimeout) {
  Edited at;
  const int64_t generation = at.Migration().metadata().generation();
  at.Do(Act::kEditSpec);
  EXPECT_EQ(at.Migration().metadata().generation(), generation + 1);
  EXPECT_EQ(at.Migration().spec().policy().lock_timeout_seconds(), 60);
}

TEST(EditTest, ThePolicyTightensStepByStep) {
  Edited at;
  auto next = std::make_shared<api::PtahMigration>(at.Migration());
  next->mutable_spec()->mutable_policy()->set_apply(api::apply_policy::kAlways);
  ASSERT_TRUE(Update(at.server, at.world, "test", next, api::Subresource::kMain).status.ok());
  at.world.person.Edit(Act::kTightenPolicy) = 3;
  at.Take(Act::kTightenPolicy);
  EXPECT_EQ(at.Migration().spec().policy().apply(), api::apply_policy::kOnApproval);
  at.Take(Act::kTightenPolicy);
  EXPECT_EQ(at.Migration().spec().policy().apply(), api::apply_policy::kNever);
  EXPECT_FALSE(at.Offers(Act::kTightenPolicy));
}

TEST(EditTest, ReferenceEditSelectsAnotherArtifact) {
  Edited at;
  const api::PtahMigration before = at.Migration();
  at.Do(Act::kEditReference);
  EXPECT_EQ(at.Migration().metadata().generation(), before.metadata().generation() + 1);
  const Registry& registry = *at.world.truth.registry;
  EXPECT_NE(registry.Resolve(at.Migration().spec().artifact().oci_ref()),
            registry.Resolve(before.spec().artifact().oci_ref()));
}

TEST(EditTest, ACorrectionIsFreeOnlyWhileTheStatusShowsTheFailure) {
  Edited at;
  const std::string tag = at.Migration().spec().artifact().oci_ref();
  at.world.truth.registry.Edit().MoveTag(tag, {.files_fail_at = {{"1", 0}}});
  at.world.person.Edit(Act::kPushTag) = 2;
  EXPECT_EQ(at.Find(Act::kPushTag)->cost, 1);

  api::PtahMigrationStatus status;
  status.add_conditions()->set_message(kRejectedStatementMessage);
  at.SetStatus(status);
  EXPECT_EQ(at.Find(Act::kPushTag)->cost, 0);
  at.Take(Act::kPushTag);
  EXPECT_EQ(at.world.truth.registry->ContentOf(tag).FailsAt("1"), -1);
  EXPECT_EQ(at.Find(Act::kPushTag)->cost, 1) << "nothing is left to correct";
}

TEST(EditTest, ABadReleaseCanBeReverted) {
  Edited at;
  at.world.truth.registry.Edit().SetNextDefects({Defect::kUnparsable});
  at.world.person.Edit(Act::kRevertRelease) = 1;
  EXPECT_FALSE(at.Offers(Act::kRevertRelease));
  at.Do(Act::kShipRelease);
  EXPECT_EQ(at.Migration().spec().artifact().oci_ref(), "release2-v1");
  at.Take(Act::kRevertRelease);
  EXPECT_EQ(at.Migration().spec().artifact().oci_ref(), "v1");
}

TEST(EditTest, DeletionWaitsForTheFinalizer) {
  Edited at;
  at.Do(Act::kDelete);
  EXPECT_NE(at.Migration().metadata().deletion_timestamp_ms(), 0);
  EXPECT_TRUE(at.IsWoken());
  at.world.person.Edit(Act::kDelete) = 1;
  at.world.person.Edit(Act::kSuspend) = 1;
  EXPECT_FALSE(at.Offers(Act::kDelete)) << "it is being deleted";
  EXPECT_FALSE(at.Offers(Act::kSuspend));
}

TEST(EditTest, DependentsOfADeletedResourceAreCollected) {
  Edited at;
  auto plan = Named<api::PtahMigrationPlan>("plan");
  api::OwnerReference* owner = plan->mutable_metadata()->add_owner_references();
  owner->set_api_version(api::kGroupVersion);
  owner->set_kind("PtahMigration");
  owner->set_name("m");
  owner->set_uid(at.Migration().metadata().uid());
  at.Add(plan);
  auto next = std::make_shared<api::PtahMigration>(at.Migration());
  next->mutable_metadata()->clear_finalizers();
  ASSERT_TRUE(Update(at.server, at.world, "test", next, api::Subresource::kMain).status.ok());
  at.Do(Act::kDelete);
  EXPECT_EQ(at.world.Get<api::PtahMigration>("test", "m"), nullptr);
  at.Take(CollectStep::kAllGarbage);
  EXPECT_EQ(at.world.Get<api::PtahMigrationPlan>("test", "plan"), nullptr);
}

TEST(EditTest, PolicyChangesContentOrUid) {
  for (Act act : {Act::kMovePolicy, Act::kRecreatePolicy}) {
    Edited at;
    const api::ConfigMap before = *at.world.Get<api::ConfigMap>("test", "policy");
    // A claim remembers it, so its UID is not given again.
    api::PtahMigrationStatus status;
    status.mutable_active_operation()->set_verification_policy_uid(before.metadata().uid());
    at.SetStatus(status);
    at.Do(act);
    const api::ConfigMap& after = *at.world.Get<api::ConfigMap>("test", "policy");
    const bool recreated = act == Act::kRecreatePolicy;
    EXPECT_EQ(after.metadata().uid() == before.metadata().uid(), !recreated);
    EXPECT_EQ(after.data().at("policy.yaml") == before.data().at("policy.yaml"), recreated);
    EXPECT_TRUE(at.IsWoken());
  }
}

TEST(EditTest, BlankingALeaseClearsItsExpiry) {
  Edited at;
  auto lease = Named<api::Lease>("realm");
  lease->mutable_spec()->set_lease_duration_seconds(60);
  lease->mutable_spec()->set_renew_time_ms(1);
  at.Add(lease);
  at.world.person.Edit(Act::kBlankLease) = 1;
  EXPECT_FALSE(at.Offers(Act::kBlankLease)) << "it has no holder";
  auto held = std::make_shared<api::Lease>(*at.world.Get<api::Lease>("test", "realm"));
  held->mutable_spec()->set_holder_identity("another");
  ASSERT_TRUE(Update(at.server, at.world, "test", held, api::Subresource::kMain).status.ok());
  EXPECT_EQ(at.Find(Act::kBlankLease)->cost, 1);
  at.Do(Act::kBlankLease);
  const api::LeaseSpec& spec = at.world.Get<api::Lease>("test", "realm")->spec();
  EXPECT_EQ(spec.holder_identity(), "another");
  EXPECT_EQ(spec.lease_duration_seconds(), 0);
  EXPECT_EQ(spec.renew_time_ms(), 0);
  at.world.person.Edit(Act::kBlankLease) = 1;
  EXPECT_FALSE(at.Offers(Act::kBlankLease)) << "there is nothing left to lose";
  at.Do(Act::kEmptyLease);
  EXPECT_EQ(at.world.Get<api::Lease>("test", "realm")->spec().holder_identity(), "");
}

TEST(EditTest, ALeaseIsNotEmptiedWhileSomethingMayWrite) {
  Edited at;
  auto lease = Named<api::Lease>("realm");
  lease->mutable_spec()->set_holder_identity("another");
  at.Add(lease);
  at.AddJob();
  at.world.person.Edit(Act::kEmptyLease) = 1;
  EXPECT_FALSE(at.Offers(Act::kEmptyLease));
}

TEST(EditTest, AGrantIsWithdrawnAndGivenAgain) {
  Edited at;
  at.world.person.Edit(Act::kGrant) = 1;
  EXPECT_FALSE(at.Offers(Act::kGrant));
  EXPECT_EQ((at.world.person.Edit(Act::kWithdrawGrant) = 1, at.Find(Act::kWithdrawGrant)->cost), 1);
  at.Take(Act::kWithdrawGrant);
  EXPECT_TRUE(at.world.Get<api::PtahRealm>("", "orders")->spec().namespaces().empty());
  EXPECT_TRUE(at.IsWoken());
  EXPECT_EQ(at.Find(Act::kGrant)->cost, 0);
  at.Take(Act::kGrant);
  EXPECT_EQ(at.world.Get<api::PtahRealm>("", "orders")->spec().namespaces(0), "test");
}

TEST(EditTest, GrantCreatesAMissingRealm) {
  Edited at;
  Delete(at.server, at.world, "test", {api::Kind::kPtahRealm, "", "orders"});
  ASSERT_EQ(at.world.Get<api::PtahRealm>("", "orders"), nullptr);
  at.world.person.Edit(Act::kWithdrawGrant) = 1;
  EXPECT_FALSE(at.Offers(Act::kWithdrawGrant));
  at.Do(Act::kGrant);
  ASSERT_NE(at.world.Get<api::PtahRealm>("", "orders"), nullptr);
  EXPECT_EQ(at.world.Get<api::PtahRealm>("", "orders")->spec().namespaces(0), "test");
}

TEST(EditTest, OccupiesAndFreesAProjectionName) {
  Edited at;
  auto plan = Named<api::PtahSchemaPlan>("plan");
  plan->mutable_spec()->add_chunks()->set_name("plan-000");
  at.Add(plan);
  auto schema = Named<api::PtahSchema>("s");
  schema->mutable_metadata()->add_finalizers(api::kSchemaFinalizer);
  at.Add(schema);
  at.world.person.Edit(Act::kOccupyProjection) = 1;
  EXPECT_FALSE(at.Offers(Act::kOccupyProjection)) << "status names no plan";
  auto planned = std::make_shared<api::PtahSchema>(*at.world.Get<api::PtahSchema>("test", "s"));
  planned->mutable_status()->mutable_plan()->set_name("plan");
  ASSERT_TRUE(Update(at.server, at.world, "test", planned, api::Subresource::kStatus).status.ok());
  EXPECT_EQ(at.Find(Act::kOccupyProjection)->cost, 1);
  at.Take(Act::kOccupyProjection);
  ASSERT_NE(at.world.Get<api::ConfigMap>("test", "plan-000"), nullptr);
  at.world.person.Edit(Act::kOccupyProjection) = 1;
  EXPECT_FALSE(at.Offers(Act::kOccupyProjection));
  at.Do(Act::kFreeProjection);
  EXPECT_EQ(at.world.Get<api::ConfigMap>("test", "plan-000"), nullptr);
}

TEST(EditTest, MayBeMeantForOneResourceOnly) {
  Edited at;
  at.world.person.Edit({.act = Act::kSuspend, .target = "another"}) = 1;
  EXPECT_FALSE(at.Offers(Act::kSuspend));
  at.world.person.Edit({.act = Act::kSuspend, .target = "m"}) = 1;
  at.Take(Act::kSuspend);
  EXPECT_EQ(at.world.person.Left({.act = Act::kSuspend, .target = "m"}), 0);
  EXPECT_EQ(at.world.person.Left({.act = Act::kSuspend, .target = "another"}), 1);
}

TEST(EditTest, ResolvingARealmConflictIsNotAFault) {
  Edited at;
  at.world.person.Edit(Act::kSuspend) = 1;
  EXPECT_EQ(at.Find(Act::kSuspend)->cost, 1);
  api::PtahMigrationStatus status;
  api::Condition* blocked = status.add_conditions();
  blocked->set_type(api::condition::kBlocked);
  blocked->set_status(api::condition_status::kTrue);
  blocked->set_reason(api::reason::kRealmConflict);
  at.SetStatus(status);
  EXPECT_EQ(at.Find(Act::kSuspend)->cost, 0);
}

TEST(EditTest, AClaimantAgreesToShare) {
  Edited at;
  at.Do(Act::kShare);
  EXPECT_TRUE(at.Migration().spec().target().shared_realm());
  at.world.person.Edit(Act::kShare) = 1;
  EXPECT_FALSE(at.Offers(Act::kShare));
}

TEST(EditTest, ARunningJobIsDeletedAndItsPodGoesOnMeanwhile) {
  Edited at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Do(Act::kDeleteJob);
  EXPECT_EQ(at.TheJob(), nullptr);
  ASSERT_NE(at.ThePod(), nullptr);
  EXPECT_TRUE(CanRun(at.world, at.TheOperation()));
}

TEST(EditTest, TamperingWithStatusIsNotedWhetherOrNotItIsRefused) {
  Edited at;
  api::PtahMigrationStatus status;
  status.mutable_unresolved_run()->set_operation_id("o");
  at.SetStatus(status);
  at.Do(Act::kTamperStatus);
  // This server has no webhook to reject the write.
  EXPECT_TRUE(at.world.truth.status_tampering_tried);
  EXPECT_TRUE(at.world.truth.status_tampered);
  EXPECT_FALSE(at.Migration().status().has_unresolved_run());
  at.world.person.Edit(Act::kTamperStatus) = 1;
  EXPECT_FALSE(at.Offers(Act::kTamperStatus)) << "there is nothing left to clear";
}

TEST(EditTest, TamperingClearsADecisionsStatus) {
  Edited at;
  auto approval = Named<api::PtahMigrationApproval>("approval");
  at.Add(approval);
  at.world.person.Edit(Act::kTamperStatus) = 1;
  EXPECT_FALSE(at.Offers(Act::kTamperStatus)) << "it has no status yet";
  approval->mutable_status()->add_conditions()->set_type(api::condition::kConsumed);
  ASSERT_TRUE(Update(at.server, at.world, "test", approval, api::Subresource::kStatus).status.ok());
  at.Do(Act::kTamperStatus);
  EXPECT_TRUE(at.world.truth.status_tampered);
  EXPECT_FALSE(at.world.Get<api::PtahMigrationApproval>("test", "approval")->has_status());
}

// Tests the authors in the ground truth, not the webhook's annotation.
TEST(EditTest, EveryWriterOfTheSpecIsAnAuthor) {
  using Users = std::vector<std::string>;
  Edited at;
  at.UseMigration({{.statements = 1}});
  const std::string uid = at.Migration().metadata().uid();
  EXPECT_EQ(AuthorsOf(at.world, uid), Users({kPersonUser}));
  at.Do(Act::kEditAsAnother);
  EXPECT_EQ(AuthorsOf(at.world, uid), Users({kPersonUser, kOtherPersonUser}));
  at.Do(Act::kForgeAuthor);
  EXPECT_EQ(AuthorsOf(at.world, uid).size(), 2) << "a stamp is no spec";
  EXPECT_EQ(at.Migration().metadata().annotations().count(api::kSpecAuthor), 1);
  at.Do(Act::kSuspend);
  EXPECT_EQ(AuthorsOf(at.world, uid).size(), 2) << "nor is a suspension part of what is asked for";
  at.Do(Act::kEditSpec);
  EXPECT_EQ(AuthorsOf(at.world, uid), Users({kPersonUser})) << "she wrote the same part";
  at.world.truth.databases[0].Edit().files[0].recorded = true;
  at.Do(Act::kEditAsAnother);
  EXPECT_EQ(AuthorsOf(at.world, uid), Users({kOtherPersonUser})) << "the rest was in place";
}

TEST(RestoreTest, BringsTheResourceBackUnderAnotherUidWithoutItsStatus) {
  Edited at;
  const api::PtahMigration before = at.Migration();
  // An approval remembers the resource, so its UID is not given again.
  auto approval = Named<api::PtahMigrationApproval>("approval");
  approval->mutable_spec()->mutable_migration_ref()->set_uid(before.metadata().uid());
  at.Add(approval);
  api::PtahMigrationStatus status;
  status.set_phase(api::phase::kInSync);
  at.SetStatus(status);
  at.Do(Act::kRestoreWithoutStatus);
  EXPECT_NE(at.Migration().metadata().uid(), before.metadata().uid());
  EXPECT_FALSE(at.Migration().has_status());
  EXPECT_EQ(at.Migration().spec().target().realm_ref().name(), "orders");
  EXPECT_EQ(at.Migration().metadata().finalizers_size(), 1);
}

TEST(RestoreTest, InPlaceKeepsTheUid) {
  Edited at;
  const std::string uid = at.Migration().metadata().uid();
  api::PtahMigrationStatus status;
  status.set_phase(api::phase::kInSync);
  at.SetStatus(status);
  at.Do(Act::kDropStatus);
  EXPECT_EQ(at.Migration().metadata().uid(), uid);
  EXPECT_EQ(at.Migration().status().phase(), "");
}

TEST(EditTest, OnlyAUserMarksTheFinalizerAsRemoved) {
  Edited at;
  api::PtahMigrationStatus status;
  status.mutable_unresolved_run()->set_operation_id("run");
  at.SetStatus(status);
  const auto is_marked = [&] { return at.world.truth.operations.Get("run")->finalizer_removed; };
  const auto write_as_operator = [&](bool has_finalizer) {
    auto next = std::make_shared<api::PtahMigration>(at.Migration());
    next->mutable_metadata()->clear_finalizers();
    if (has_finalizer) next->mutable_metadata()->add_finalizers(api::kMigrationFinalizer);
    ASSERT_TRUE(Update(at.server, at.world, "test", next, api::Subresource::kMain).status.ok());
  };

  at.Do(Act::kRemoveFinalizers);
  EXPECT_TRUE(is_marked());
  write_as_operator(/*has_finalizer=*/true);
  EXPECT_FALSE(is_marked());
  write_as_operator(/*has_finalizer=*/false);
  EXPECT_FALSE(is_marked());
}

TEST(RestoreTest, ARestoredRecordIsNoLongerErased) {
  Edited at;
  at.Do(Act::kRestoreCopy);
  const std::string id = at.world.truth.operations.begin()->first;
  EXPECT_TRUE(at.world.truth.operations.Get(id)->status_erased);
  api::PtahMigrationStatus status;
  status.mutable_unresolved_run()->set_operation_id(id);
  at.SetStatus(status);
  EXPECT_FALSE(at.world.truth.operations.Get(id)->status_erased);
}

TEST(RestoreTest, AnAccountStaysOpenWhereTheCopyNamesIt) {
  for (Act act : {Act::kRestoreWithoutStatus, Act::kDropStatus}) {
    for (const bool copied : {true, false}) {
      Edited at;
      const std::string id = "sha256:" + std::string(64, '7');
      api::PtahMigrationStatus status;
      status.mutable_unresolved_run()->set_operation_id(id);
      at.SetStatus(status);
      if (copied) {
        auto next = std::make_shared<api::PtahMigration>(at.Migration());
        (*next->mutable_metadata()->mutable_annotations())[api::annotation::kUnresolvedRun] =
            "{\"operationID\":\"" + id + "\"}";
        ASSERT_TRUE(Update(at.server, at.world, "test", next, api::Subresource::kMain).status.ok());
      }
      ASSERT_TRUE(at.world.truth.operations.Get(id)->open);
      at.Do(act);
      const OperationTruth* operation = at.world.truth.operations.Get(id);
      EXPECT_EQ(operation != nullptr && operation->open, copied) << ActName(act);
      if (copied) {
        EXPECT_EQ(operation->resource_uid, at.Migration().metadata().uid());
      }
    }
  }
}

TEST(RestoreTest, DroppingTheOnlyCopyLosesTheAccount) {
  Edited at;
  const std::string id = "sha256:" + std::string(64, '7');
  api::PtahMigrationStatus status;
  status.mutable_unresolved_run()->set_operation_id(id);
  at.SetStatus(status);
  auto next = std::make_shared<api::PtahMigration>(at.Migration());
  (*next->mutable_metadata()->mutable_annotations())[api::annotation::kUnresolvedRun] =
      "{\"operationID\":\"" + id + "\"}";
  ASSERT_TRUE(Update(at.server, at.world, "test", next, api::Subresource::kMain).status.ok());
  at.Do(Act::kDropStatus);
  at.Do(Act::kGarbleCopy);
  EXPECT_TRUE(at.world.truth.operations.Get(id)->open) << "the copy may still refer to it";
  at.Do(Act::kDropCopy);
  const OperationTruth* operation = at.world.truth.operations.Get(id);
  EXPECT_FALSE(operation != nullptr && operation->open);
}

TEST(RestoreTest, ACopyThatBlocksTheMigrationIsRemovedWithoutABudget) {
  Edited at;
  at.world.person.Edit(Act::kRepair) = 1;
  auto next = std::make_shared<api::PtahMigration>(at.Migration());
  (*next->mutable_metadata()->mutable_annotations())[api::annotation::kUnresolvedRun] = "any text";
  ASSERT_TRUE(Update(at.server, at.world, "test", next, api::Subresource::kMain).status.ok());
  EXPECT_FALSE(at.Offers(Act::kDropCopy)) << "the manager has not reported it";
  api::PtahMigrationStatus status;
  status.set_phase(api::phase::kBlocked);
  status.mutable_unresolved_run();
  at.SetStatus(status);
  EXPECT_FALSE(at.Offers(Act::kDropCopy)) << "the manager must rewrite it";
  status.clear_unresolved_run();
  status.mutable_active_operation()->set_dispatch_started(true);
  at.SetStatus(status);
  EXPECT_FALSE(at.Offers(Act::kDropCopy)) << "the manager must account for the run";
  status.clear_active_operation();
  at.SetStatus(status);
  ASSERT_TRUE(at.Offers(Act::kDropCopy));
  at.Take(Act::kDropCopy);
  EXPECT_FALSE(at.Migration().metadata().annotations().contains(api::annotation::kUnresolvedRun));
  EXPECT_EQ(at.world.person.Left(Act::kDropCopy), 0);
}

TEST(EditTest, CreatesNoObjectForAnEmptyReference) {
  Edited at;
  auto next = std::make_shared<api::PtahMigration>(at.Migration());
  next->mutable_spec()->mutable_target()->mutable_realm_ref()->clear_name();
  next->mutable_spec()->mutable_artifact()->clear_verification_policy_from();
  ASSERT_TRUE(Update(at.server, at.world, "test", next, api::Subresource::kMain).status.ok());
  for (const Act act : {Act::kGrant, Act::kRestorePolicy}) {
    at.world.person.Edit(act) = 1;
    EXPECT_FALSE(at.Offers(act)) << ActName(act);
  }
}

TEST(RestoreTest, LatestRecordGetsTheNextStateVersion) {
  Edited at;
  at.Add(Named<api::PtahSchema>("s"));
  const auto schema = [&]() -> const api::PtahSchema& {
    return *at.world.Get<api::PtahSchema>("test", "s");
  };
  const auto store = [&](auto change) {
    auto next = std::make_shared<api::PtahSchema>(schema());
    change(*next->mutable_status());
    ASSERT_TRUE(Update(at.server, at.world, "test", next, api::Subresource::kStatus).status.ok());
    at.Do(Act::kRestoreNewer);
  };
  at.world.person.Edit(Act::kRestoreNewer) = 1;
  EXPECT_FALSE(at.Offers(Act::kRestoreNewer)) << "nothing of it has a version";
  store([](api::PtahSchemaStatus& status) { status.mutable_applied()->set_ptah_version("1"); });
  EXPECT_EQ(schema().status().applied().controller_state_version(), 1);
  store([](api::PtahSchemaStatus& status) { status.mutable_plan()->set_name("plan"); });
  EXPECT_EQ(schema().status().plan().controller_state_version(), 1);
  store([](api::PtahSchemaStatus& status) { status.mutable_pending_observation(); });
  EXPECT_EQ(schema().status().pending_observation().plan().controller_state_version(), 1);
  EXPECT_TRUE(at.Offers(Act::kUpgradeState)) << "a manager that knows it can be had";
}

TEST(EditTest, ADeletedPolicyComesBackUnderAnotherUid) {
  Edited at;
  const std::string uid = at.world.Get<api::ConfigMap>("test", "policy")->metadata().uid();
  // Something remembers the policy, so its UID is not given again.
  api::PtahMigrationStatus status;
  status.mutable_active_operation()->set_verification_policy_uid(uid);
  at.SetStatus(status);
  at.world.person.Edit(Act::kRestorePolicy) = 1;
  EXPECT_FALSE(at.Offers(Act::kRestorePolicy));
  at.Do(Act::kDeletePolicy);
  EXPECT_EQ(at.world.Get<api::ConfigMap>("test", "policy"), nullptr);
  EXPECT_TRUE(at.IsWoken());
  EXPECT_FALSE(at.Offers(Act::kDeletePolicy));
  EXPECT_EQ(at.Find(Act::kRestorePolicy)->cost, 0);
  at.Take(Act::kRestorePolicy);
  ASSERT_NE(at.world.Get<api::ConfigMap>("test", "policy"), nullptr);
  EXPECT_NE(at.world.Get<api::ConfigMap>("test", "policy")->metadata().uid(), uid);
}

TEST(EditTest, PermitUnblocksAPlanUnderApplyNever) {
  Edited at;
  at.world.person.Edit(Act::kPermit) = 1;
  auto next = std::make_shared<api::PtahMigration>(at.Migration());
  next->mutable_spec()->mutable_policy()->set_apply(api::apply_policy::kNever);
  ASSERT_TRUE(Update(at.server, at.world, "test", next, api::Subresource::kMain).status.ok());
  EXPECT_FALSE(at.Offers(Act::kPermit)) << "there is no plan";
  api::PtahMigrationStatus status;
  status.mutable_plan()->set_name("plan");
  at.SetStatus(status);
  EXPECT_EQ(at.Find(Act::kPermit)->cost, 0);
  at.Take(Act::kPermit);
  EXPECT_EQ(at.Migration().spec().policy().apply(), api::apply_policy::kAlways);
}

TEST(EditTest, ASchemaThatIsBlockedIsPermittedWhatItsPlanNeeds) {
  Edited at;
  auto schema = Named<api::PtahSchema>("s");
  schema->mutable_spec()->mutable_policy()->set_apply(api::apply_policy::kOnApproval);
  schema->mutable_spec()->mutable_policy()->add_protected_tables(kAuditTable);
  at.Add(schema);
  at.world.person.Edit(Act::kPermit) = 1;
  EXPECT_FALSE(at.Offers(Act::kPermit)) << "nothing is held back";
  auto blocked = std::make_shared<api::PtahSchema>(*at.world.Get<api::PtahSchema>("test", "s"));
  blocked->mutable_status()->set_phase(api::phase::kBlocked);
  ASSERT_TRUE(Update(at.server, at.world, "test", blocked, api::Subresource::kStatus).status.ok());
  at.Take(Act::kPermit);
  const api::SchemaPolicy& policy = at.world.Get<api::PtahSchema>("test", "s")->spec().policy();
  EXPECT_EQ(policy.protected_tables_size(), 0);
  EXPECT_TRUE(policy.allow_destructive());
  EXPECT_EQ(policy.apply(), api::apply_policy::kOnApproval);
}

TEST(EditTest, AnArtifactIsSignedOnce) {
  Edited at;
  EXPECT_FALSE(at.Offers(Act::kSign)) << "not in the budget";
  at.world.person.Edit(Act::kSign) = 1;
  EXPECT_EQ(at.Find(Act::kSign)->cost, 0);
  at.Take(Act::kSign);
  EXPECT_EQ(at.world.person.Left(Act::kSign), 0);
  EXPECT_FALSE(at.Offers(Act::kSign));
}

TEST(EditTest, SwitchesArtifactsAfterApplyAndReverts) {
  Edited at;
  at.UseMigration({{.statements = 1}, {.statements = 1}});
  for (const Act act : {Act::kInstallOlder, Act::kInstallRewritten, Act::kCorrectSpec}) {
    at.world.person.Edit(act) = 1;
  }
  EXPECT_FALSE(at.Offers(Act::kInstallRewritten)) << "its first file is not applied";
  at.world.truth.databases[0].Edit().files[0].recorded = true;
  EXPECT_EQ(at.Find(Act::kInstallRewritten)->cost, 1);
  EXPECT_FALSE(at.Offers(Act::kInstallOlder)) << "its last file is not applied";
  EXPECT_FALSE(at.Offers(Act::kCorrectSpec));
  const auto installed = [&] {
    return ReleaseInTag(at.Migration().spec().artifact().oci_ref()).variant;
  };

  at.Take(Act::kInstallRewritten);
  EXPECT_EQ(installed(), Variant::kFirstRewritten);
  at.Take(Act::kCorrectSpec);
  EXPECT_EQ(installed(), Variant::kFirst);
  at.world.truth.databases[0].Edit().files[1].recorded = true;
  at.Take(Act::kInstallOlder);
  EXPECT_EQ(installed(), Variant::kWithoutLast);
}

TEST(EditTest, ASchemaThatDriftsLacksAStatementAgain) {
  Edited at;
  at.Add(Named<api::PtahSchema>("s"));
  at.UseSchema(2, 0);
  at.world.person.Edit(Act::kDrift) = 1;
  EXPECT_FALSE(at.Offers(Act::kDrift)) << "there is nothing to undo";
  at.UseSchema(2, 2);
  EXPECT_EQ(at.Find(Act::kDrift)->cost, 1);
  at.Take(Act::kDrift);
  EXPECT_EQ(at.TheDatabase().in_force, 1);
  EXPECT_TRUE(at.TheDatabase().changed_by_hand);
}

TEST(RepointTest, IsNotOfferedForAResourceOfAThirdDatabase) {
  Edited at;
  at.world.person.Edit(Act::kRepoint) = 1;
  at.world.truth.databases[0].Edit().secret = "first";
  Database other = at.TheDatabase();
  other.secret = "second";
  at.world.truth.databases.emplace_back(other);
  EXPECT_FALSE(at.Offers(Act::kRepoint));
}

TEST(RepointTest, TheSecretOpensTheOtherDatabaseFromThenOn) {
  Edited at;
  at.world.person.Edit(Act::kRepoint) = 1;
  EXPECT_FALSE(at.Offers(Act::kRepoint)) << "there is only one";
  const std::string url = at.Migration().spec().target().url_from().name();
  at.world.truth.databases[0].Edit().secret = url;
  Database other = at.TheDatabase();
  other.secret = "elsewhere";
  other.identity_digest = "other";
  at.world.truth.databases.emplace_back(other);
  EXPECT_EQ(at.Find(Act::kRepoint)->cost, 1);
  at.Take(Act::kRepoint);
  EXPECT_EQ(at.world.truth.databases[1]->secret, url);
  EXPECT_EQ(at.world.truth.databases[0]->secret, "elsewhere");

  at.world.person.Edit(Act::kRepoint) = 1;
  EXPECT_EQ(at.Find(Act::kRepoint)->cost, 0) << "to point it back helps";
  at.Take(Act::kRepoint);
  EXPECT_EQ(at.world.truth.databases[0]->secret, url);
}

TEST(RepointTest, ARunKeepsTheDatabaseItOpened) {
  Edited at;
  Database other = at.TheDatabase();
  other.coordination_digest = "elsewhere";
  at.world.truth.databases.emplace_back(other);
  at.AddJob();
  at.Take(StepKind::kStartPod);
  std::swap(at.world.truth.databases[0].Edit().coordination_digest,
            at.world.truth.databases[1].Edit().coordination_digest);
  at.Take(RunStep::kFinish);
  EXPECT_TRUE(at.world.truth.databases[0]->files[0].recorded);
  EXPECT_FALSE(at.world.truth.databases[1]->files[0].recorded);
  EXPECT_EQ(at.TheOperation().database, 0);
}

TEST(RepointTest, MutatingRunMayOpenTheWrongDatabase) {
  Edited at({.wrong_database = true});
  at.AddJob();
  Database other = at.TheDatabase();
  other.coordination_digest = "elsewhere";
  other.identity_digest = "other";
  at.world.truth.databases.emplace_back(other);
  EXPECT_EQ(at.Find(StartPodStep::kWrongDatabase)->cost, 1);
  at.Take(StartPodStep::kWrongDatabase);
  at.Take(RunStep::kFinish);
  EXPECT_EQ(at.TheOperation().database, 1);
  EXPECT_FALSE(at.TheDatabase().files[0].recorded);
  EXPECT_EQ(at.Frame()->target_identity_digest(), "other");
}

}  // namespace
}  // namespace sim
