#include "try/search/cause.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <vector>

#include "try/faults/actions.h"
#include "try/testing/fake_runs.h"

namespace try_ {
namespace {

Roots RootsAt(const Texts& paths) {
  Roots roots;
  for (const std::string& path : paths) roots.insert({.path = path});
  return roots;
}

RunResult After(uint32_t writes, const Texts& paths, Difference first = {}) {
  static std::deque<RunRecord> runs;
  RunRecord process = {.writes = std::vector<WriteRecord>(writes)};
  SetStart({}, "", process);
  runs.push_back(Restarted(process, kCrash.At(AfterWrite({})), MakePosition(writes, 0), process));
  return {.run = &runs.back(),
          .differences = paths.empty() ? Differences() : Differences{first},
          .roots = RootsAt(paths)};
}

TEST(CauseTest, JoinsTheRunsThatCommonRootsConnect) {
  const std::vector<Cause> causes = GroupByCause(
      {After(1, {}), After(5, {"a"}), After(3, {"x"}), After(4, {"b"}), After(2, {"a", "b"})});
  ASSERT_EQ(causes.size(), 2u);
  EXPECT_EQ(causes[0].results, (std::vector<size_t>{4, 3, 1}));
  EXPECT_EQ(causes[0].roots, RootsAt({"a", "b"}));
  EXPECT_EQ(causes[1].results, std::vector<size_t>{2});
}

TEST(CauseTest, ShowsTheMostSeriousEffect) {
  const std::vector<Cause> causes =
      GroupByCause({After(1, {"a"}), After(2, {"a"}, {.kind = CheckKind::kDeleted})});
  EXPECT_EQ(causes.at(0).results, (std::vector<size_t>{1, 0}));
}

TEST(CauseTest, ATitleStatesTheWrongResult) {
  const Subject app = ObjectNamed("App", "", "a");
  EXPECT_EQ(TitleOf(Difference{.object = app,
                               .field = "status.conditions[Degraded]",
                               .found = "{...}",
                               .condition_status = "True"}),
            "App a: Degraded stays True");
  EXPECT_EQ(TitleOf(Difference{.object = app, .field = "spec.size", .expected = "3", .found = "2"}),
            "App a: spec.size is 2 instead of 3");
  EXPECT_EQ(TitleOf(Difference{.object = ObjectNamed("Secret", "", "a"),
                               .field = "data.pin",
                               .expected = "1",
                               .found = "2"}),
            "Secret a: data.pin has a wrong value");
}

TEST(CauseTest, ATitleNamesTheFieldInsideAList) {
  const Subject app = ObjectNamed("App", "", "a");
  EXPECT_EQ(TitleOf(Difference{.object = app,
                               .field = "spec.clients[#1].scope",
                               .expected = R"("read")",
                               .found = R"("write")"}),
            "App a: spec.clients[].scope is write instead of read");
  EXPECT_EQ(TitleOf(Difference{.object = app, .field = "spec.clients[#1]", .found = "{...}"}),
            "App a: spec.clients has an extra item");
  EXPECT_EQ(TitleOf(Difference{.object = app, .field = "spec.clients[#1]", .expected = "{...}"}),
            "App a: spec.clients lacks an item");
  EXPECT_EQ(TitleOf(Difference{
                .kind = CheckKind::kOrder, .object = app, .field = "spec.clients[#order]"}),
            "App a: spec.clients is in the wrong order");
}

TEST(CauseTest, ATitleNamesAListOfConditionsWithARepeatedType) {
  EXPECT_EQ(TitleOf(Difference{.object = ObjectNamed("App", "", "a"),
                               .field = "status.conditions[#2]",
                               .expected = "{...}"}),
            "App a: status.conditions lacks an item");
}

TEST(CauseTest, AnEntryWithARandomKeyIsNamedByItsCollectionAndItsOwnName) {
  Difference one = {.kind = CheckKind::kExtra,
                    .object = ExternalState(),
                    .field = R"(app/monitors\.json.<random>[#0])"};
  EXPECT_EQ(TitleOf(one), "Extra external entry of app/monitors.json");
  one.entry_name = "shop";
  EXPECT_EQ(TitleOf(one), R"(Extra external entry "shop" of app/monitors.json)");
  one.kind = CheckKind::kField;
  one.field += ".interval";
  EXPECT_EQ(TitleOf(one), R"(external entry "shop" of app/monitors.json: interval is not set)");
  one.kind = CheckKind::kPathDependent;
  EXPECT_EQ(TitleOf(one), R"(field interval of external entry "shop" of app/monitors.json )"
                          "differs from a direct creation");
}

TEST(CauseTest, AWarningHidesNoBug) {
  const std::vector<Cause> causes =
      GroupByCause({After(1, {"a"}, {.severity = Severity::kWarning}), After(2, {"a"})});
  ASSERT_EQ(causes.size(), 2u);
  EXPECT_TRUE(causes[0].IsBug());
  EXPECT_EQ(causes[0].results, std::vector<size_t>{1});
}

}  // namespace
}  // namespace try_
