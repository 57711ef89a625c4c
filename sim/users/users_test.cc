#include "sim/users/users.h"

#include <memory>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/ptah/database.h"
#include "sim/state/world_hooks.h"
#include "sim/testing/actor_testing.h"
#include "sim/users/edits.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

template <class Object>
std::shared_ptr<Object> NewObject(const std::string& name) {
  auto object = std::make_shared<Object>();
  object->mutable_metadata()->set_namespace_("test");
  object->mutable_metadata()->set_name(name);
  return object;
}

template <class Object>
const Object& Get(const ActorWorld& at, const std::string& name) {
  const Object* object = at.world.Get<Object>("test", name);
  EXPECT_NE(object, nullptr) << name;
  return *object;
}

template <class Object, class Status>
void SetStatus(ActorWorld& at, const std::string& name, const Status& status) {
  auto next = std::make_shared<Object>(Get<Object>(at, name));
  *next->mutable_status() = status;
  ASSERT_TRUE(Update(at.server, at.world, "test", next, api::Subresource::kStatus).status.ok());
}

template <class Status>
void AskForApproval(Status& status) {
  status.set_phase(api::phase::kAwaitingApproval);
  api::Condition* condition = status.add_conditions();
  condition->set_type(api::condition::kApprovalRequired);
  condition->set_status(api::condition_status::kTrue);
}

// A schema whose plan, of one chunk, waits for an approval.
void AddSchema(ActorWorld& at) {
  at.Add(NewObject<api::PtahSchema>("s"));
  auto plan = NewObject<api::PtahSchemaPlan>("plan");
  plan->mutable_spec()->set_fingerprint("f");
  at.Add(plan);
  auto chunk = NewObject<api::PtahSchemaPlanChunk>("plan-000");
  api::OwnerReference* owner = chunk->mutable_metadata()->add_owner_references();
  owner->set_api_version(api::kGroupVersion);
  owner->set_kind("PtahSchemaPlan");
  owner->set_name("plan");
  owner->set_uid(Get<api::PtahSchemaPlan>(at, "plan").metadata().uid());
  owner->set_controller(true);
  at.Add(chunk);
  api::PtahSchemaPlanStatus published;
  published.add_published_chunks()->set_name("plan-000");
  published.mutable_published_chunks(0)->set_uid(
      Get<api::PtahSchemaPlanChunk>(at, "plan-000").metadata().uid());
  SetStatus<api::PtahSchemaPlan>(at, "plan", published);
  api::PtahSchemaStatus status;
  status.mutable_plan()->set_name("plan");
  status.mutable_plan()->set_uid(Get<api::PtahSchemaPlan>(at, "plan").metadata().uid());
  status.mutable_plan()->set_fingerprint("f");
  AskForApproval(status);
  SetStatus<api::PtahSchema>(at, "s", status);
}

void AddMigration(ActorWorld& at) {
  at.Add(NewObject<api::PtahMigration>("m"));
  auto plan = NewObject<api::PtahMigrationPlan>("plan");
  plan->mutable_spec()->set_fingerprint("f");
  plan->mutable_spec()->set_history_fingerprint("h");
  at.Add(plan);
  api::PtahMigrationStatus status;
  status.mutable_plan()->set_name("plan");
  status.mutable_plan()->set_uid(Get<api::PtahMigrationPlan>(at, "plan").metadata().uid());
  AskForApproval(status);
  SetStatus<api::PtahMigration>(at, "m", status);
}

TEST(UsersTest, ApproveThePlanThatStatusNamesWhenAsked) {
  ActorWorld at;
  AddSchema(at);
  EXPECT_FALSE(at.Find(StepKind::kPerson).has_value()) << "this person approves nothing";
  at.world.person.Edit(Act::kApprove) = 2;
  at.Take(Act::kApprove);

  const auto& approval = Get<api::PtahSchemaApproval>(at, "s-approval-1");
  EXPECT_EQ(approval.spec().plan_ref().uid(),
            Get<api::PtahSchemaPlan>(at, "plan").metadata().uid());
  EXPECT_EQ(approval.spec().schema_ref().uid(), Get<api::PtahSchema>(at, "s").metadata().uid());
  EXPECT_EQ(approval.spec().plan_fingerprint(), "f");
  EXPECT_EQ(at.world.person.Left(Act::kApprove), 1);
  EXPECT_FALSE(at.Find(Act::kApprove).has_value()) << "one waits to be used";
}

