#include "model/passes/new_writes.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

namespace model {
namespace {

NewWrite MigrationUpdate(const std::string& source, const std::set<std::string>& fields) {
  return {.sources = {source}, .kinds = {"PtahMigration"}, .fields = fields, .migration = true};
}

TEST(NewWritesTest, ALineThatSetsAFieldAndOneThatClearsItAreOneWrite) {
  std::vector<NewWrite> writes;
  AddNewWrite(MigrationUpdate("a.cc:1", {"status.note"}), writes);
  AddNewWrite(MigrationUpdate("c.cc:3", {"status.count"}), writes);
  AddNewWrite(MigrationUpdate("b.cc:2", {"status.note"}), writes);
  ASSERT_EQ(writes.size(), 2u);
  EXPECT_EQ(writes[0].sources, (std::set<std::string>{"a.cc:1", "b.cc:2"}));
  EXPECT_EQ(writes[1].sources, std::set<std::string>{"c.cc:3"});
}

TEST(NewWritesTest, OneLineHasTheOutermostFieldsOfAllItsRuns) {
  std::vector<NewWrite> writes;
  AddNewWrite(MigrationUpdate("a.cc:1", {"status.note.text", "status.count"}), writes);
  AddNewWrite(MigrationUpdate("a.cc:1", {"status.note"}), writes);
  ASSERT_EQ(writes.size(), 1u);
  EXPECT_EQ(DescribeNewWrite(writes[0]), "updates a PtahMigration: status.count, status.note");
}

TEST(NewWritesTest, ADeclarationIsNamedAfterItsField) {
  EXPECT_EQ(DeclarationOf(MigrationUpdate("a.cc:1", {"status.appliedBy"})),
            R"({.name = "applied-by-written",
 .kinds = "PtahMigration",
 .fields = "status.appliedBy",
 .title = "applied-by",
 .does = "writes applied-by",
 .definition = "Writes applied-by.",
 .schema = false},)");
}

TEST(NewWritesTest, ADeleteIsReportedAndDeclaredAsOne) {
  const NewWrite write = {.sources = {"a.cc:1"},
                          .kinds = {"PtahMigrationPlan"},
                          .verb = lifecycle::api::Verb::kDelete,
                          .fields = {},
                          .migration = true};
  EXPECT_EQ(DescribeNewWrite(write), "deletes a PtahMigrationPlan");
  EXPECT_NE(DeclarationOf(write).find(".verb = Verb::kDelete,"), std::string::npos);
  std::vector<NewWrite> writes = {MigrationUpdate("a.cc:1", {"status.note"})};
  AddNewWrite(write, writes);
  EXPECT_EQ(writes.size(), 2u);
}

}  // namespace
}  // namespace model
