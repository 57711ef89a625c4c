#include "lifecycle/entries.h"

#include <gtest/gtest.h>

#include <set>
#include <utility>

namespace lifecycle {
namespace {

TEST(EntriesTest, EachEntryHasALabelOfItsOwnAndAReconciledSubject) {
  std::set<std::pair<absl::string_view, api::Kind>> labels;
  for (const api::EntryPoint& entry : Entries()) {
    EXPECT_TRUE(labels.emplace(entry.name, entry.subject).second) << entry.name;
    EXPECT_FALSE(entry.name.empty());
    EXPECT_FALSE(entry.worker.empty()) << entry.name;
    EXPECT_NE(entry.run, nullptr) << entry.name;
    EXPECT_EQ(&ReconcilerOf(entry.subject) == &entry, entry.is_reconciler) << entry.name;
  }
}

}  // namespace
}  // namespace lifecycle
