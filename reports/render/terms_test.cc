#include "reports/render/terms.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"

namespace reports {
namespace {

std::string NamesOfTermsIn(absl::string_view text) {
  std::string names;
  for (const Term& term : TermsIn(text))
    absl::StrAppend(&names, names.empty() ? "" : " ", term.name);
  return names;
}

TEST(TermsTest, ListsEachTermOnceInTheOrderOfUse) {
  EXPECT_EQ(NamesOfTermsIn("a retired reading, the reading's epoch."), "retire reading epoch");
}

TEST(TermsTest, APathOrARuleUsesNoTerm) {
  EXPECT_EQ(NamesOfTermsIn("take-the-claims-realm: lifecycle/dispatch/realm.cc:64"), "");
}

TEST(TermsTest, NoMeaningNeedsAnotherTerm) {
  for (const Term& term : Terms()) EXPECT_EQ(NamesOfTermsIn(term.meaning), "") << term.name;
}

}  // namespace
}  // namespace reports
