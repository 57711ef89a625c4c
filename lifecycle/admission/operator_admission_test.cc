// Tests who may write a status, which a what-if script cannot submit. The webhook's other examples
// are in scenarios/what_if/.

#include "lifecycle/admission/operator_admission.h"

#include <string>

#include "gtest/gtest.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/testing/memory_env.h"

namespace lifecycle::admission {
namespace {

using api::Kind;

bool MayWriteStatus(Kind kind, const std::string& sender) {
  const api::MessagePtr object = api::NewMessage(kind);
  return OperatorAdmission(api::DefaultConfiguration())
      .Review({.verb = api::Verb::kPatch,
               .key = api::KeyOf(*object),
               .subresource = api::Subresource::kStatus,
               .before = object,
               .after = object,
               .sender = sender,
               .request = "request-1"},
              lifecycle::testing::MemoryEnv())
      .status.ok();
}

TEST(StatusWriteTest, OnlyTheManagerWritesTheStatusOfItsKinds) {
  for (const Kind kind :
       {Kind::kPtahSchema, Kind::kPtahSchemaPlan, Kind::kPtahSchemaApproval, Kind::kPtahMigration,
        Kind::kPtahMigrationApproval, Kind::kPtahMigrationRunAcknowledgment}) {
    SCOPED_TRACE(api::KindName(kind));
    EXPECT_FALSE(MayWriteStatus(kind, "alice"));
    EXPECT_TRUE(MayWriteStatus(kind, api::DefaultConfiguration().user));
  }
}

TEST(StatusWriteTest, TheClusterItselfWritesJobStatusFreely) {
  EXPECT_TRUE(MayWriteStatus(Kind::kJob, "system:job-controller"));
}

}  // namespace
}  // namespace lifecycle::admission
