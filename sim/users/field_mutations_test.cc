#include "sim/users/field_mutations.h"

#include <gtest/gtest.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

api::Job AJob() {
  api::Job job;
  job.mutable_metadata()->set_namespace_("test");
  job.mutable_metadata()->set_name("job");
  (*job.mutable_metadata()->mutable_labels())["app"] = "sha256:9";
  job.mutable_spec()->set_active_deadline_seconds(60);
  job.mutable_status()->set_active(1);
  return job;
}

std::vector<std::string> ChangesOf(const api::Job& job) {
  std::vector<std::string> changes;
  for (const FieldMutation& one : FieldMutationsOf(api::KeyOf(job), job)) {
    changes.push_back(Describe(one));
  }
  return changes;
}

// Returns the Job after the mutation with this description.
api::Job Changed(const std::string& described) {
  const api::Job job = AJob();
  for (const FieldMutation& one : FieldMutationsOf(api::KeyOf(job), job)) {
    if (Describe(one) == described) return static_cast<const api::Job&>(*Altered(job, one));
  }
  ADD_FAILURE() << "no such change: " << described;
  return job;
}

TEST(FieldMutationTest, CoverEveryClientWritableField) {
  const std::vector<std::string> changes = ChangesOf(AJob());
  const auto has = [&](const char* change) {
    return std::find(changes.begin(), changes.end(), change) != changes.end();
  };
  for (const char* change :
       {"spec.suspend: another", "spec.activeDeadlineSeconds: gone",
        "spec.activeDeadlineSeconds: less", "metadata.labels[app]: another",
        "metadata.labels[example.com/note]: another", "metadata.finalizers: another"}) {
    EXPECT_TRUE(has(change)) << change;
  }
  for (const std::string& change : changes) {
    EXPECT_EQ(change.find("status"), std::string::npos) << change;
    EXPECT_EQ(change.find("metadata.uid"), std::string::npos) << change;
  }
}

TEST(FieldMutationTest, PreserveTheValuesFormat) {
  EXPECT_TRUE(Changed("spec.suspend: another").spec().suspend());
  EXPECT_EQ(Changed("spec.activeDeadlineSeconds: another").spec().active_deadline_seconds(), 120);
  EXPECT_EQ(Changed("spec.activeDeadlineSeconds: less").spec().active_deadline_seconds(), 30);
  EXPECT_FALSE(Changed("spec.activeDeadlineSeconds: gone").spec().has_active_deadline_seconds());
  EXPECT_EQ(Changed("metadata.labels[app]: another").metadata().labels().at("app"), "sha256:0");
  EXPECT_TRUE(Changed("metadata.labels[app]: gone").metadata().labels().empty());
}

struct Range {
  int64_t min = 0;
  int64_t max = 0;
};

// Returns the limits of an integer, or those of a duration in seconds, from its OpenAPI schema.
std::optional<Range> RangeOf(const YAML::Node& schema) {
  if (schema["minimum"])
    return Range{schema["minimum"].as<int64_t>(), schema["maximum"].as<int64_t>()};
  for (const YAML::Node& validation : schema["x-kubernetes-validations"]) {
    // For example: duration(self) >= duration('10s') && duration(self) <= duration('24h')
    const std::vector<std::string> parts = absl::StrSplit(validation["rule"].Scalar(), '\'');
    absl::Duration min, max;
    const bool has_two_durations = parts.size() == 5 && absl::ParseDuration(parts[1], &min) &&
                                   absl::ParseDuration(parts[3], &max);
    if (has_two_durations) return Range{absl::ToInt64Seconds(min), absl::ToInt64Seconds(max)};
  }
  return std::nullopt;
}

// Returns the integer at `path` after it was halved or doubled 20 times, or -1 if it is not set.
int64_t AfterManyEdits(api::MessagePtr object, const std::string& path, FieldMutation::To to) {
  for (const FieldMutation& edit : FieldMutationsOf(api::KeyOf(*object), *object)) {
    if (edit.path.ToString() != path || edit.to != to) continue;
    for (int round = 0; round < 20; ++round) {
      if (api::MessagePtr altered = Altered(*object, edit)) object = altered;
    }
    const google::protobuf::Message* part = object.get();
    for (size_t at = 0; at + 1 < edit.path.fields.size(); ++at)
      part = &part->GetReflection()->GetMessage(*part, edit.path.fields[at]);
    return part->GetReflection()->GetInt64(*part, edit.path.fields.back());
  }
  return -1;
}

