#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "reports/render/write_table.h"
#include "try/state/write_selector.h"
#include "try/table/drift.h"
#include "try/table/ending.h"
#include "try/table/layout.h"
#include "try/table/recovery.h"

namespace try_::table_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

using Values = std::map<std::string, std::string>;

Object ObjectWith(const Values& values) {
  Object object;
  object.kind = "Task";
  for (const auto& [path, text] : values) object.fields[path] = {text};
  return object;
}

WriteName NameBetween(const Object& before, const Object& after) {
  WriteName name;
  for (const FieldChange& change : ChangesBetween(before, after).named)
    *name.add_changes() = change;
  return name;
}

TEST(WriteName, SaysTheMostTellingChanges) {
  struct Case {
    Values before, after;
    std::string name;
  };
  const std::vector<Case> cases = {
      {{}, {{"status.job", "a-*"}}, "sets `job`"},
      {{}, {{"status.claim.id", "1"}, {"status.claim.type", "Apply"}}, "sets `claim`"},
      {{{"status.claim.id", "1"}, {"status.phase", "A"}},
       {{"status.claim.id", "1"}, {"status.claim.marked", "true"}, {"status.phase", "B"}},
       "sets `marked`"},
      {{{"status.claim.id", "1"}}, {{"status.last.id", "1"}}, "sets `last`, and clears `claim`"},
      {{{"status.ready", "true"}}, {{"status.ready", "false"}}, "clears `ready`"},
      {{}, {{"status.ready", "false"}}, ""},
      {{{"status.phase", "A"}, {"status.count", "1"}},
       {{"status.phase", "B"}, {"status.count", "2"}},
       "sets `phase` to `B`"},
      {{},
       {{"status.conditions[Ready].status", "True"}, {"status.conditions[Ready].reason", "Up"}},
       "sets `Ready` to `True`"},
      {{{"status.conditions[Ready].reason", "A"}},
       {{"status.conditions[Ready].reason", "B"}},
       "sets `Ready.reason` to `B`"},
      {{{"spec.containers[a.b].image", "x:1"}},
       {{"spec.containers[a.b].image", "x:2"}},
       "changes `image`"},
      {{}, {{"metadata.annotations.a\\.io/b", "1"}}, "sets `annotations.a.io/b`"},
      {{{"metadata.annotations.a\\.io/b.id", "1"}},
       {{"metadata.annotations.a\\.io/b.id", "1"}, {"metadata.annotations.a\\.io/b.done", "true"}},
       "sets `annotations.a.io/b.done`"},
      {{},
       {{"metadata.annotations.a\\.io/b", "1"},
        {"metadata.annotations.a\\.io/c", "1"},
        {"status.job", "1"}},
       "sets `job` and annotations of `a.io`"},
      {{}, {{"data.password", "Secret"}}, "sets `data.password`"},
      {{{"status.log[#0].n", "1"}, {"status.epoch", "1"}},
       {{"status.log[#0].n", "1"}, {"status.log[#1].n", "2"}, {"status.epoch", "2"}},
       "changes `epoch`"},
      {{{"status.message", "a"}}, {{"status.message", "b"}}, ""},
      {{},
       {{"status.job", "a"}, {"status.since", kTime}, {"status.message", "b"}},
       "sets `job` to `a`"},
      {{}, {{"status.startedAt", kTime}}, "sets `startedAt`"},
      {{{"status.observedGeneration", "current"}}, {{"status.observedGeneration", "outdated"}}, ""},
      {{},
       {{"status.a", "1"},
        {"status.b", "1"},
        {"status.c", "1"},
        {"status.d", "1"},
        {"status.e", "1"}},
       "sets `a`, `b`, `c` and 2 more fields"}};
  for (const Case& one : cases)
    EXPECT_EQ(TextOf(NameBetween(ObjectWith(one.before), ObjectWith(one.after))), one.name);
}

TEST(WriteName, SeesThatAGeneratedValueIsReplaced) {
  Object before = ObjectWith({{"status.epoch", kRandom}}), after = before;
  before.symbols["status.epoch"] = after.symbols["status.epoch"] = {"a1"};
  EXPECT_EQ(TextOf(NameBetween(before, after)), "");
  after.symbols["status.epoch"] = {"b2"};
  EXPECT_EQ(TextOf(NameBetween(before, after)), "changes `epoch`");
}

