#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/retake.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/schema.pb.h"
#include "model/judge/checker.h"
#include "model/scenarios/scenario.h"
#include "model/search/workbench.h"
#include "sim/apiserver/interner.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// A scenario's initial state, with helpers to edit it.
class Stage {
 public:
  explicit Stage(const std::string& text) {
    LoadedScenario loaded;
    loaded.path = "s.textproto";
    const auto scenario = ParseScenario(text, loaded.path);
    EXPECT_TRUE(scenario.ok()) << scenario.status();
    loaded.scenario = *scenario;
    auto bench = Workbench::Make(loaded, CheckOptions{});
    EXPECT_TRUE(bench.ok()) << bench.status();
    bench_ = *std::move(bench);
    world_ = bench_->initial();
  }

  EndState End() const { return bench_->system().EndStateOf(world_); }
  bool Waits() const { return End().Status() == engine::StateStatus::kWaiting; }

  sim::World& world() { return world_; }

  // Judges a successful pass of the first resource that changes nothing.
  bool Violates(Property property) const {
    engine::FindingList list;
    engine::Visit visit(list, engine::kNoNode, 0);
    Findings findings(visit);
    PassRecord record;
    record.trace.resource = world_.processes[0].work[0].resource;
    record.trace.start = &world_;
    record.end = world_;
    record.result = api::PassResult::Done();
    CheckPass(record, findings, {});
    return std::any_of(list.findings.begin(), list.findings.end(),
                       [&](const engine::Finding& found) {
                         return found.property == static_cast<uint32_t>(property);
                       });
  }

  const api::PtahSchema& Schema() const { return *world_.Get<api::PtahSchema>("shop", "a"); }

  template <class Edit>
  void ChangeSchema(const Edit& edit) {
    api::PtahSchema schema = Schema();
    edit(schema);
    Put(schema);
  }

  // An approval of the plan in status, with this condition True.
  void Approve(const std::string& uid, const char* condition) {
    api::PtahSchemaApproval approval;
    approval.mutable_metadata()->set_namespace_("shop");
    approval.mutable_metadata()->set_name("yes");
    approval.mutable_spec()->mutable_plan_ref()->set_uid(uid);
    if (condition != nullptr) {
      auto& is = *approval.mutable_status()->add_conditions();
      is.set_type(condition);
      is.set_status(api::condition_status::kTrue);
    }
    Put(approval);
  }

 private:
  template <class Object>
  void Put(const Object& object) {
    world_.Put(
        {.object = interner_.Intern(api::KindOf<Object>(), std::make_shared<const Object>(object)),
         .version = 2});
  }

  sim::Interner interner_;
  std::unique_ptr<Workbench> bench_;
  sim::World world_;
};

constexpr char kAMigration[] = "family: MIGRATION\nfiles { version: 1 }\n";

TEST(WaitsTest, WaitsUntilAValidApprovalExists) {
  Stage stage("family: SCHEMA\n");
  EXPECT_TRUE(stage.Waits());
  stage.Approve("another plan", nullptr);
  EXPECT_TRUE(stage.Waits());
  const std::string uid = stage.Schema().status().plan().uid();
  stage.Approve(uid, nullptr);
  EXPECT_FALSE(stage.Waits()) << "the plan is approved";
  stage.Approve(uid, api::condition::kConsumed);
  EXPECT_TRUE(stage.Waits());
  stage.Approve(uid, api::condition::kStale);
  EXPECT_TRUE(stage.Waits());
  EXPECT_TRUE(Stage(kAMigration).Waits());
}

void ShowInSync(api::PtahSchema& schema) {
  schema.mutable_status()->set_phase(api::phase::kInSync);
  for (api::Condition& condition : *schema.mutable_status()->mutable_conditions()) {
    if (condition.type() == api::condition::kReady)
      condition.set_status(api::condition_status::kTrue);
  }
}