TEST(UsersTest, ApproveAMigrationsPlanWithAllItIsBoundTo) {
  ActorWorld at;
  AddMigration(at);
  at.world.person.Edit(Act::kApprove) = 1;
  at.Take(Act::kApprove);
  const auto& approval = Get<api::PtahMigrationApproval>(at, "m-approval-1");
  EXPECT_EQ(approval.spec().history_fingerprint(), "h");
  EXPECT_EQ(approval.spec().plan_ref().name(), "plan");
}

// A webhook that records the users of requests.
class Asked final : public api::Admission {
 public:
  api::AdmissionResponse Review(const api::AdmissionRequest& request,
                                const api::DirectReader&) const override {
    const bool approval = request.key.kind == api::Kind::kPtahMigrationApproval;
    if (approval && request.sender == kPersonUser)
      return {absl::PermissionDeniedError("alice"), {}};
    return {};
  }
};

TEST(UsersTest, SubmitDecisionsWithAForgedAuthor) {
  ActorWorld at;  // No admission, so the author is not overwritten.
  AddMigration(at);
  at.world.person.Edit(Act::kApprove) = 1;
  at.Take(Act::kApprove);
  const auto& approval = Get<api::PtahMigrationApproval>(at, "m-approval-1");
  EXPECT_NE(approval.spec().approver().username(), UserOf(Act::kApprove));
  EXPECT_NE(approval.spec().approver().username(), UserOf(Act::kApproveAsAnother));
}

TEST(UsersTest, AnotherPersonApprovesWhereTheFirstMayNot) {
  ActorWorld at;
  AddMigration(at);
  const Asked asked;
  const ApiServer server(at.interner, {&asked}, WorldHooks());
  const Actors actors(server, {});
  at.world.person.Edit(Act::kApprove) = 1;
  at.world.person.Edit(Act::kApproveAsAnother) = 1;
  std::vector<WorldStep> approvals;
  for (const WorldStep& step : actors.Offer(at.world)) {
    if (step.kind() == StepKind::kPerson) approvals.push_back(step);
  }
  ASSERT_EQ(approvals.size(), 1u);
  EXPECT_EQ(StepName(approvals[0]), "approve-as-another");
  EXPECT_EQ(approvals[0].cost, 0);
  actors.Take(at.world, approvals[0]);
  EXPECT_EQ(Get<api::PtahMigrationApproval>(at, "m-approval-1").spec().plan_ref().name(), "plan");
}

TEST(UsersTest, ActUnderNamesOfTheirOwn) {
  ActorWorld at;
  AddMigration(at);
  const Asked asked;
  const ApiServer server(at.interner, {&asked}, WorldHooks());
  const Actors actors(server, {});
  at.world.person.Edit(Act::kApprove) = 1;
  at.world.person.Edit({.act = Act::kApprove, .user = kThirdPersonUser}) = 1;
  at.world.person.Edit({.act = Act::kSuspend, .user = kThirdPersonUser}) = 1;
  std::vector<WorldStep> acts;
  for (const WorldStep& step : actors.Offer(at.world)) {
    if (step.kind() == StepKind::kPerson) acts.push_back(step);
  }
  ASSERT_EQ(acts.size(), 2u) << "alice may not approve";
  EXPECT_TRUE(acts[0].Is(Act::kApprove));
  EXPECT_EQ(acts[0].As<UserStep>().user, kThirdPersonUser);
  EXPECT_EQ(UserOf(acts[0]), kThirdPersonUser);
  actors.Take(at.world, acts[0]);
  EXPECT_EQ(at.world.person.Left({.act = Act::kApprove, .user = kThirdPersonUser}), 0);
  EXPECT_EQ(at.world.person.Left(Act::kApprove), 1);
  EXPECT_EQ(Get<api::PtahMigrationApproval>(at, "m-approval-1").spec().plan_ref().name(), "plan");
}

TEST(UsersTest, ApproveOnlyOnRequest) {
  ActorWorld at;
  AddSchema(at);
  at.world.person.Edit(Act::kApprove) = 1;
  api::PtahSchemaStatus status = Get<api::PtahSchema>(at, "s").status();
  status.set_phase(api::phase::kReadyToApply);
  SetStatus<api::PtahSchema>(at, "s", status);
  EXPECT_FALSE(at.Find(StepKind::kPerson).has_value());
}