// Checks that repeated edits of `object` end at the limits that the CRD's `schema` sets for the
// field at `path` and for those below it. Returns the number of fields with limits.
int ExpectEditsEndAtTheLimits(const api::MessagePtr& object, const YAML::Node& schema,
                              const std::string& path) {
  const std::optional<Range> range = RangeOf(schema);
  if (range) {
    EXPECT_EQ(AfterManyEdits(object, path, FieldMutation::To::kLess), range->min) << path;
    EXPECT_EQ(AfterManyEdits(object, path, FieldMutation::To::kAnother), range->max) << path;
    return 1;
  }
  int fields = 0;
  for (const auto& field : schema["properties"])
    fields += ExpectEditsEndAtTheLimits(object, field.second, path + "." + field.first.Scalar());
  return fields;
}

TEST(FieldMutationTest, StayWithinTheRangesOfTheCrds) {
  const auto schema = std::make_shared<api::PtahSchema>();
  schema->mutable_spec()->set_interval_seconds(100);
  schema->mutable_spec()->mutable_execution()->set_active_deadline_seconds(100);
  const auto migration = std::make_shared<api::PtahMigration>();
  migration->mutable_spec()->set_interval_seconds(100);
  migration->mutable_spec()->mutable_execution()->set_active_deadline_seconds(100);
  migration->mutable_spec()->mutable_policy()->set_lock_timeout_seconds(100);
  std::map<std::string, YAML::Node> specs;  // By kind.
  for (const YAML::Node& crd : YAML::LoadAllFromFile("operator/config/crd/crds.yaml")) {
    specs.emplace(crd["spec"]["names"]["kind"].Scalar(),
                  crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]);
  }
  EXPECT_EQ(ExpectEditsEndAtTheLimits(schema, specs.at("PtahSchema"), "spec"), 2);
  EXPECT_EQ(ExpectEditsEndAtTheLimits(migration, specs.at("PtahMigration"), "spec"), 3);
}

TEST(FieldMutationTest, AddsNoKeyToAResourceThatNamesARealm) {
  api::PtahSchema schema;
  schema.mutable_spec()->mutable_target()->mutable_realm_ref()->set_name("orders");
  for (const FieldMutation& one : FieldMutationsOf(api::KeyOf(schema), schema)) {
    const auto altered = std::static_pointer_cast<api::PtahSchema>(Altered(schema, one));
    EXPECT_TRUE(altered == nullptr || altered->spec().target().coordination_key().empty());
  }
}

TEST(FieldMutationTest, OnlyALoneResourceEntersAnotherRealm) {
  for (const std::string edit :
       {"spec.target.engine: another", "spec.target.coordinationKey: another",
        "spec.target.engine: gone"}) {
    api::PtahMigration migration;
    migration.mutable_metadata()->set_namespace_("test");
    migration.mutable_metadata()->set_name("a");
    migration.mutable_spec()->mutable_target()->set_engine("postgresql");
    migration.mutable_spec()->mutable_target()->set_coordination_key("orders");
    ActorWorld at;
    for (FieldMutation& one : FieldMutationsOf(api::KeyOf(migration), migration)) {
      if (Describe(one) == edit) at.actors.OfferFieldMutations({std::move(one)});
    }
    at.world.person.Edit(*ParseAct("alter-ptahmigration")) = 1;
    at.Add(std::make_shared<api::PtahMigration>(migration));
    EXPECT_TRUE(at.Find(Act::kAlter).has_value()) << edit;

    migration.mutable_metadata()->set_name("b");
    at.Add(std::make_shared<api::PtahMigration>(migration));
    EXPECT_EQ(at.Find(Act::kAlter).has_value(), edit.ends_with("gone")) << edit;
  }
}

// A World with an operation's Job and one allowed Job mutation.
struct Changing : ActorWorld {
  explicit Changing(const std::string& described) {
    AddJob();
    for (FieldMutation& one : FieldMutationsOf(api::KeyOf(*TheJob()), *TheJob())) {
      if (Describe(one) == described) actors.OfferFieldMutations({std::move(one)});
    }
    world.person.Edit(*ParseAct("alter-job")) = 1;
  }
};