TEST(EndStateTest, InSyncMustBeTrueOfTheDigestThatTheTagHasNow) {
  Stage stage("family: SCHEMA\n");
  stage.ChangeSchema(ShowInSync);
  sim::Database& database = stage.world().truth.databases[0].Edit();
  database.in_force = database.statements;
  EXPECT_EQ(stage.End().Status(), engine::StateStatus::kSettled);
  stage.world().truth.registry.Edit().MoveTag(stage.Schema().spec().desired().oci_ref(), {});
  EXPECT_EQ(stage.End().Status(), engine::StateStatus::kOpen);
}

TEST(EndStateTest, AFailureAsksForAPersonOnlyUntilItsTagIsCorrected) {
  Stage stage("family: SCHEMA\nartifacts: UNPARSABLE\n");
  EXPECT_TRUE(stage.Waits());
  stage.world().truth.registry.Edit().MoveTag(stage.Schema().spec().desired().oci_ref(), {});
  EXPECT_FALSE(stage.Waits());
}

TEST(EndStateTest, AFailureAsksForAPersonOnlyWithAPause) {
  Stage stage("family: SCHEMA\nartifacts: UNPARSABLE\n");
  const int64_t now_ms = stage.world().now_ms;
  stage.ChangeSchema(
      [&](auto& schema) { schema.mutable_status()->set_next_reconciliation_time_ms(now_ms); });
  EXPECT_FALSE(stage.Waits());
}

TEST(EndStateTest, InSyncMustBeTrueOfTheDatabase) {
  Stage stage("family: SCHEMA\n");
  stage.ChangeSchema(ShowInSync);
  EXPECT_EQ(stage.End().Status(), engine::StateStatus::kOpen);
  sim::Database& database = stage.world().truth.databases[0].Edit();
  database.in_force = database.statements;
  EXPECT_EQ(stage.End().Status(), engine::StateStatus::kSettled);

  stage.ChangeSchema([](auto& schema) {
    schema.mutable_status()->mutable_active_operation()->set_type("Verify");
  });
  EXPECT_EQ(stage.End().Status(), engine::StateStatus::kOpen);
  EXPECT_PRED_FORMAT2(
      testing::IsSubstring,
      "schema/a never recovers: it stays in phase InSync with a claim of type Verify",
      stage.End().DescribeHang());
}

TEST(EndStateTest, AnObstacleMustExistAndBeNamed) {
  for (const bool exists : {false, true}) {
    for (const bool is_named : {false, true}) {
      Stage stage("family: SCHEMA\npolicy: \"Always\"\n");
      if (exists) stage.world().Erase({api::Kind::kConfigMap, "shop", "verification-policy"});
      const int64_t retry_ms = stage.world().now_ms + 30'000;
      stage.ChangeSchema([&](auto& schema) {
        schema.mutable_status()->set_phase(api::phase::kFailed);
        schema.mutable_status()->set_next_reconciliation_time_ms(retry_ms);
        schema.mutable_status()->clear_plan();
        schema.mutable_status()->clear_source();
        schema.mutable_status()->add_conditions()->set_message(
            is_named ? "cannot find verification-policy" : "it failed");
      });
      EXPECT_EQ(stage.Waits(), exists && is_named);
    }
  }
}

TEST(WaitsTest, DoesNotWaitForAnImpossibleApproval) {
  Stage stage("family: SCHEMA\n");
  stage.ChangeSchema(
      [](auto& schema) { schema.mutable_status()->mutable_plan()->set_fingerprint("x"); });
  EXPECT_FALSE(stage.Waits())
      << "admission refuses an approval of a plan that is not the stored one";
}

TEST(WaitsTest, DoesNotWaitIfItCanProceed) {
  EXPECT_FALSE(Stage("family: SCHEMA\npolicy: \"Always\"\n").Waits());
  EXPECT_FALSE(Stage(absl::StrCat(kAMigration, "policy: \"Always\"\n")).Waits());
  EXPECT_FALSE(Stage("family: SCHEMA\nfrom_start: true\n").Waits());
}