TEST(WriteSelector, SelectsByAPartOfTheName) {
  WriteTarget write;
  write.set_kind("Task");
  *write.mutable_title() =
      NameBetween(ObjectWith({{"status.claim.id", "1"}}),
                  ObjectWith({{"status.claim.id", "1"}, {"status.claim.type", "Apply"}}));
  const auto selects = [&](const char* text) {
    return Selects(ParseSelector(text).value(), write);
  };
  for (const char* text :
       {"Task sets type", "Task sets `type` to `Apply`", "Task changes claim.type"})
    EXPECT_TRUE(selects(text)) << text;
  for (const char* text : {"Job sets type", "Task clears type", "Task sets type to Plan",
                           "Task sets pe", "Task sets claim", "Task is created"})
    EXPECT_FALSE(selects(text)) << text;
  for (const char* text : {"Task: sets == 1", "true", "objects sets a", "Task sets a b"})
    EXPECT_FALSE(ParseSelector(text).has_value()) << text;
}

DurableWrite Creating(const std::string& what, int64_t ms = 0) {
  DurableWrite write = {.ms = ms, .name = what};
  write.deeds.push_back({.text = "creates " + what, .counts = true});
  return write;
}

DurableWrite Setting(const std::vector<std::string>& fields) {
  DurableWrite write;
  for (const std::string& field : fields) write.deeds.push_back({"sets " + field});
  return write;
}

