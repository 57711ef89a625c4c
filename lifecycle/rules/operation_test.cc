#include "lifecycle/rules/operation.h"

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lifecycle/rules/decision_table.h"

namespace lifecycle::rules {
namespace {

const char* Word(bool yes) { return yes ? "yes" : "no"; }

const char* Word(LockUse lock) {
  switch (lock) {
    case LockUse::kNever:
      return "never";
    case LockUse::kWhileProving:
      return "while proving";
    case LockUse::kAlways:
      return "always";
  }
  return "?";
}

std::string Describe(const OperationTraits& traits) {
  return absl::StrCat(Word(traits.known), "; ", Word(traits.mutating), "; ", Word(traits.read_only),
                      "; ", Word(traits.lock), "; ", Word(traits.HoldsRealm(false)), "; ",
                      Word(traits.HoldsRealm(true)), "; ", Word(traits.serves_proof), "; ",
                      traits.phase, "; ", traits.runner_operation);
}

TEST(OperationTest, FollowsTheSchemaTable) {
  // Type | known | mutating | read-only | lock | holds realm without proof | with proof
  // outstanding | serves proof | phase | runner operation
  ExpectFollowsTable(
      R"(
    | Resolve | yes | no  | yes | never         | no  | no  | no  | Resolving | resolve |
    | Verify  | yes | no  | yes | never         | no  | no  | no  | Verifying | verify  |
    | Observe | yes | no  | yes | while proving | no  | yes | yes | Observing | observe |
    | Plan    | yes | no  | yes | always        | yes | yes | yes | Planning  | plan    |
    | Apply   | yes | yes | no  | always        | yes | yes | no  | Applying  | apply   |
    | -       | no  | no  | no  | never         | no  | no  | no  |           |         |
  )",
      {{"Resolve", "Verify", "Observe", "Plan", "Apply", "History", "apply", "", "Rollback"}},
      [](const Inputs& in) { return Describe(SchemaOperation(in[0])); });
}

TEST(OperationTest, FollowsTheMigrationTable) {
  ExpectFollowsTable(R"(
    | Resolve | yes | no  | yes | never  | no  | no  | no | Resolving | resolve           |
    | Verify  | yes | no  | yes | never  | no  | no  | no | Verifying | verify            |
    | History | yes | no  | yes | never  | no  | no  | no | Reading   | migration-history |
    | Apply   | yes | yes | no  | always | yes | yes | no | Applying  | migration-apply   |
    | -       | no  | no  | no  | never  | no  | no  | no |           |                   |
  )",
                     {{"Resolve", "Verify", "History", "Apply", "Observe", "Plan", "", "Rollback"}},
                     [](const Inputs& in) { return Describe(MigrationOperation(in[0])); });
}

TEST(OperationTest, IsFoundByFamily) {
  EXPECT_STREQ(OperationOf(Family::kSchema, "Apply").runner_operation, "apply");
  EXPECT_STREQ(OperationOf(Family::kMigration, "Apply").runner_operation, "migration-apply");
}

TEST(OperationTest, PublishesVerifyingConvergenceWhileItServesAnOutstandingProof) {
  ExpectFollowsTable(
      R"(
    | Observe/Plan | yes | VerifyingConvergence |
    | Resolve      | -   | Resolving            |
    | Verify       | -   | Verifying            |
    | Observe      | no  | Observing            |
    | Plan         | no  | Planning             |
    | Apply        | -   | Applying             |
    | Rollback     | -   |                      |
  )",
      {{"Resolve", "Verify", "Observe", "Plan", "Apply", "Rollback"}, YesNo()},
      [](const Inputs& in) { return std::string(ClaimPhase(SchemaOperation(in[0]), in.Yes(1))); });
}

}  // namespace
}  // namespace lifecycle::rules