TEST(FieldMutationTest, IsAFaultThatUsesBudgetAndIsRecorded) {
  Changing at("spec.suspend: another");
  const auto step = at.Find(Act::kAlter);
  ASSERT_TRUE(step.has_value());
  EXPECT_EQ(step->cost, 1);
  EXPECT_EQ(step->label, "alter job/apply spec.suspend: another");
  at.Take(*step);
  EXPECT_TRUE(at.TheJob()->spec().suspend());
  EXPECT_TRUE(at.TheOperation().disturbed);
  EXPECT_FALSE(at.Find(Act::kAlter).has_value());
}

TEST(FieldMutationTest, IsOfferedToANamedUser) {
  Changing at("spec.suspend: another");
  ActKey by_bob = *ParseAct("alter-job");
  by_bob.user = "bob";
  at.world.person = {};
  at.world.person.Edit(by_bob) = 1;
  const auto step = at.Find(Act::kAlter);
  ASSERT_TRUE(step.has_value());
  EXPECT_EQ(step->label, "alter job/apply spec.suspend: another by bob");
  at.Take(*step);
  EXPECT_TRUE(at.TheJob()->spec().suspend());
  EXPECT_EQ(at.world.person.Left(by_bob), 0);
}

TEST(FieldMutationTest, RejectedChangeUsesNoBudget) {
  Changing at("spec.template: gone");
  const Handle before = at.world.Find(api::KeyOf(*at.TheJob()))->object;
  at.Take(Act::kAlter);
  EXPECT_EQ(at.world.Find(api::KeyOf(*at.TheJob()))->object, before);
  EXPECT_FALSE(at.TheOperation().disturbed);
  EXPECT_EQ(at.world.person.Left(*ParseAct("alter-job")), 1);
}

TEST(FieldMutationTest, OnlyTheLastResourceOfADatabaseChangesItsKey) {
  ActorWorld at;
  api::PtahMigration migration;
  migration.mutable_metadata()->set_namespace_("test");
  migration.mutable_spec()->mutable_target()->set_coordination_key("orders");
  for (FieldMutation& one : FieldMutationsOf(api::KeyOf(migration), migration)) {
    if (Describe(one) == "spec.target.coordinationKey: another")
      at.actors.OfferFieldMutations({std::move(one)});
  }
  at.world.person.Edit(*ParseAct("alter-ptahmigration")) = 1;
  for (const std::string name : {"first", "second"}) {
    migration.mutable_metadata()->set_name(name);
    at.Add(std::make_shared<api::PtahMigration>(migration));
    EXPECT_EQ(at.Find(Act::kAlter).has_value(), name == "first");
  }
}

TEST(FieldMutationTest, BlockingSpecChangeCanBeReverted) {
  ActorWorld at;
  auto migration = std::make_shared<api::PtahMigration>();
  migration->mutable_metadata()->set_namespace_("test");
  migration->mutable_metadata()->set_name("m");
  migration->mutable_spec()->mutable_execution()->set_service_account_name("runner");
  at.Add(migration);
  for (FieldMutation& one : FieldMutationsOf(api::KeyOf(*migration), *migration)) {
    if (Describe(one) != "spec.execution.serviceAccountName: another") continue;
    one.before = migration;
    at.actors.OfferFieldMutations({std::move(one)});
  }
  at.world.person.Edit(*ParseAct("alter-ptahmigration")) = 1;
  const auto account = [&]() -> const std::string& {
    return at.world.Get<api::PtahMigration>("test", "m")->spec().execution().service_account_name();
  };
  at.Take(Act::kAlter);
  EXPECT_EQ(account(), "runnes");
  EXPECT_FALSE(at.Find(Act::kPutBack).has_value()) << "the resource is not blocked yet";
  auto failed =
      std::make_shared<api::PtahMigration>(*at.world.Get<api::PtahMigration>("test", "m"));
  failed->mutable_status()->set_phase("Failed");
  ASSERT_TRUE(Update(at.server, at.world, "test", failed, api::Subresource::kStatus).status.ok());
  EXPECT_EQ(at.Find(Act::kPutBack)->cost, 0);
  at.Take(Act::kPutBack);
  EXPECT_EQ(account(), "runner");
  EXPECT_FALSE(at.Find(Act::kPutBack).has_value());
}

}  // namespace
}  // namespace sim