TEST(UsersTest, ApproveAgainWhenTheApprovalWasSpent) {
  ActorWorld at;
  AddSchema(at);
  at.world.person.Edit(Act::kApprove) = 2;
  at.Take(Act::kApprove);
  api::DecisionStatus spent;
  api::Condition* condition = spent.add_conditions();
  condition->set_type(api::condition::kConsumed);
  condition->set_status(api::condition_status::kTrue);
  SetStatus<api::PtahSchemaApproval>(at, "s-approval-1", spent);
  at.Take(Act::kApprove);
  EXPECT_NE(at.world.Get<api::PtahSchemaApproval>("test", "s-approval-2"), nullptr);
}

TEST(UsersTest, DeleteAnApproval) {
  ActorWorld at;
  AddSchema(at);
  at.world.person.Edit(Act::kApprove) = 1;
  at.world.person.Edit(Act::kDeleteApproval) = 1;
  at.Take(Act::kApprove);
  EXPECT_EQ(at.Find(Act::kDeleteApproval)->cost, 1);
  at.Take(Act::kDeleteApproval);
  EXPECT_EQ(at.world.Get<api::PtahSchemaApproval>("test", "s-approval-1"), nullptr);
}

TEST(UsersTest, RestoreASpentApprovalAndApproveAgain) {
  ActorWorld at;
  AddSchema(at);
  at.world.person.Edit(Act::kApprove) = 1;
  at.world.person.Edit(Act::kRestoreSpentApproval) = 1;
  EXPECT_EQ(at.Find(Act::kRestoreSpentApproval)->cost, 1);
  at.Take(Act::kRestoreSpentApproval);
  const auto& spent = Get<api::PtahSchemaApproval>(at, "s-aged-1");
  EXPECT_EQ(spent.spec().plan_fingerprint(), "f");
  EXPECT_EQ(spent.status().conditions(0).type(), api::condition::kConsumed);
  at.Take(Act::kApprove);
  EXPECT_NE(at.world.Get<api::PtahSchemaApproval>("test", "s-approval-1"), nullptr);
}

TEST(UsersTest, DecideAgainWhileAFinalizerHoldsTheDeletedDecision) {
  ActorWorld at;
  AddSchema(at);
  at.world.person.Edit(Act::kApprove) = 2;
  at.world.person.Edit(Act::kDeleteHeldDecision) = 2;
  at.Take(Act::kApprove);
  EXPECT_FALSE(at.Find(Act::kApprove).has_value());
  EXPECT_EQ(at.Find(Act::kDeleteHeldDecision)->cost, 1);
  at.Take(Act::kDeleteHeldDecision);
  EXPECT_NE(Get<api::PtahSchemaApproval>(at, "s-approval-1").metadata().deletion_timestamp_ms(), 0);
  EXPECT_FALSE(at.Find(Act::kDeleteHeldDecision).has_value()) << "it is already";
  at.Take(Act::kApprove);
  EXPECT_EQ(Get<api::PtahSchemaApproval>(at, "s-approval-2").metadata().deletion_timestamp_ms(), 0);
}

TEST(UsersTest, ReplaceAnApprovalByOneOfItsNameAndAnotherUid) {
  ActorWorld at;
  AddSchema(at);
  at.world.person.Edit(Act::kApprove) = 1;
  at.world.person.Edit(Act::kReplaceApproval) = 1;
  at.Take(Act::kApprove);
  // The schema has reserved it, so its UID is remembered and cannot be given again.
  const std::string uid = Get<api::PtahSchemaApproval>(at, "s-approval-1").metadata().uid();
  api::PtahSchemaStatus status = Get<api::PtahSchema>(at, "s").status();
  status.mutable_plan()->mutable_approval()->set_uid(uid);
  SetStatus<api::PtahSchema>(at, "s", status);
  at.Take(Act::kReplaceApproval);

  const auto& after = Get<api::PtahSchemaApproval>(at, "s-approval-1");
  EXPECT_NE(after.metadata().uid(), uid);
  EXPECT_EQ(after.spec().plan_fingerprint(), "f");
}

TEST(UsersTest, RepublishAPlanWithItsChunksUnderOtherUids) {
  ActorWorld at;
  AddSchema(at);
  at.world.person.Edit(Act::kRepublish) = 1;
  const std::string plan_uid = Get<api::PtahSchemaPlan>(at, "plan").metadata().uid();
  at.Take(Act::kRepublish);

  const auto& plan = Get<api::PtahSchemaPlan>(at, "plan");
  const auto& chunk = Get<api::PtahSchemaPlanChunk>(at, "plan-000");
  EXPECT_NE(plan.metadata().uid(), plan_uid);
  EXPECT_EQ(plan.spec().fingerprint(), "f");
  EXPECT_EQ(chunk.metadata().owner_references(0).uid(), plan.metadata().uid());
  ASSERT_EQ(plan.status().published_chunks_size(), 1);
  EXPECT_EQ(plan.status().published_chunks(0).uid(), chunk.metadata().uid());
  EXPECT_FALSE(at.Find(StepKind::kCollect).has_value());
}

