#include "operator/manager/watches.h"

#include <gtest/gtest.h>

#include "lifecycle/api/json.h"
#include "lifecycle/api/meta.pb.h"

namespace ptah::manager {
namespace {

using api::Kind;

class WatchesTest : public testing::Test {
 protected:
  // Stores an object named "x", and returns the triggered resources.
  std::string Put(Kind kind, const char* json) {
    const std::shared_ptr<google::protobuf::Message> object = api::NewMessage(kind);
    EXPECT_TRUE(api::FromJson(json, object.get()).ok()) << json;
    api::MutableMetaOf(object.get())->set_name("x");
    if (api::IsNamespaced(kind)) api::MutableMetaOf(object.get())->set_namespace_("app");
    std::string names;
    for (const api::Key& key :
         TriggeredBy(cache_.Put(api::KeyOf(*object), api::AnyStored{object, 1}), cache_)) {
      names += (names.empty() ? "" : " ") + api::ShortName(key);
    }
    return names;
  }

  runtime::Cache cache_;
};

TEST_F(WatchesTest, ResourceTriggersItselfExceptThroughStatus) {
  EXPECT_EQ(Put(Kind::kPtahSchema, "{}"), "schema/x");
  EXPECT_EQ(Put(Kind::kPtahSchema, R"({"metadata":{"labels":{"a":"b"}},"status":{}})"), "");
  for (const char* json :
       {R"({"metadata":{"generation":2}})", R"({"metadata":{"uid":"new"}})",
        R"({"metadata":{"deletionTimestamp":"2024-01-01T00:00:00Z"}})",
        R"({"metadata":{"labels":{"a":"b"}}})", R"({"metadata":{"annotations":{"a":"b"}}})"}) {
    Put(Kind::kPtahMigration, "{}");
    EXPECT_EQ(Put(Kind::kPtahMigration, R"({"status":{"phase":"Ready"}})"), "");
    EXPECT_EQ(Put(Kind::kPtahMigration, json), "migration/x") << json;
  }
}

TEST_F(WatchesTest, JobsAndDecisionsTriggerTheResourceThatTheyName) {
  EXPECT_EQ(
      Put(Kind::kJob, R"({"metadata":{"ownerReferences":[{"kind":"PtahSchema","name":"a"}]}})"),
      "schema/a");
  EXPECT_EQ(Put(Kind::kJob, "{}"), "schema/a") << "the former owner";
  EXPECT_EQ(Put(Kind::kJob, "{}"), "");
  EXPECT_EQ(Put(Kind::kPtahSchemaApproval, R"({"spec":{"schemaRef":{"name":"a"}}})"), "schema/a");
  for (const Kind kind : {Kind::kPtahMigrationApproval, Kind::kPtahMigrationRunAcknowledgment}) {
    EXPECT_EQ(Put(kind, R"({"spec":{"migrationRef":{"name":"a"}}})"), "migration/a");
  }
}

TEST_F(WatchesTest, ALostStatusTriggersItsResource) {
  Put(Kind::kPtahSchema, "{}");
  EXPECT_EQ(Put(Kind::kPtahSchema, R"({"status":{"executionBinding":{"epoch":"e"}}})"), "");
  EXPECT_EQ(Put(Kind::kPtahSchema, "{}"), "schema/x");
}

TEST_F(WatchesTest, AReplacedBindingTriggersItsResource) {
  Put(Kind::kPtahSchema, "{}");
  EXPECT_EQ(Put(Kind::kPtahSchema, R"({"status":{"executionBinding":{"epoch":"e"}}})"), "");
  EXPECT_EQ(Put(Kind::kPtahSchema, R"({"status":{"executionBinding":{"epoch":"f"}}})"), "schema/x");
}

TEST_F(WatchesTest, PoliciesAndRealmsTriggerTheirDependents) {
  Put(Kind::kPtahSchema, R"({"spec":{"desired":{"verificationPolicyFrom":{"name":"x"}}}})");
  Put(Kind::kPtahMigration, "{}");
  EXPECT_EQ(Put(Kind::kConfigMap, "{}"), "schema/x");
  EXPECT_EQ(Put(Kind::kPtahRealm, "{}"), "migration/x");
  Put(Kind::kPtahSchema, R"({"spec":{"target":{"realmRef":{"name":"x"}}}})");
  Put(Kind::kPtahMigration, R"({"spec":{"artifact":{"verificationPolicyFrom":{"name":"x"}}}})");
  EXPECT_EQ(Put(Kind::kConfigMap, "{}"), "migration/x");
  EXPECT_EQ(Put(Kind::kPtahRealm, "{}"), "schema/x migration/x");
}

}  // namespace

}  // namespace ptah::manager
