#include "try/faults/selection.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/files.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

std::vector<std::string> Selected(const std::vector<std::string>& faults) {
  std::vector<std::string> names;
  for (const FaultAction* action : kFaultActions) {
    if (IsSelected(*action, {.faults = faults})) names.emplace_back(action->name);
  }
  return names;
}

std::string ProblemWith(const std::string& project) {
  return std::string(CheckFaultNames(config::ParseFile(project, "f").value(), {}).message());
}

TEST(FaultSelectionTest, TheLastItemThatNamesAnActionDecides) {
  EXPECT_THAT(Selected({"watches", "crash", "no-delayed-watch"}),
              ElementsAre("crash", "disconnected-watch", "slow-list"));
  EXPECT_THAT(Selected({"no-api", "conflict"}), ElementsAre("conflict"));
  EXPECT_EQ(Selected({"all"}).size(), kFaultActions.size() - 1);
  EXPECT_THAT(Selected({"all", "pods"}), Not(Contains("pruned-job")));
  EXPECT_EQ(Selected({"default", "pruned-job"}).size(), Selected({}).size() + 1);
}

TEST(FaultSelectionTest, ExclusionsAloneApplyToTheDefaults) {
  std::vector<std::string> defaults = Selected({});
  EXPECT_THAT(defaults, Not(Contains("busy-cluster")));
  EXPECT_EQ(std::erase(defaults, "race"), 1u);
  EXPECT_EQ(Selected({"no-race"}), defaults);
}

TEST(FaultSelectionTest, AnUnknownNameIsReportedWithItsLine) {
  const auto rule = [](const char* kind) {
    return absl::StrCat("rules: [{match: {fault: [{kind: [", kind,
                        "]}]}, action: warn, reason: r}]");
  };
  EXPECT_EQ(ProblemWith("faults: [no-pods]\n" + rule("upgrade")), "");
  EXPECT_THAT(ProblemWith("seed: 1\nfaults: [crush]"),
              HasSubstr("f:2: faults[0]: no fault or family is named crush"));
  EXPECT_THAT(ProblemWith("workloads: {a: {faults: [upgrade]}}"), HasSubstr("named upgrade"));
  EXPECT_THAT(ProblemWith(rule("no-race")), HasSubstr("named no-race"));
}

TEST(FaultSelectionTest, EachActionIsDocumentedAndInjectedUnderItsName) {
  const std::string page = base::ReadFile("docs/try/faults.md").value();
  const std::string sandbox =
      base::ReadFile("try/sandbox/internal/faults/actions/actions.go").value();
  for (const FaultAction* action : kFaultActions) {
    EXPECT_THAT(
        page, HasSubstr(absl::StrCat("| `", NameOf(action->family), "` | `", action->name, "` |")));
    EXPECT_THAT(sandbox, HasSubstr(absl::StrCat("\"", action->name, "\":")));
  }
}

TEST(FaultActionTest, AFaultNeedsTheWriteOrTheObjectThatItActsOn) {
  EXPECT_THAT(MissingPartOf(kLostRequest.At(AfterConvergence(0))), HasSubstr("BEFORE_WRITE"));
  EXPECT_EQ(MissingPartOf(kLostRequest.At(BeforeWrite({}))), "");
  EXPECT_EQ(MissingPartOf(kEvictedPod.At(AfterConvergence(0))), "pod");
  EXPECT_EQ(MissingPartOf(kFailedRead.At({})), "group_kind");
}

}  // namespace
}  // namespace try_