TEST(WaitsTest, WaitingRequiresACondition) {
  Stage stage("family: SCHEMA\n");
  stage.ChangeSchema([](auto& schema) { schema.mutable_status()->clear_conditions(); });
  EXPECT_FALSE(stage.Waits());
}

TEST(WaitsTest, DoesNotWaitForApprovalOfAMissingPlan) {
  Stage stage("family: SCHEMA\n");
  stage.ChangeSchema([](auto& schema) { schema.mutable_status()->mutable_plan()->set_uid("x"); });
  EXPECT_FALSE(stage.Waits());
}

TEST(WaitsTest, BlockedWaitsOnlyWithAValidReason) {
  for (const char* forbidden : {"policy: \"Never\"", "statements: 5"}) {
    EXPECT_TRUE(Stage(absl::StrCat("family: SCHEMA\n", forbidden, "\n")).Waits()) << forbidden;
  }
  Stage blocked("family: SCHEMA\n");
  blocked.ChangeSchema(
      [](auto& schema) { schema.mutable_status()->set_phase(api::phase::kBlocked); });
  EXPECT_FALSE(blocked.Waits());
}

TEST(WaitsTest, SuspendedWaitsOnlyIfTheSpecIsSuspended) {
  Stage stage("family: SCHEMA\npolicy: \"Always\"\nsuspended: true\n");
  stage.ChangeSchema(
      [](auto& schema) { schema.mutable_status()->set_phase(api::phase::kSuspended); });
  EXPECT_TRUE(stage.Waits());
  stage.ChangeSchema([](auto& schema) { schema.mutable_spec()->set_suspend(false); });
  EXPECT_FALSE(stage.Waits());
}

TEST(WaitsTest, ASuspensionExcusesNoProof) {
  Stage stage("family: SCHEMA\npolicy: \"Always\"\nsuspended: true\n");
  stage.ChangeSchema(
      [](auto& schema) { schema.mutable_status()->set_phase(api::phase::kSuspended); });
  EXPECT_TRUE(stage.Waits());
  stage.ChangeSchema([](auto& schema) {
    schema.mutable_status()->mutable_pending_observation()->set_apply_operation_id("run");
  });
  EXPECT_FALSE(stage.Waits());
}

TEST(WaitsTest, DoesNotWaitIfAnotherResourceCanProceed) {
  EXPECT_FALSE(Stage("family: SCHEMA\nothers { family: SCHEMA later: true }\n").Waits());
}

TEST(WaitsTest, DoesNotWaitWithAPendingRelease) {
  Stage stage("family: SCHEMA\n");
  stage.ChangeSchema([](auto& schema) {
    schema.mutable_status()->mutable_pending_lock_release()->set_lease_epoch("e");
  });
  EXPECT_FALSE(stage.Waits());
}

TEST(WaitsTest, ASpentApprovalConcernsOnlyItsOwnResource) {
  const auto violates = [](const char* spent_by, const char* marked_by) {
    Stage stage("family: SCHEMA\n");
    stage.ChangeSchema([](auto& schema) { schema.mutable_status()->clear_conditions(); });
    stage.world().processes[0].work[0].due.when = sim::Due::When::kNever;
    sim::Truth& truth = stage.world().truth;
    truth.approvals.Edit("approval").consumed_by = "spent";
    truth.operations.Edit("spent").resource = {api::Kind::kPtahSchema, "shop", spent_by};
    sim::OperationTruth& marked = truth.operations.Edit("marked");
    marked.resource = {api::Kind::kPtahSchema, "shop", marked_by};
    marked.mutating = marked.marked = true;
    return stage.Violates(PropertyNamed("spent-approval-is-replaceable"));
  };
  EXPECT_TRUE(violates("a", "b"));
  EXPECT_TRUE(violates("a", "a")) << "a mark that was withdrawn excuses nothing";
  EXPECT_FALSE(violates("b", "b"));
}

}  // namespace
}  // namespace model