TEST(Recovery, IsTheDifferenceFromTheUsualCourse) {
  const Course usual = {0, {Creating("J"), Setting({"a"}), Setting({"b"})}};
  const auto text_of = [&](const std::vector<DurableWrite>& writes,
                           const std::string& ending = "") {
    return RecoveryText(usual, {0, writes}, {Creating("S")}, ending);
  };
  EXPECT_EQ(text_of(usual.writes), "");
  EXPECT_EQ(text_of({Setting({"b", "a"}), Creating("J", kNotableWaitMs - 1)}), "");
  for (const int64_t ms : {25'000, 66'000, 150'000})
    EXPECT_EQ(text_of({Creating("J", ms), Setting({"a", "b"})}), "waits about a minute.");
  EXPECT_EQ(text_of({Creating("S"), Creating("J"), Setting({"a", "b", "c"})}),
            "sets c, and creates S again.");
  EXPECT_EQ(text_of({Setting({"a"})}, "ends badly"),
            "never creates J, and never sets b. It ends badly.");
  EXPECT_EQ(text_of({Creating("J"), Setting({"a", "b", "c", "d", "e", "f", "g"})}),
            "sets c, sets d, sets e, and makes 2 other changes.");
}

TEST(Recovery, JoinsAlikeCallsAndOmitsPeriodicObjects) {
  const auto sending = [](const std::string& call) {
    return DurableWrite{.deeds = {{.text = "sends `" + call + "` to Pod `p`", .counts = true}}};
  };
  const DurableWrite tick = {.ms = 600'000, .name = "Job `tick-*` is created"};
  EXPECT_EQ(RecoveryText({}, {0, {sending("A"), sending("B"), Creating("J"), tick}}, {}, ""),
            "sends `A` and `B` to Pod `p`, and creates J.");
}

TEST(Recovery, HasNoWaitThatTheUsualCourseHasToo) {
  EXPECT_EQ(RecoveryText({0, {Creating("A"), Creating("B", 30'000)}}, {0, {Creating("B", 30'000)}},
                         {}, ""),
            "never creates A.");
}

TEST(Ending, ComparesWordsOrTheGivenFields) {
  const Subject task = ObjectNamed("Task", "default", "a");
  const auto text_of = [&](const Values& values, const std::vector<std::string>& fields = {}) {
    const Object usual = ObjectWith({{"status.phase", "Done"}, {"status.tries", "1"}});
    const Object found = ObjectWith(values);
    Snapshot one, other;
    one.objects[task] = &usual;
    other.objects[task] = &found;
    return EndingText(one, other, {task}, fields);
  };
  EXPECT_EQ(text_of({{"status.phase", "Done"}, {"status.tries", "2"}}), "");
  EXPECT_EQ(text_of({{"status.phase", "Stuck"}}), "ends with `phase: Stuck` instead of `Done`");
  EXPECT_EQ(text_of({{"status.tries", "2"}}, {"status.tries"}),
            "ends with `tries: 2` instead of `1`");
}

// Each item is a write's name and the recovery from a crash after it.
reports::TableDraft DraftWith(const std::vector<std::pair<std::string, std::string>>& items) {
  reports::TableDraft draft;
  for (const auto& [name, text] : items) {
    reports::TableDraft::Recovery& recovery = *draft.add_recoveries();
    recovery.set_write(draft.writes_size());
    recovery.set_text(text);
    reports::TableDraft::Write& write = *draft.add_writes();
    write.set_name(name);
    write.set_is_in_focus(true);
  }
  return draft;
}

std::vector<std::string> RowsOf(const reports::TableDraft& draft) {
  const reports::WriteTable table = TableOf({{"w", draft}});
  std::vector<std::string> rows;
  for (const auto& row : table.sections(0).rows())
    rows.push_back(row.write() + " | " + row.next() + " | " + row.if_stopped());
  return rows;
}

TEST(TableLayout, FoldsAlikeRowsAndNumbersTheOthers) {
  EXPECT_THAT(RowsOf(DraftWith({{"A", "continues."},
                                {"B", "continues."},
                                {"A", "continues."},
                                {"B", "stops."},
                                {"C", "continues."}})),
              ElementsAre("A, 2 times\nB, the 1st time | These follow each other. B. | "
                          "The next process continues.",
                          "B, the 2nd time | C. | The next process stops.",
                          "C | Nothing more is written. | The next process continues."));
}

TEST(TableLayout, QualifiesOnlyRepeatedNames) {
  reports::TableDraft draft = DraftWith({{"A", "x."}, {"B", "x."}, {"A", "x."}});
  for (int at = 0; at < 3; ++at)
    draft.mutable_writes(at)->set_qualifier(at == 0 ? "Plan" : "Apply");
  EXPECT_THAT(RowsOf(draft), ElementsAre(HasSubstr("A (Plan)\nB\nA (Apply) |")));
}

TEST(TableLayout, MentionsALostResponseOnlyIfItDiffersOrIsMissing) {
  reports::TableDraft draft = DraftWith({{"A", "continues."}});
  reports::TableDraft::Recovery& lost = *draft.add_recoveries() = draft.recoveries(0);
  lost.set_loses_response(true);
  EXPECT_THAT(RowsOf(draft)[0], testing::EndsWith("| The next process continues."));
  lost.set_text("stops.");
  EXPECT_THAT(RowsOf(draft)[0], testing::EndsWith("lost instead, the controller stops."));
  EXPECT_TRUE(IsComplete(draft));
  lost.clear_text();
  EXPECT_THAT(RowsOf(draft)[0], testing::EndsWith("A lost response was not tried."));
  EXPECT_FALSE(IsComplete(draft));
}

TEST(TableLayout, KeepsAUsersTextOutOfTheMarkup) {
  const reports::WriteTable table = TableOf({{"w", DraftWith({{"`a|<b>`", "says <i>*x*|."}})}});
  EXPECT_THAT(
      reports::MarkdownWriteTable(table),
      HasSubstr(
          R"(| `a\|<b>` | Nothing more is written. | The next process says \<i\>\*x\*\|. |)"));
  EXPECT_THAT(reports::HtmlWriteTable(table), HasSubstr("says &lt;i&gt;*x*|."));
}

TEST(TableDrift, HasTheRowsThatDifferOrHaveMoved) {
  const std::string old = "# T\n\nOne\ntwo.\n## a\n| x | 1 |\n| y | 2 |\n## b\n| z | 3 |\n";
  EXPECT_TRUE(
      DriftBetween(old, "# T\r\nOne two.\n## a\n|---|---|\n| x   | 1 |\n| y | 2 |\n## b\n| z | 3 |",
                   false)
          .empty());
  const std::string first = "# T\nOne two.\n## a\n| x | 1 |\n| y | 2 |\n";
  EXPECT_TRUE(DriftBetween(old, first, true).empty());
  EXPECT_THAT(DriftBetween(old, first, false), ElementsAre("was: ## b", "was: | z | 3 |"));
  EXPECT_EQ(
      DriftText(DriftBetween("|a\n|k\n|b\n|c\n|d", "|A\n|k\n|B\n|C\n|D", false)),
      "  was: |a\n  now: |A\n  was: |b\n  was: |c\n  was: |d\n  now: |B\n  now: |C\n  now: |D\n");
  EXPECT_THAT(DriftText(Drift(14, "was: x")), testing::EndsWith("x\n  ... and 2 more lines\n"));
  EXPECT_EQ(DriftText(DriftBetween(old, "# T\nOne two.\n## a\n| y | 2 |\n| x | 1 |\n", true)),
            "  was: | x | 1 |\n  now: | x | 1 |\n");
}

}  // namespace
}  // namespace try_::table_test
