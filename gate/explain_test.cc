#include "gate/explain.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gate/documents.h"
#include "model/catalog/assumptions.h"
#include "model/catalog/concessions.h"
#include "model/catalog/rules.h"
#include "model/checks/verdict.h"
#include "model/judge/properties.h"
#include "reports/render/terms.h"
#include "reports/result.h"
#include "reports/tables/definitions.h"

namespace gate {
namespace {

std::string ExplanationOrError(absl::string_view name) {
  const absl::StatusOr<std::string> text = Explanation(std::string(name));
  return text.ok() ? *text : std::string(text.status().message());
}

// This test has no scenarios/ and no docs/, so the definitions must be built in.
TEST(ExplainTest, DefinesEveryNameThatAReportCanPrint) {
  std::vector<absl::string_view> names = {reports::kReadable,  reports::kUnreadable,
                                          reports::kUnreached, reports::kUndecided,
                                          reports::kStale,     reports::kHoles};
  for (uint32_t at = 0; at < model::Properties().size(); ++at) {
    names.push_back(model::InfoOf(static_cast<model::Property>(at)).name);
  }
  for (int at = 0; at < model::kVerdictCount; ++at) {
    names.push_back(model::VerdictName(static_cast<model::Verdict>(at)));
  }
  for (uint32_t at = 0; at < model::kKnownWindowCount; ++at) {
    names.push_back(model::InfoOf(static_cast<model::KnownWindow>(at)).name);
  }
  for (const model::AssumptionInfo& one : model::Assumptions()) names.push_back(one.name);
  for (const model::Named& one : model::Rules()) names.push_back(one.name);
  for (const model::Named& one : model::Writes()) names.push_back(one.name);
  for (const absl::string_view name : names) {
    EXPECT_THAT(ExplanationOrError(name), testing::StartsWith(absl::StrCat(name, ": a")));
  }
}

TEST(ExplainTest, DefinesEveryTerm) {
  for (const reports::Term& term : reports::Terms())
    EXPECT_THAT(ExplanationOrError(term.name), testing::HasSubstr(std::string(term.meaning)));
}

TEST(ExplainTest, PrintsKindDefinitionAndDetails) {
  EXPECT_EQ(ExplanationOrError("copy-written"),
            "copy-written: a durable write\n\n"
            "  Copies a migration's unresolved run into an annotation, before the record is stored "
            "in status.\n\n"
            "may change  `metadata.annotations[operator.ptah.run/unresolved-run]`\n"
            "family      migration\n");
}

TEST(ExplainTest, NamesOnlyPagesThatACloneHas) {
  std::set<std::string> pages;
  for (const reports::DefinedName& one : reports::DefinedNames()) {
    if (!pages.insert(one.page).second) continue;
    const std::string path = "docs/" + one.page;
    EXPECT_EQ(absl::StrContains(ExplanationOrError(one.name), path), !SourceOf(path).empty())
        << path;
  }
}

TEST(ExplainTest, SuggestsSimilarNames) {
  EXPECT_THAT(ExplanationOrError("one-job-per-clam"),
              testing::HasSubstr("similar names: one-job-per-claim"));
  EXPECT_THAT(ExplanationOrError("xyzzy"), testing::HasSubstr("unknown name \"xyzzy\""));
}

}  // namespace
}  // namespace gate