TEST(UsersTest, RepairADatabaseThatAnUnresolvedRunLeft) {
  ActorWorld at;
  AddMigration(at);
  at.UseMigration({{.statements = 3, .transactional = false}});
  at.world.truth.databases[0].Edit().files[0].committed = 1;
  at.world.truth.databases[0].Edit().files[0].dirty = true;
  at.world.person.Edit(Act::kRepair) = 1;
  EXPECT_FALSE(at.Find(Act::kRepair).has_value()) << "the status requests no repair";
  api::PtahMigrationStatus status;
  status.mutable_unresolved_run()->set_operation_id("o");
  SetStatus<api::PtahMigration>(at, "m", status);
  EXPECT_EQ(at.Find(Act::kRepair)->cost, 0);
  at.Take(Act::kRepair);

  EXPECT_TRUE(PendingFiles(at.TheDatabase()).empty());
  EXPECT_FALSE(IsDirty(at.TheDatabase()));
  EXPECT_EQ(at.TheDatabase().files[0].committed, 3);
  EXPECT_TRUE(at.TheDatabase().changed_by_hand);
}

TEST(UsersTest, AcknowledgeAnUnresolvedRunOnce) {
  ActorWorld at;
  AddMigration(at);
  at.world.person.Edit(Act::kAcknowledge) = 2;
  EXPECT_FALSE(at.Find(Act::kAcknowledge).has_value());
  api::PtahMigrationStatus status;
  status.mutable_unresolved_run()->set_operation_id("o");
  SetStatus<api::PtahMigration>(at, "m", status);
  at.Take(Act::kAcknowledge);
  EXPECT_EQ(Get<api::PtahMigrationRunAcknowledgment>(at, "m-ack-1").spec().operation_id(), "o");
  EXPECT_FALSE(at.Find(Act::kAcknowledge).has_value());
}

TEST(UsersTest, RestoreASecondApprovalDuringTheProof) {
  ActorWorld at;
  AddSchema(at);
  at.world.person.Edit(Act::kApprove) = 1;
  at.Take(Act::kApprove);
  at.world.person.Edit(Act::kRestoreApproval) = 1;
  EXPECT_FALSE(at.Find(Act::kRestoreApproval).has_value());
  const api::PtahSchemaApproval first = Get<api::PtahSchemaApproval>(at, "s-approval-1");
  api::PtahSchemaStatus status;
  status.mutable_pending_observation()->mutable_plan()->set_uid(first.spec().plan_ref().uid());
  SetStatus<api::PtahSchema>(at, "s", status);
  EXPECT_EQ(at.Find(Act::kRestoreApproval)->cost, 1);
  at.Take(Act::kRestoreApproval);
  const api::PtahSchemaApproval& second = Get<api::PtahSchemaApproval>(at, "s-approval-1-again-1");
  EXPECT_EQ(second.spec().plan_ref().uid(), first.spec().plan_ref().uid());
  EXPECT_NE(second.metadata().uid(), first.metadata().uid());
  EXPECT_TRUE(second.status().conditions().empty());
}

TEST(UsersTest, RestoreAnUnrelatedAcknowledgment) {
  ActorWorld at;
  AddMigration(at);
  at.world.person.Edit(Act::kRestoreAcknowledgment) = 1;
  EXPECT_FALSE(at.Find(Act::kRestoreAcknowledgment).has_value());
  api::PtahMigrationStatus status;
  status.mutable_unresolved_run()->set_operation_id("o");
  SetStatus<api::PtahMigration>(at, "m", status);
  EXPECT_EQ(at.Find(Act::kRestoreAcknowledgment)->cost, 1);
  at.Take(Act::kRestoreAcknowledgment);
  const auto& spec = Get<api::PtahMigrationRunAcknowledgment>(at, "m-old-ack-1").spec();
  EXPECT_NE(spec.operation_id(), "o");
  EXPECT_EQ(spec.acknowledged_by().username(), kPersonUser);
  EXPECT_NE(spec.acknowledged_at_ms(), 0);
  EXPECT_FALSE(spec.mutation_request_uid().empty());
}

}  // namespace
}  // namespace sim
