#include "model/table/table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace model {
namespace {

using testing::HasSubstr;

// Returns the last two cells of each row, by id.
std::map<std::string, std::string> CellsWith(const CheckOptions& options) {
  const absl::StatusOr<WriteTable> table =
      DeriveTable({.scenario_directory = "scenarios", .options = options});
  STOPGAP_CHECK(table.ok(), std::string(table.status().message()));
  std::map<std::string, std::string> cells;
  for (const WriteTable::Row& row : table->sections(0).rows()) {
    cells[row.id()] = row.next();
    for (const auto& sentence : row.if_stopped())
      absl::StrAppend(&cells[row.id()], " ", sentence.text());
  }
  return cells;
}

TEST(DeriveTableTest, NumbersComeFromTheRuns) {
  CheckOptions options;
  options.timing.create_window_ms = 41'000;
  const auto cells = CellsWith(options);
  EXPECT_THAT(cells.at("mark"), HasSubstr("waits 41 s"));
  EXPECT_THAT(cells.at("outcome"), HasSubstr("waits 889 s"));
}

TEST(DeriveTableTest, ACreateBeforeTheMarkMovesToTheEarlierRow) {
  CheckOptions options;
  options.design = *DesignWithExchange("mark,create");
  const auto cells = CellsWith(options);
  EXPECT_THAT(cells.at("approval"), testing::StartsWith("The same pass creates the Job."));
  EXPECT_THAT(cells.at("approval"), HasSubstr("adopts the Job"));
  EXPECT_THAT(cells.at("mark"), testing::Not(HasSubstr("unknown")));
}

}  // namespace
}  // namespace model
